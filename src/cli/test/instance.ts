/** One of the tests that a command asks for: what is asked of it, and its verdict. */

import {
  formatScenario,
  judgeRun,
  remarksOn,
  summaryWithoutVerdict,
  type JudgedRun,
  type JudgeOptions,
  type Outcome,
  type StoredRun,
} from "../../tester/tester.ts";
import { type Results } from "../../tester/system.ts";
import { ExitCode } from "../exit.ts";
import { formatCommandLine } from "../self.ts";
import { stderr, stdout, type Stream } from "../terminal.ts";
import { type TestCommand } from "./settings.ts";

/** One of the tests that a command asks for, and where it is told about. */
export interface TestInstance {
  /** With the seed of this test. */
  readonly command: TestCommand;
  /** From 1. */
  readonly index: number;
  /** What run.json says from the first moment on, whatever may end the test. */
  readonly run: StoredRun;
  /** Where a person is told: with --json standard output is not for people. */
  readonly out: Stream;
}

export function makeInstance(first: TestCommand, index: number): TestInstance {
  const command = { ...first, seed: first.seed + index - 1 };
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

function describeSettings(command: TestCommand): StoredRun["settings"] {
  const { nodes, rate, timeLimitSeconds, latencyMs, faults, scenario } = command;
  return [
    ["node", command.bin ?? command.shellCommand ?? ["eddy", ...command.nodeArgs].join(" ")],
    ["nodes", `${nodes.length}, topology ${command.topology}`],
    ["load", `${rate} operations per second for ${timeLimitSeconds} s`],
    ["latency", `${latencyMs} ms, ${command.latencyDistribution}`],
    ["nemesis", faults.length === 0 ? "none" : faults.join(", ")],
    ["scenario", scenario.length === 0 ? "none" : formatScenario(scenario)],
    ["history", command.historyForm],
    ["time", command.isVirtual ? "virtual" : "real"],
    ["seed", `${command.seed}`],
  ];
}

/** What a verdict needs besides the history; the outcome adds what was counted. */
function checkerOptions(command: TestCommand, outcome: Partial<Outcome> = {}): JudgeOptions {
  const { workload, nodes, concurrency, consistencyModels, availability, isDurable } = command;
  const requested = { workload, nodes, concurrency, consistencyModels, availability, isDurable };
  const { net, faultCounts, pace, staleReads, casCounts } = outcome;
  return { ...requested, net, faultCounts, pace, staleReads, casCounts };
}

/** What run.json says of the test in the end, and the results if there is a verdict. */
export interface TestResult {
  readonly run: StoredRun;
  readonly results?: Results;
}

/** What came of a test, with a verdict if it came to its end. */
export function checkOutcome(
  { command, run: initial }: TestInstance,
  outcome: Outcome,
): JudgedRun & { readonly run: StoredRun } {
  const { end, violations, history } = outcome;
  const observed = {
    end,
    reason: violations[0]?.message,
    remarks: remarksOn(outcome),
    originMs: outcome.originMs,
  };
  const judgedWith = checkerOptions(command, outcome);
  const run = { ...initial, ...observed, judgedWith };
  if (end !== "complete") return { run, history, summary: summaryWithoutVerdict(end) };
  return { ...judgeRun(history, { ...run, judgedWith }), run };
}
