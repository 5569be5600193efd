/** The entry point of the shrinker. */

export { failuresIn, isSameFailure, isTimeout, type Failure, type FailureKind } from "./failure.ts";
export {
  hasFinalPhase,
  lastStepMs,
  sortByTime,
  toScenario,
  toTestArgs,
  toTestOptions,
  withOptions,
  type Plan,
  type PlannedFault,
  type PlannedOperation,
  type PlanOptions,
} from "./plan.ts";
export { planFromHistory } from "./recorded-plan.ts";
export { toRequest } from "./requests.ts";
export { type NetworkEvent } from "./exchanges.ts";
export { explain } from "./explain.ts";
export {
  FAIR_RECOVERY_SECONDS,
  findMinimal,
  FULL_RECOVERY_SECONDS,
  SHORT_RECOVERY_SECONDS,
  type Attempt,
  type FailedAttempt,
  type Minimal,
  type NoMinimal,
} from "./search.ts";
export { withControlOperations } from "./control.ts";
