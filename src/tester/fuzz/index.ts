/**
 * The part of the fuzzer that does no IO: it generates runs and classifies their failures. The code
 * in src/cli/fuzz executes the runs.
 */

export { decodeOutcome, encodeOutcome, type EncodedOutcome } from "./outcome-codec.ts";
export { ordinaryRun, unusualConditions, type Condition } from "./conditions.ts";
export { Coverage } from "./coverage.ts";
export { generateRun } from "./generate.ts";
export {
  dependsOnSpeed,
  isSelfEvident,
  mayRecover,
  suspectsIn,
  withLongRecovery,
} from "./suspects.ts";
export {
  makeSearchSpace,
  minDurationMs,
  type Dimension,
  type FuzzRun,
  type SearchSpace,
} from "./space.ts";
