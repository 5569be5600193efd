/**
 * The door of the tester: what it runs, judges and says, and the names that its options take. All of
 * it runs in a browser as well. What needs processes or files is behind the other door, system.ts.
 */

export {
  formatWarningHeading,
  summarizeVerdict,
  summaryWithoutVerdict,
  describeIncidents,
  type Summary,
} from "./verdict/summary.ts";
export { type MakeGuest } from "./run/nodes/in-process.ts";
export { type FaultRecord } from "./run/faults/fault-records.ts";
export { fromJson } from "./history/edn.ts";
export { FAULTS, type FaultName } from "./run/faults/kinds.ts";
export { GROUP_KINDS, PARTITION_KINDS, TARGET_KINDS } from "./run/faults/groups.ts";
export {
  formatAction,
  formatScenario,
  formatStep,
  parseScenario,
  ScenarioError,
  type Scenario,
  type ScenarioAction,
  type ScenarioValue,
} from "./run/faults/scenario.ts";
export {
  LATENCY_DISTRIBUTIONS,
  type LatencyDistribution,
  type NetworkObserver,
} from "./run/network.ts";
export { TOPOLOGIES, type TopologyName } from "./run/options.ts";
export { formatProcess } from "./history/calls.ts";
export {
  pluralize,
  excerpt,
  formatList,
  printable,
  shellQuote,
  formatRanges,
} from "./history/text.ts";
export { checkRun, type CheckedRun, type StoredRun } from "./verdict/checked-run.ts";
export {
  NO_OBSERVATIONS,
  toRunRecord,
  type OperationRecord,
  type RunRecord,
  type Suspects,
} from "./verdict/run-record.ts";
export { type Outcome, type RunObserver } from "./run/run-test.ts";
export * from "./shrink/index.ts";
export { operationValue } from "./history/history.ts";
export { toJournalTime, makeBodyFilter } from "./store/journal.ts";
export { type AvailabilityGoal } from "./verdict/stats.ts";
export { CHALLENGES } from "./verdict/challenge.ts";
export { parseModels } from "./checkers/txn/models.ts";
export { type Validity } from "./checkers/validity.ts";
export { checkHistory, type CheckOptions } from "./verdict/verdict.ts";
export { type Cycle } from "./checkers/checker.ts";
export { runVirtual, simulate, type Figures } from "./virtual.ts";
export { WORKLOAD_NAMES, WORKLOADS, type WorkloadName } from "./workloads/index.ts";
export {
  checkOptions,
  completeOptions,
  DEFAULT_OPTIONS,
  nodeNames,
  type TestOptions,
} from "./workloads/test-options.ts";
export { describeException, type LoggedException } from "./run/logged-exceptions.ts";
export { findStackTraces, type StackTrace } from "./run/nodes/stack-traces.ts";
export * from "./fuzz/index.ts";
export { ExceptionCollector } from "./run/logged-exceptions.ts";
export { type ProcessControl } from "./run/nodes/in-process.ts";
export { findPartitioningSeed, MAX_SEED_ATTEMPTS, partitionsNetwork } from "./workloads/seeds.ts";
export { type NodeFactory } from "./run/nodes/in-process.ts";
export { type ProgramWarningKind } from "./run/incidents.ts";
