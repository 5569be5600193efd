/**
 * Generates a trial (a cluster with its load and faults) from a seed. Each parameter of the trial
 * is called a knob. Every knob has its own random stream, so setting one knob on the command line
 * does not change the others.
 */

import { type NodeOptions } from "../../src/broadcast/make-node.ts";
import { type StrategyName } from "../../src/broadcast/strategies/index.ts";
import { FAULTS, type FaultName } from "../../src/harness/run/faults/kinds.ts";
import { LATENCY_DISTRIBUTIONS } from "../../src/harness/run/network.ts";
import { Random } from "../../src/harness/run/random.ts";
import { TOPOLOGIES } from "../../src/harness/run/options.ts";
import {
  completeOptions,
  nodeNames,
  type TestOptions,
} from "../../src/harness/workloads/test-options.ts";
import { type Settings } from "../support/seeds.ts";
import { type BadLineKind } from "./bad-lines.ts";
import { type Cut, type Environment } from "./environment.ts";
import { hasAntiEntropy } from "./limits.ts";
import { type Outage } from "./outage.ts";
import { quickRestarts } from "./restarts.ts";
import { type Trial } from "./trial.ts";

export interface Knob {
  readonly name: string;
  readonly value: string;
  /** The possible values, from mildest to harshest. A value that is listed twice is more likely. */
  readonly choices: readonly string[];
}

export interface GeneratedTrial {
  readonly trial: Trial;
  readonly knobs: readonly Knob[];
  /** The name and value of each knob that is not at its mildest choice. */
  readonly settings: Settings;
}

/**
 * Limits the number of operations in a trial. The time to run a trial is quadratic in that number,
 * because each read returns every value.
 */
const MAX_OPERATIONS = 5000;
/** Limits the operations further in large clusters, where every value has to reach every node. */
const MAX_OPERATIONS_TIMES_NODES = 20_000;

const LOSS_CHOICES = [0, 0, 0, 0, 0.05, 0.3];
export const RELIABLE_STRATEGIES = ["tree", "direct", "retry", "resend"] as const;
const STRATEGY_CHOICES = ["tree", "tree", "tree", "direct", "direct", "retry", "resend"] as const;

/** Pinning one of these to a fault turns `calm` off, because a calm trial has a message budget. */
const FAULT_KNOBS = [...FAULTS, "restarts", "outage", "slow", "jump", "bad-lines", "cuts"];
const NO_FAULT = new Set(["none", "false", "0"]);

