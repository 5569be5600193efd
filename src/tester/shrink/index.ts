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
export { planFromHistory, toRequest } from "./recorded-plan.ts";
export { failuresIn as setFailuresIn } from "./set-failure.ts";
