/** Turns a run that the fuzzer generated into an ordinary `eddy test` command. */

import { completeOptions, formatScenario, nodeNames, type FuzzRun } from "../../tester/tester.ts";
import { tokenize } from "../options.ts";
import { OPTIONS as TEST_OPTIONS } from "../test/options.ts";
import { type TestCommand } from "../test/settings.ts";

/**
 * These options are not copied from the user's command line into the generated command. Each one is
 * either set anew for each run, or affects only the output of this invocation of eddy.
 */
const REPLACED_OPTIONS: ReadonlySet<string> = new Set([
  "challenge",
  "node-count",
  "node",
  "nodes",
  "nodes-file",
  "json",
  "open",
  "verbose",
]);

/**
 * Returns the test that executes `run` with the node program of `base`. The test drops any
 * `--challenge`, because a challenge's limits on messages and latency apply only under the
 * challenge's own settings.
 */
export function toTestCommand(base: TestCommand, run: FuzzRun): TestCommand {
  const options = describeOptions(run);
  const inherited = tokenize(base.repeatArgs, TEST_OPTIONS).filter(
    ({ name }) => !REPLACED_OPTIONS.has(name) && !options.has(name),
  );
  const repeatArgs = [
    ...inherited.flatMap(({ args }) => args),
    ...[...options].flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value])),
  ];
  return { ...base, ...run, challenge: undefined, testCount: 1, repeatArgs };
}

/**
 * Returns the value that `run` gives to each option, by option name. Only the options that may
 * differ from the user's command line are included. A value is undefined if it equals the default,
 * in which case the option can be omitted.
 */
function describeOptions(run: FuzzRun): ReadonlyMap<string, string | undefined> {
  const { workload, nodes, scenario } = run;
  const defaults = { ...completeOptions({ nodes, workload }), availability: undefined };
  const ifChanged = (field: keyof FuzzRun): string | undefined => {
    const text = `${run[field]}`;
    return text === `${defaults[field]}` || text === "" ? undefined : text;
  };
  const hasNumberedNodes = nodes.join() === nodeNames(nodes.length).join();
  return new Map([
    ["workload", workload === "broadcast" ? undefined : workload],
    hasNumberedNodes ? ["node-count", `${nodes.length}`] : ["nodes", nodes.join()],
    ["concurrency", ifChanged("concurrency")],
    ["consistency-models", ifChanged("consistencyModels")],
    ["availability", ifChanged("availability")],
    ["key-count", ifChanged("keyCount")],
    ["max-txn-length", ifChanged("maxTxnLength")],
    ["latency", ifChanged("latencyMs")],
    ["latency-dist", ifChanged("latencyDistribution")],
    ["nemesis", ifChanged("faults")],
    ["nemesis-interval", ifChanged("nemesisIntervalSeconds")],
    ["rate", ifChanged("rate")],
    ["time-limit", ifChanged("timeLimitSeconds")],
    ["recovery", ifChanged("recoverySeconds")],
    ["scenario", scenario.length === 0 ? undefined : formatScenario(scenario)],
  ]);
}