export function generateTrial(seed: number, settings: Settings = {}): GeneratedTrial {
  const pinsFault = FAULT_KNOBS.some((name) => !NO_FAULT.has(settings[name] ?? "none"));
  const knobs = new Knobs(seed, pinsFault ? { ...settings, calm: "false" } : settings);
  const isCalm = knobs.flag("calm", [false, false, false, false, true]);
  // A stale reply does harm only if several other things go wrong at once. A trial with quick
  // restarts therefore narrows the other knobs to the choices that make this likely.
  const restarts = knobs.number("restarts", isCalm ? [0] : [0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 3]);
  const hasRestarts = restarts > 0;
  const strategy = knobs.oneOf("strategy", hasRestarts ? RELIABLE_STRATEGIES : STRATEGY_CHOICES);
  const load = hasRestarts ? generateRestartLoad(knobs) : generateLoad(knobs, isCalm);
  const node = generateNodeOptions(knobs, strategy);
  const restartDisks = hasAntiEntropy(strategy) ? [false, true] : [true];
  const hasDisks = knobs.flag("disks", hasRestarts ? restartDisks : [false, false, false, true]);
  const nemesisIntervalSeconds = knobs.number("interval", [1, 3, 10]);

  // The remaining knobs control faults. A calm trial has none.
  // Quick restarts come with message loss alone. A partition would stop the stale replies, and a
  // later kill would make the node resend whatever they had caused it to skip.
  knobs.prefersMildest = isCalm || hasRestarts;
  const outage = generateOutage(knobs, strategy, completeOptions({ ...load, seed }));
  // Turn the nemesis off if there is an outage, in which some nodes stay paused or killed until
  // long after the load ends. The nemesis would otherwise keep injecting faults throughout the
  // outage, and its first heal would end the outage early.
  knobs.prefersMildest = isCalm || outage !== undefined;
  const lossProbability = knobs.number(
    "loss",
    hasRestarts ? [0, 0.3, 0.5, 0.5, 0.5] : LOSS_CHOICES,
  );
  knobs.prefersMildest ||= hasRestarts;
  // With neither anti-entropy nor a disk, a killed node never regains the values it acknowledged.
  const nemesis = generateNemesis(knobs, lossProbability, hasAntiEntropy(strategy) || hasDisks);
  knobs.prefersMildest = isCalm || hasRestarts;
  const unscripted = completeOptions({ ...load, ...nemesis, nemesisIntervalSeconds, seed });
  const options = { ...unscripted, scenario: quickRestarts(unscripted, restarts) };
  const environment = generateEnvironment(knobs, strategy, options);

  const harsh = knobs.used.filter(({ value, choices }) => value !== choices[0]);
  return {
    trial: { ...environment, isCalm, options, node, hasDisks, outage },
    knobs: knobs.used,
    settings: Object.fromEntries(harsh.map(({ name, value }) => [name, value])),
  };
}

/** Shrinks a failing trial. Each knob gets the mildest choice that still causes a failure. */
export async function narrow(
  seed: number,
  settings: Settings,
  fails: (trial: Trial) => Promise<boolean>,
): Promise<Settings> {
  let narrowed = settings;
  for (const { name } of generateTrial(seed, settings).knobs) {
    const knob = generateTrial(seed, narrowed).knobs.find((candidate) => candidate.name === name);
    const milderChoices = new Set(knob?.choices.slice(0, knob.choices.indexOf(knob.value)));
    for (const choice of milderChoices) {
      const candidate = { ...narrowed, [name]: choice };
      if (await fails(generateTrial(seed, candidate).trial)) {
        narrowed = candidate;
        break;
      }
    }
  }
  return narrowed;
}

/**
 * Chooses a value for each knob, and records the choice. A knob that appears in the settings gets
 * the value given there. Any other knob gets a random value.
 */
class Knobs {
  readonly used: Knob[] = [];
  /** While this is true, a knob that is absent from the settings gets its mildest choice. */
  prefersMildest = false;
  readonly #seed: number;
  readonly #settings: Settings;

  constructor(seed: number, settings: Settings) {
    this.#seed = seed;
    this.#settings = settings;
  }

  /** Chooses a number. The settings can specify any non-negative number, even outside `choices`. */
  number(name: string, choices: readonly number[]): number {
    const value = Number(this.#choose(name, choices.map(String)));
    if (!(value >= 0)) throw new Error(`--${name} must be a number, such as ${choices.join(", ")}`);
    return value;
  }

  oneOf<Choice extends string>(name: string, choices: readonly Choice[]): Choice {
    const value = this.#choose(name, choices);
    const choice = choices.find((candidate) => candidate === value);
    if (choice === undefined) {
      throw new Error(`--${name} must be one of ${[...new Set(choices)].join(", ")}`);
    }
    return choice;
  }

  flag(name: string, choices: readonly boolean[]): boolean {
    return this.oneOf(name, choices.map(String)) === "true";
  }

  #choose(name: string, choices: readonly string[]): string {
    const allowed = this.prefersMildest ? choices.slice(0, 1) : choices;
    const value = this.#settings[name] ?? new Random(this.#seed, name).pick(allowed);
    this.used.push({ name, value, choices });
    return value;
  }
}

const SOMETIMES = [false, false, true];

