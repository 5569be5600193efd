/**
 * An experiment is the state of the playground's settings form: the parts of a `RunSpec` that the
 * page can edit and share. The SETTINGS table generates both the form and the URL encoding.
 *
 * An experiment can compare two strategies. A "contender" is a copy of the experiment that has just
 * one of those strategies.
 */

import { STRATEGIES, STRATEGY_NAMES, type StrategyName } from "../broadcast/strategies/index.ts";
import { FAULTS, type FaultName } from "../harness/run/faults/kinds.ts";
import { type Scenario } from "../harness/run/faults/scenario.ts";
import { LATENCY_DISTRIBUTIONS, type LatencyDistribution } from "../harness/run/network.ts";
import { TOPOLOGIES, type TopologyName } from "../harness/run/options.ts";
import {
  builtInNode,
  completeSpec,
  DEFAULT_SPEC,
  type BuiltInNode,
  type RunSpec,
} from "../harness/spec.ts";
import { nodeNames } from "../harness/workloads/test-options.ts";

export interface Experiment extends Settings {
  /** Scripted faults and requests, each at a given time. */
  readonly steps: Scenario;
  /** The names of the first nodes, if they are not n0, n1, …. The form has no field for them. */
  readonly names?: readonly string[] | undefined;
}

/**
 * The strategy name that stands for the user's own node. The `eddy play` server runs that node.
 */
export const OWN = "own";

interface Settings {
  readonly strategy: StrategyName | typeof OWN;
  /**
   * `flushMs` and `fanout` apply only to the `tree` strategy. If either setting is unset, the
   * strategy tunes that setting automatically.
   */
  readonly flushMs?: number | undefined;
  readonly fanout?: number | undefined;
  /** A second strategy to run beside the first, under the same load and faults. */
  readonly versus?: StrategyName | undefined;
  readonly versusFlushMs?: number | undefined;
  readonly versusFanout?: number | undefined;
  readonly nodeCount: number;
  readonly topology: TopologyName;
  readonly latencyMs: number;
  readonly latencyDistribution: LatencyDistribution;
  readonly rate: number;
  readonly timeLimitSeconds: number;
  readonly recoverySeconds: number;
  /** Gives each node a disk that survives a kill. */
  readonly hasDisks: boolean;
  readonly seed: number;
  /** Faults injected at random, in addition to the scripted steps. */
  readonly faults: readonly FaultName[];
  readonly nemesisIntervalSeconds: number;
}

/**
 * The default run is small enough that the user can follow every message, and long enough that the
 * user can inject a fault.
 */
export const DEFAULT_EXPERIMENT: Experiment = {
  strategy: "flood",
  nodeCount: 9,
  topology: "grid",
  latencyMs: 100,
  latencyDistribution: "constant",
  rate: 5,
  timeLimitSeconds: 10,
  recoverySeconds: 5,
  hasDisks: false,
  seed: 1,
  faults: [],
  nemesisIntervalSeconds: 3,
  steps: [],
};

/** Lists the nodes. Those that `names` does not cover get the first unused default names. */
export function nodesOf({ names = [], nodeCount }: Experiment): readonly string[] {
  return [...new Set([...names, ...nodeNames(nodeCount)])].slice(0, nodeCount);
}

/** Splits an experiment into one experiment per strategy being compared. */
export function splitContenders(experiment: Experiment): readonly Experiment[] {
  const { versus, versusFlushMs, versusFanout, ...first } = experiment;
  if (versus === undefined) return [first];
  return [first, { ...first, strategy: versus, flushMs: versusFlushMs, fanout: versusFanout }];
}

/** Describes how to parse a value from a string, and which form control edits it. */
export interface Codec<Value> {
  /** Returns undefined if the string is invalid. */
  readonly parse: (text: string) => Value | undefined;
  /** Describes the valid strings, for error messages. */
  readonly expected: string;
  /** The attributes of an `<input type="number">`. */
  readonly limits?: { readonly min: number; readonly max: number; readonly step: 1 | "any" };
  /** The choices in a `<select>` or in a group of checkboxes. */
  readonly choices?: readonly (readonly [text: string, label: string])[];
}

