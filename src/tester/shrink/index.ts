/**
 * The entry point of the shrinker, which reduces a failing run to a minimal one and explains the
 * failure.
 */

export { failuresIn, isSameFailure, isTimeout, type Failure, type FailureKind } from "./failure.ts";
export { toTestArgs, toTestOptions, withOptions, type Plan } from "./plan.ts";
export { planFromHistory } from "./recorded-plan.ts";
export { type NetworkEvent } from "./exchanges.ts";
export { explain } from "./explain.ts";
export {
  findMinimal,
  FULL_RECOVERY_SECONDS,
  SHORT_RECOVERY_SECONDS,
  type Attempt,
  type FailedAttempt,
  type Minimal,
  type NoMinimal,
} from "./search.ts";
export { withControlOperations } from "./control.ts";