function generateLoad(knobs: Knobs, isCalm: boolean): Partial<TestOptions> {
  const nodeCount = knobs.number("nodes", [1, 2, 3, 3, 5, 5, 7, 7, 12, 12, 25, 25, 25, 120, 200]);
  // Large clusters never use a line or a full mesh. In a line, a value takes minutes to reach the
  // far end. A full mesh overloads the `retry` strategy.
  const topology = knobs.oneOf(
    "topology",
    nodeCount > 12 ? ["tree4", "grid", "tree2"] : TOPOLOGIES,
  );
  const timeLimitSeconds = knobs.number("load-seconds", [5, 10, 20]);
  const maxOperations = Math.min(MAX_OPERATIONS, MAX_OPERATIONS_TIMES_NODES / nodeCount);
  const rates = (isCalm ? [1, 10, 100, 1000] : [1, 10, 50]).filter(
    (rate) => rate === 1 || rate * timeLimitSeconds <= maxOperations,
  );
  const distributions = isCalm ? (["constant", "uniform"] as const) : LATENCY_DISTRIBUTIONS;
  return {
    nodes: nodeNames(nodeCount),
    topology,
    timeLimitSeconds,
    rate: knobs.number("rate", rates),
    latencyMs: knobs.number("latency", isCalm ? [0, 1, 10, 100, 300, 1000] : [0, 1, 20, 100, 300]),
    latencyDistribution: knobs.oneOf("distribution", distributions),
  };
}

/** A busy cluster with many messages in flight, and few other routes by which a value can arrive. */
function generateRestartLoad(knobs: Knobs): Partial<TestOptions> {
  return {
    nodes: nodeNames(knobs.number("nodes", [2, 3, 3, 5])),
    topology: knobs.oneOf("topology", ["line", "line", "grid"]),
    timeLimitSeconds: knobs.number("load-seconds", [5]),
    rate: knobs.number("rate", [50, 200]),
    latencyMs: knobs.number("latency", [100, 300]),
    latencyDistribution: knobs.oneOf("distribution", LATENCY_DISTRIBUTIONS),
  };
}

function generateNodeOptions(knobs: Knobs, strategy: StrategyName): NodeOptions {
  const treeOption = (name: string, values: readonly string[]): number | undefined => {
    const choices =
      strategy === "tree" ? ["default", "default", "default", ...values] : ["default"];
    const value = knobs.oneOf(name, choices);
    return value === "default" ? undefined : Number(value);
  };
  return {
    strategy,
    flushMs: treeOption("flush", ["0", "20", "300", "900"]),
    fanout: treeOption("fanout", ["2", "3", "8"]),
  };
}

function generateNemesis(
  knobs: Knobs,
  lossProbability: number,
  survivesKills: boolean,
): Partial<TestOptions> {
  const duplicateProbability = knobs.number("duplicate", [0, 0, 0, 0, 0.1, 0.5]);
  const isEnabled = new Map<FaultName, boolean>([
    ["kill", knobs.flag("kill", survivesKills ? SOMETIMES : [false])],
    ["loss", lossProbability > 0],
    ["duplicate", duplicateProbability > 0],
  ]);
  return {
    lossProbability,
    duplicateProbability,
    faults: FAULTS.filter((fault) => isEnabled.get(fault) ?? knobs.flag(fault, SOMETIMES)),
  };
}

function generateOutage(
  knobs: Knobs,
  strategy: StrategyName,
  { nodes, timeLimitSeconds, seed }: TestOptions,
): Outage | undefined {
  // Only strategies with anti-entropy get outages. The others, `retry` and `resend`, have no
  // backoff, and never resend old values to a restarted node.
  const kinds = hasAntiEntropy(strategy) ? (["pause", "kill"] as const) : [];
  const kind = knobs.oneOf("outage", [...Array<"none">(8).fill("none"), ...kinds]);
  const seconds = knobs.number(
    "outage-seconds",
    kind === "none" ? [60] : longFaultChoices(nodes.length),
  );
  if (kind === "none") return undefined;
  const random = new Random(seed, "who is out");
  const loadMs = timeLimitSeconds * 1000;
  return {
    kind,
    names: random.shuffle(nodes).slice(0, 1 + random.below(nodes.length)),
    fromMs: random.below(loadMs),
    untilMs: loadMs + seconds * 1000,
  };
}