interface FieldOptions {
  /** The unit, which is shown after the field. */
  readonly unit?: string;
  readonly hint?: string;
  /** The text to show while the field is empty. If a field has a placeholder, it can stay empty. */
  readonly placeholder?: string;
  /** True if the setting applies, given the other settings. By default it always does. */
  readonly applies?: (others: Partial<Settings>) => boolean;
}

export interface Setting<Value> extends Codec<Value>, FieldOptions {
  /** The name of the URL parameter. Shared URLs depend on the name, so it must never change. */
  readonly key: string;
  /** The label of the form field. */
  readonly label: string;
}

function defineSetting<Value>(
  key: string,
  label: string,
  codec: Codec<Value>,
  extras: FieldOptions = {},
): Setting<Value> {
  return { key, label, ...codec, ...extras };
}

const STRATEGY = choice(STRATEGY_NAMES, (name) => `${name}: ${STRATEGIES[name].summary}`);
const FIRST_STRATEGY: Codec<Settings["strategy"]> = {
  ...STRATEGY,
  parse: (text) => (text === OWN ? OWN : STRATEGY.parse(text)),
};
const VERSUS = { ...STRATEGY, choices: [["", "none"] as const, ...STRATEGY.choices] };

export const MAX_TIME_LIMIT_SECONDS = 300;

const FLUSH_MS = number(0, 60_000);
const FANOUT = wholeNumber(1, 200);
const TREE_ONLY: FieldOptions = {
  placeholder: "auto",
  applies: ({ strategy }) => strategy === "tree",
};
const VERSUS_TREE_ONLY: FieldOptions = {
  placeholder: "auto",
  applies: ({ versus }) => versus === "tree",
};

const DISKS: Codec<boolean> = {
  parse: (text) => (text === "yes" || text === "no" ? text === "yes" : undefined),
  expected: "yes or no",
  choices: [["yes", "Give each node a disk that survives a kill"]],
};

type Table = { readonly [Name in keyof Settings]-?: Setting<NonNullable<Settings[Name]>> };

/**
 * Every setting, in the same units as `eddy test` uses. The upper limits keep runs small enough to
 * display.
 */
export const SETTINGS: Table = {
  strategy: defineSetting("strategy", "Strategy", FIRST_STRATEGY),
  flushMs: defineSetting("flush", "Batch window", FLUSH_MS, {
    unit: "ms",
    ...TREE_ONLY,
  }),
  fanout: defineSetting("fanout", "Fanout", FANOUT, TREE_ONLY),
  versus: defineSetting("versus", "Compare with", VERSUS),
  versusFlushMs: defineSetting("versus-flush", "Batch window", FLUSH_MS, {
    unit: "ms",
    ...VERSUS_TREE_ONLY,
  }),
  versusFanout: defineSetting("versus-fanout", "Fanout", FANOUT, VERSUS_TREE_ONLY),
  nodeCount: defineSetting("nodes", "Nodes", wholeNumber(1, 200)),
  topology: defineSetting("topology", "Topology", choice(TOPOLOGIES), {
    hint: "Which nodes are neighbours. The direct and tree strategies ignore it",
  }),
  latencyMs: defineSetting("latency", "Network latency", number(0, 10_000), {
    unit: "ms",
  }),
  latencyDistribution: defineSetting(
    "distribution",
    "Distribution",
    choice(LATENCY_DISTRIBUTIONS),
    { hint: "How latency varies from message to message" },
  ),
  rate: defineSetting("rate", "Rate", number(0, 1000), { unit: "operations per second" }),
  timeLimitSeconds: defineSetting("time", "Time limit", wholeNumber(1, MAX_TIME_LIMIT_SECONDS), {
    unit: "s",
  }),
  recoverySeconds: defineSetting("recovery", "Recovery", number(0, 60), {
    unit: "s without faults",
  }),
  hasDisks: defineSetting("disks", "", DISKS),
  seed: defineSetting("seed", "Random seed", wholeNumber(0, Number.MAX_SAFE_INTEGER)),
  faults: defineSetting("faults", "Random faults", subsetOf(FAULTS)),
  nemesisIntervalSeconds: defineSetting("interval", "every", number(0.1, 60), {
    unit: "s on average",
    applies: ({ faults = [] }) => faults.length > 0,
  }),
};

