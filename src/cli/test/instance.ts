/**
 * One test instance. With `--test-count N`, a command runs N instances, each with its own seed,
 * run.json and verdict.
 */

import {
  findPartitioningSeed,
  formatScenario,
  MAX_SEED_ATTEMPTS,
  checkRun,
  describeIncidents,
  summaryWithoutVerdict,
  type CheckedRun,
  type CheckOptions,
  type Outcome,
  type StoredRun,
} from "../../tester/tester.ts";
import { type Results } from "../../tester/system.ts";
import { ExitCode } from "../exit.ts";
import { formatCommandLine } from "../self.ts";
import { stderr, stdout, type Stream } from "../terminal.ts";
import { type TestCommand } from "./settings.ts";

export interface SeededCommand extends TestCommand {
  /**
   * If true, each test's seed is chosen so that the nemesis will partition the network. Otherwise
   * the tests use consecutive seeds.
   */
  readonly choosesSeeds?: boolean;
}

export interface TestInstance {
  /** The command, with this instance's seed. */
  readonly command: TestCommand;
  /** Position in the sequence of tests, starting at 1. */
  readonly index: number;
  /**
   * The initial contents of run.json. The file is written before the test starts, so that it exists
   * no matter how the test ends.
   */
  readonly run: StoredRun;
  /** The stream for human-readable output: stderr with `--json`, otherwise stdout. */
  readonly out: Stream;
}

/** Creates the instance at position `index`. `first` is the command with the first test's seed. */
export function makeInstance(first: SeededCommand, index: number): TestInstance {
  const command = { ...first, seed: chooseSeed(first, index) };
  const { repeatArgs, nodeArgs, challenge, isJson } = command;
  const nodePart = nodeArgs.length > 0 ? ["--", ...nodeArgs] : [];
  const args = ["test", ...repeatArgs, "--seed", `${command.seed}`, ...nodePart];
  const run: StoredRun = {
    end: "running",
    exitCode: ExitCode.failed,
    judgedWith: checkerOptions(command),
    challenge,
    settings: describeSettings(command),
    remarks: [],
    repeat: formatCommandLine(args),
    test: { args, folder: process.cwd() },
  };
  return { command, index, run, out: isJson ? stderr : stdout };
}

function chooseSeed(first: SeededCommand, index: number): number {
  if (!first.choosesSeeds || index === 1) return first.seed + index - 1;
  // Each test searches its own range of seeds, so that no two tests end up with the same seed.
  const seed = first.seed + (index - 1) * MAX_SEED_ATTEMPTS;
  return findPartitioningSeed({ ...first, seed }) ?? seed;
}

function describeSettings(command: TestCommand): StoredRun["settings"] {
  const { nodes, rate, timeLimitSeconds, latencyMs, faults, scenario } = command;
  return [
    ["node", command.bin ?? command.shellCommand ?? ["eddy", ...command.nodeArgs].join(" ")],
    ["nodes", `${nodes.length}, topology ${command.topology}`],
    ["load", `${rate} operations per second for ${timeLimitSeconds} s`],
    ["latency", `${latencyMs} ms, ${command.latencyDistribution}`],
    ["nemesis", faults.length === 0 ? "none" : faults.join(", ")],
    ["scenario", scenario.length === 0 ? "none" : formatScenario(scenario)],
    ["history", command.historyFormat],
    ["time", command.isVirtual ? "virtual" : "real"],
    ["seed", `${command.seed}`],
  ];
}

/**
 * Returns the checker's inputs other than the history. Once the run has ended, pass `outcome` to
 * include the statistics that were collected during the run.
 */
function checkerOptions(
  command: TestCommand,
  outcome: Partial<Outcome & CheckOptions> = {},
): CheckOptions {
  const { workload, nodes, concurrency, consistencyModels, availability, isDurable } = command;
  const requested = { workload, nodes, concurrency, consistencyModels, availability, isDurable };
  const { net, faultCounts, pace, staleReads, casCounts, overwrites, exceptions } = outcome;
  return {
    ...requested,
    isFaithful: command.isFaithful,
    net,
    faultCounts,
    pace,
    staleReads,
    casCounts,
    overwrites,
    exceptions,
  };
}

/** The final run.json, plus the results if there is a verdict. */
export interface TestResult {
  readonly run: StoredRun;
  readonly results?: Results;
}

/** Checks the outcome's history. A run that ended early gets a summary but no verdict. */
export function checkOutcome(
  { command, run: initial }: TestInstance,
  outcome: Outcome,
  logDirectory?: string,
): CheckedRun & { readonly run: StoredRun } {
  const { end, violations, history } = outcome;
  const observed = {
    end,
    reason: violations[0]?.message,
    remarks: describeIncidents(outcome),
    originMs: outcome.originMs,
  };
  const judgedWith = checkerOptions(command, outcome);
  const run = { ...initial, ...observed, judgedWith };
  if (end !== "complete") return { run, history, summary: summaryWithoutVerdict(end) };
  return { ...checkRun(history, { ...run, judgedWith }, logDirectory), run };
}
