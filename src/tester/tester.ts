/**
 * The portable entry point of the harness: running tests in virtual time, checking histories,
 * shrinking and fuzzing. Everything here also works in a browser. The parts of the harness that
 * need processes or files are exported by system.ts.
 */

// Histories and text formatting.
export { formatProcess } from "./history/calls.ts";
export { fromJson } from "./history/edn.ts";
export { operationValue } from "./history/history.ts";
export {
  excerpt,
  formatList,
  formatRanges,
  pluralize,
  printable,
  shellQuote,
  toSentence,
} from "./history/text.ts";

// Workloads and test options.
export { TOPOLOGIES, type TopologyName } from "./run/options.ts";
export {
  getWorkload,
  registerWorkload,
  WORKLOAD_NAMES,
  WORKLOADS,
  type WorkloadName,
} from "./workloads/index.ts";
export { findPartitioningSeed, MAX_SEED_ATTEMPTS, partitionsNetwork } from "./workloads/seeds.ts";
export {
  checkOptions,
  completeOptions,
  DEFAULT_OPTIONS,
  nodeNames,
  type TestOptions,
} from "./workloads/test-options.ts";

// Faults and scenarios.
export { type FaultRecord } from "./run/faults/fault-records.ts";
export { GROUP_KINDS, PARTITION_KINDS, TARGET_KINDS } from "./run/faults/groups.ts";
export { FAULTS, type FaultName } from "./run/faults/kinds.ts";
export {
  formatScenario,
  formatStep,
  parseScenario,
  ScenarioError,
  type Scenario,
  type ScenarioAction,
  type ScenarioValue,
} from "./run/faults/scenario.ts";

// Running a test.
export { type ProgramWarningKind } from "./run/incidents.ts";
export { describeException, ExceptionCollector } from "./run/logged-exceptions.ts";
export {
  LATENCY_DISTRIBUTIONS,
  type LatencyDistribution,
  type NetworkObserver,
} from "./run/network.ts";
export { type NodeFactory, type ProcessControl } from "./run/nodes/in-process.ts";
export { findStackTraces } from "./run/nodes/stack-traces.ts";
export { type Outcome, type RunObserver } from "./run/run-test.ts";
export { makeBodyFilter, toJournalTime } from "./store/journal.ts";
export { runVirtual, simulate, type SimulationResult } from "./virtual.ts";

// Checkers and verdicts.
export { type Cycle } from "./checkers/checker.ts";
export { parseModels } from "./checkers/txn/models.ts";
export { type Validity } from "./checkers/validity.ts";
export { CHALLENGES } from "./verdict/challenge.ts";
export { checkRun, type CheckedRun, type StoredRun } from "./verdict/checked-run.ts";
export {
  NO_OBSERVATIONS,
  toRunRecord,
  type OperationRecord,
  type RunRecord,
  type Suspects,
} from "./verdict/run-record.ts";
export { type AvailabilityGoal } from "./verdict/stats.ts";
export {
  describeIncidents,
  formatWarningHeading,
  summarizeVerdict,
  summaryWithoutVerdict,
  type Summary,
} from "./verdict/summary.ts";
export { checkHistory, type CheckOptions } from "./verdict/verdict.ts";

// Shrinking and fuzzing.
export * from "./shrink/index.ts";
export * from "./fuzz/index.ts";
