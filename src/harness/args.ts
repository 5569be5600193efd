/** Turns a spec into the `eddy test` arguments that describe it. */

import { formatScenario } from "./run/faults/scenario.ts";
import { builtInNode, completeSpec, type BuiltInNode, type RunSpec } from "./spec.ts";
import { nodeNames } from "./workloads/test-options.ts";

/** An option with its value, if it takes one. Empty if there is nothing to say. */
type Argument = readonly string[];

/** `hiccups` is ignored, so no option sets it. */
type Field = Exclude<keyof RunSpec, "hiccups">;

/** The option for each field, in the order in which the options are printed. */
const FORMATTERS: { readonly [Name in Field]: (value: RunSpec[Name], spec: RunSpec) => Argument } =
  {
    clock: (clock) => flag("--virtual", clock === "virtual"),
    challenge: valueOf("--challenge"),
    workload: (name, { workloadFile }) => (workloadFile === undefined ? option("-w", name) : []),
    workloadFile: valueOf("-w"),
    nodes: (nodes) =>
      nodes.join() === nodeNames(nodes.length).join()
        ? option("--node-count", nodes.length)
        : option("--nodes", nodes),
    topology: valueOf("--topology"),
    initTimeoutSeconds: valueOf("--init-timeout"),
    concurrency: (count, { nodes }) =>
      option("--concurrency", count % nodes.length === 0 ? `${count / nodes.length}n` : count),
    latencyMs: valueOf("--latency"),
    latencyDistribution: valueOf("--latency-dist"),
    rate: valueOf("--rate"),
    timeLimitSeconds: valueOf("--time-limit"),
    recoverySeconds: valueOf("--recovery"),
    keyCount: valueOf("--key-count"),
    maxWritesPerKey: valueOf("--max-writes-per-key"),
    maxTxnLength: valueOf("--max-txn-length"),
    faults: valueOf("--nemesis"),
    nemesisIntervalSeconds: valueOf("--nemesis-interval"),
    partitionKinds: valueOf("--partition-kinds"),
    isolatedNode: valueOf("--isolated-node"),
    killGroups: valueOf("--kill-groups"),
    pauseGroups: valueOf("--pause-groups"),
    oneWayGroups: valueOf("--one-way-groups"),
    lossProbability: valueOf("--loss-probability"),
    duplicateProbability: valueOf("--duplicate-probability"),
    // The steps are spelled out even if they came from a file, because the file may change.
    scenario: (steps) => option("--scenario", formatScenario(steps)),
    availability: valueOf("--availability"),
    consistencyModels: valueOf("--consistency-models"),
    isDurable: (isDurable) => flag("--durable", isDurable),
    isFaithful: (isFaithful) => flag("--faithful", isFaithful),
    hasJitter: (hasJitter) => flag("--no-jitter", !hasJitter),
    node(node) {
      if (node.kind === "built-in") return [];
      return node.kind === "bin" ? option("--bin", node.path) : option("--command", node.line);
    },
    seed: valueOf("--seed"),
  };

export const FIELDS = Object.keys(FORMATTERS) as readonly Field[];

/**
 * Returns the arguments that `eddy test` parses to `spec`. A field that has its default value is
 * omitted, unless `alwaysGiven` lists it. The seed is listed because its default is random.
 */
export function toArgs(spec: RunSpec, alwaysGiven?: readonly Field[]): readonly string[] {
  return toArgGroups(spec, alwaysGiven).flat();
}

/** Like `toArgs`, but keeps each option together with its value. */
export function toArgGroups(
  spec: RunSpec,
  alwaysGiven: readonly Field[] = ["seed"],
): readonly Argument[] {
  const { challenge, workload, nodes, node } = spec;
  const defaults = {
    ...completeSpec({ challenge }),
    challenge: undefined,
    concurrency: completeSpec({ challenge, workload, nodes }).concurrency,
  };
  const format = <Name extends Field>(field: Name): Argument => {
    const given = FORMATTERS[field](spec[field], spec);
    const isDefault = given.join() === FORMATTERS[field](defaults[field], spec).join();
    return isDefault && !alwaysGiven.includes(field) ? [] : given;
  };
  const options = FIELDS.map(format);
  const nodeArgs = node.kind === "built-in" ? builtInNodeArgs(node) : node.args;
  return [...options, nodeArgs.length > 0 ? ["--", ...nodeArgs] : []].filter(
    (argument) => argument.length > 0,
  );
}

/** Returns the arguments that start the built-in node with these settings. */
export function builtInNodeArgs({ options, logLevel, data }: BuiltInNode): readonly string[] {
  const defaults = builtInNode();
  return [
    options.strategy === defaults.options.strategy ? [] : option("--strategy", options.strategy),
    option("--flush-ms", options.flushMs),
    option("--fanout", options.fanout),
    option("--workload", options.workload),
    option("--data-dir", data?.directory),
    option("--run-id", data?.runId),
    logLevel === defaults.logLevel ? [] : option("--log", logLevel),
  ].flat();
}

type Value = string | number | readonly string[] | undefined;

function valueOf(name: string): (value: Value) => Argument {
  return (value) => option(name, value);
}

/** Returns an option with its value, or nothing if the value is empty. */
export function option(name: string, value: Value): Argument {
  const text = `${value ?? ""}`;
  if (text === "") return [];
  // On its own, a value that starts with a dash would be taken for another option.
  return text.startsWith("-") ? [`${name}=${text}`] : [name, text];
}

function flag(name: string, isSet: boolean): Argument {
  return isSet ? [name] : [];
}