function generateEnvironment(
  knobs: Knobs,
  strategy: StrategyName,
  { nodes, timeLimitSeconds, seed }: TestOptions,
): Omit<Environment, "isCalm"> {
  const extraDelayMs = knobs.number("slow", [0, 0, 0, 0, 0, 0, 0, 0, 50, 400]);
  const jumpMs = knobs.number("jump", [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 700, 10_000, 3_600_000]);
  // "Lies" are well-formed but forged messages. They are not injected into clusters of over 25
  // nodes. One lie can trigger a message to every node, which would take too long to simulate.
  const worstLines = nodes.length > 25 ? "none" : "lies";
  const badLines = knobs.oneOf<BadLineKind>("bad-lines", [
    "none",
    "none",
    "none",
    "none",
    "none",
    "garbage",
    worstLines,
  ]);
  // Payloads are JSON values that replace the clients' integers. They are never combined with lies,
  // because a forged value could equal a payload, and would then be mistaken for a value that a
  // client had broadcast.
  const hasPayloads = knobs.flag("payloads", badLines === "lies" ? [false] : SOMETIMES);
  // A cut is a partition that is independent of the nemesis. `retry` and `resend` get no long cuts,
  // because these strategies have no backoff and their retries would take too long to simulate.
  const worstCuts = hasAntiEntropy(strategy) ? "long" : "two";
  const cutPattern = knobs.oneOf("cuts", [
    "none",
    "none",
    "none",
    "none",
    "first",
    "two",
    worstCuts,
  ]);
  const longCutSeconds = knobs.number(
    "cut-seconds",
    cutPattern === "long" ? longFaultChoices(nodes.length) : [60],
  );

  const random = new Random(seed, "who and when");
  const loadMs = timeLimitSeconds * 1000;
  const randomNodes = (): string[] =>
    random.shuffle(nodes).slice(0, 1 + random.below(Math.ceil(nodes.length / 2)));
  const cut = (fromMs: number, durationMs: number): Cut => ({
    fromMs,
    untilMs: fromMs + durationMs,
    names: randomNodes(),
    isOneWay: random.chance(0.3),
  });
  const cutStartMs = random.below(loadMs);
  const makeCuts = {
    none: () => [],
    first: () => [cut(0, 3000)],
    two: () => [cut(cutStartMs, 3000), cut(cutStartMs + 300, 8000)],
    // This cut outlasts the load by at least `longCutSeconds`, so that retries have time to back
    // off.
    long: () => [cut(cutStartMs, loadMs + longCutSeconds * 1000)],
  };
  const slowNodes = extraDelayMs === 0 ? [] : randomNodes();
  const jumpingNodes = jumpMs === 0 ? [] : randomNodes();
  return {
    slowMs: Object.fromEntries(slowNodes.map((name) => [name, extraDelayMs])),
    jumps: jumpingNodes.map((name) => ({ name, atMs: random.below(loadMs), byMs: jumpMs })),
    cuts: makeCuts[cutPattern](),
    hasPayloads,
    badLines,
  };
}

/**
 * The possible durations of a long fault, in seconds. Large clusters get shorter faults, because
 * the `direct` strategy keeps retrying every unreachable peer, which is slow to simulate.
 */
function longFaultChoices(nodeCount: number): number[] {
  if (nodeCount > 25) return [60];
  if (nodeCount > 12) return [60, 400];
  return [60, 400, 1000, 3600];
}