export function number(min: number, max: number, step: 1 | "any" = "any"): Codec<number> {
  return {
    parse: (text) => {
      const value = Number(text);
      const isNumber = text.trim() !== "" && value >= min && value <= max;
      return isNumber && (step === "any" || Number.isInteger(value)) ? value : undefined;
    },
    expected: `a ${step === 1 ? "whole number" : "number"} from ${min} to ${max}`,
    limits: { min, max, step },
  };
}

function wholeNumber(min: number, max: number): Codec<number> {
  return number(min, max, 1);
}

export function choice<Name extends string>(
  names: readonly Name[],
  formatLabel: (name: Name) => string = String,
): Required<Omit<Codec<Name>, "limits">> {
  return {
    parse: (text) => names.find((name) => name === text),
    expected: `one of ${names.join(", ")}`,
    choices: names.map((name) => [name, formatLabel(name)]),
  };
}

function subsetOf<Name extends string>(names: readonly Name[]): Codec<readonly Name[]> {
  return {
    ...choice(names),
    parse: (text) => {
      const requested = text.split(",");
      const known = names.filter((name) => requested.includes(name));
      return known.length === requested.length ? known : undefined;
    },
    expected: `a comma-separated list of ${names.join(", ")}`,
  };
}

/** Lists the settings that have a value and that apply, each paired with its value as a string. */
export function formatSettings(
  values: Partial<Settings>,
): readonly (readonly [Setting<unknown>, string])[] {
  const byName = new Map<string, unknown>(Object.entries(values));
  return Object.entries(SETTINGS).flatMap(([name, setting]) => {
    const value = byName.get(name);
    const text = value === true ? "yes" : value === false ? "" : String(value ?? "");
    return text === "" || setting.applies?.(values) === false ? [] : [[setting, text] as const];
  });
}

/** Returns the run of a contender that uses one of eddy's strategies. */
export function toSpec(contender: Experiment): RunSpec & { readonly node: BuiltInNode } {
  const { strategy, flushMs, fanout } = contender;
  if (strategy === OWN) throw new Error("Running your own node requires eddy play --bin");
  const node = builtInNode(strategy === "tree" ? { strategy, flushMs, fanout } : { strategy });
  return { ...completeSpec(experimentFields(contender)), node, clock: "virtual" };
}

/** Returns the fields of a spec that an experiment sets, apart from the node. */
export function experimentFields(experiment: Experiment): Partial<RunSpec> {
  const { topology, latencyMs, latencyDistribution, rate, timeLimitSeconds, seed } = experiment;
  const { recoverySeconds, faults, hasDisks, steps } = experiment;
  return {
    nodes: nodesOf(experiment),
    topology,
    latencyMs,
    latencyDistribution,
    rate,
    timeLimitSeconds,
    recoverySeconds,
    seed,
    faults,
    nemesisIntervalSeconds: (faults.length > 0 ? experiment : DEFAULT_SPEC).nemesisIntervalSeconds,
    isDurable: hasDisks,
    scenario: steps,
  };
}

/** The inverse of `toSpec`, as far as an experiment can express the spec. */
export function toExperiment(spec: RunSpec): Experiment {
  const { node, nodes, isDurable, scenario } = spec;
  const strategy = node.kind === "built-in" ? node.options : ({ strategy: OWN } as const);
  return {
    ...spec,
    ...strategy,
    nodeCount: nodes.length,
    names: nodes,
    hasDisks: isDurable,
    steps: scenario,
  };
}

/** Returns a display name such as "tree, 500 ms window". */
export function displayName({ strategy, flushMs, fanout }: Experiment): string {
  if (strategy !== "tree") return strategy;
  const options = [
    ...(flushMs === undefined ? [] : [`${flushMs} ms window`]),
    ...(fanout === undefined ? [] : [`fanout ${fanout}`]),
  ];
  return [strategy, ...options].join(", ");
}
