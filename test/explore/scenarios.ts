/** The small clusters to explore, and the guarantees each must meet. */

import { type StrategyName } from "../../src/broadcast/strategies/index.ts";
import { repairWithinMs, SILENT_MESSAGES_A_SECOND } from "../simulator/limits.ts";
import {
  type Deviation,
  type DeviationKind,
  FREEZE_MS,
  isBelief,
  KINDS,
  LATE_MS,
  PAUSE_MS,
} from "./deviations.ts";

export interface Broadcast {
  readonly atMs: number;
  /** Index of the node that receives the request. */
  readonly node: number;
  readonly value: number;
}

export interface Scenario {
  /** The name used on the command line, such as `tree 3`. */
  readonly name: string;
  readonly strategy: StrategyName;
  readonly nodes: number;
  /** Message latency in the absence of deviations. */
  readonly latencyMs: number;
  readonly fanout?: number;
  readonly broadcasts: readonly Broadcast[];
  /** True if nodes persist their state, in which case a kill must not lose any value. */
  readonly hasDisks?: boolean;
  /** Further deviations may occur up to this long after the previous one's effects end. */
  readonly horizonMs: number;
  /** The deviations that the strategy claims to tolerate. */
  readonly kinds: readonly DeviationKind[];
  /** Deadline for convergence, measured from the end of the last fault. */
  readonly agreeWithinMs: (deviations: readonly Deviation[]) => number;
  /** Time allowed after convergence for the cluster to quiesce. */
  readonly settleMs: number;
  /** Maximum messages per node per second once quiescent. */
  readonly silentMessagesASecond: number;
}

/** The first value is broadcast before any RTT has been measured, the later ones while estimates form. */
function broadcastsAmong(nodes: number, latencyMs: number): readonly Broadcast[] {
  return [
    { atMs: 0, node: 1, value: 1 },
    { atMs: 1.5 * latencyMs, node: 0, value: 2 },
    { atMs: 4.5 * latencyMs, node: nodes - 1, value: 3 },
  ];
}

const LATENCY_MS = 100;

/** Long enough for delayed messages and requests from paused nodes to get their replies. */
const SETTLE_MS = 10_000;

/** How long each deviation delays a message. Peers mistake the delay for RTT, which lengthens their timeouts. */
const STANDSTILLS_MS: Partial<Record<DeviationKind, number>> = {
  late: LATE_MS,
  pause: PAUSE_MS,
  freeze: FREEZE_MS,
};

const KILLS: ReadonlySet<DeviationKind> = new Set(["kill", "down"]);

function repairedWithinMs(
  scenario: Pick<Scenario, "nodes" | "latencyMs"> & { readonly strategy: "tree" | "direct" },
  deviations: readonly Deviation[],
): number {
  const { strategy, nodes, latencyMs } = scenario;
  const standstillMs = deviations.reduce((sum, { kind }) => sum + (STANDSTILLS_MS[kind] ?? 0), 0);
  return (
    2 * standstillMs +
    repairWithinMs(strategy, {
      nodeCount: nodes,
      hopMs: latencyMs,
      isWoken: deviations.some(({ kind }) => KILLS.has(kind)),
      isSevered: deviations.some(({ kind }) => kind === "sever"),
    })
  );
}

/** All network and process faults. Two-node clusters skip `sever`, since they could never converge after it. */
function ordinaryKinds(nodes: number): readonly DeviationKind[] {
  return KINDS.filter((kind) => !isBelief(kind) && (kind !== "sever" || nodes > 2));
}

function treeOf(nodes: number, fanout?: number, latencyMs: number = LATENCY_MS): Scenario {
  const kind = fanout === undefined ? "tree" : "chain";
  return {
    name: latencyMs === LATENCY_MS ? `${kind} ${nodes}` : `${kind} ${nodes} at ${latencyMs} ms`,
    strategy: "tree",
    nodes,
    latencyMs,
    // Chains skip `sever` too: an orphan that can reach only its own descendants cannot rejoin the tree.
    kinds: ordinaryKinds(fanout === undefined ? nodes : 2),
    ...(fanout !== undefined && { fanout }),
    broadcasts: broadcastsAmong(nodes, latencyMs),
    horizonMs: 25 * latencyMs,
    agreeWithinMs: (deviations) =>
      repairedWithinMs({ strategy: "tree", nodes, latencyMs }, deviations),
    settleMs: SETTLE_MS,
    silentMessagesASecond: SILENT_MESSAGES_A_SECOND,
  };
}

/** Corrupted peer state combined with message loss. The cluster must still converge within a minute. */
function mistakenOf(nodes: number): Scenario {
  const losses = new Set<DeviationKind>(["drop", "cut", "part"]);
  return {
    ...treeOf(nodes),
    name: `mistaken ${nodes}`,
    kinds: KINDS.filter((kind) => isBelief(kind) || losses.has(kind)),
    agreeWithinMs: () => 60_000,
    settleMs: 60_000,
  };
}

function directOf(nodes: number): Scenario {
  return {
    name: `direct ${nodes}`,
    strategy: "direct",
    nodes,
    latencyMs: LATENCY_MS,
    kinds: ordinaryKinds(nodes),
    broadcasts: broadcastsAmong(nodes, LATENCY_MS),
    horizonMs: 2500,
    agreeWithinMs: (deviations) =>
      repairedWithinMs({ strategy: "direct", nodes, latencyMs: LATENCY_MS }, deviations),
    settleMs: SETTLE_MS,
    silentMessagesASecond: SILENT_MESSAGES_A_SECOND,
  };
}

/**
 * A scenario for one of the tutorial strategies. `retry` and `resend` retransmit every second. Kills are excluded,
 * because a killed node loses values that it has already acknowledged to its peers.
 */
function chapterOf(strategy: StrategyName, nodes: number): Scenario {
  return {
    name: `${strategy} ${nodes}`,
    strategy,
    nodes,
    latencyMs: LATENCY_MS,
    broadcasts: broadcastsAmong(nodes, LATENCY_MS),
    horizonMs: 2500,
    kinds: ordinaryKinds(nodes).filter((kind) => kind !== "kill" && kind !== "down"),
    agreeWithinMs: () => nodes * 1000 + 3600,
    settleMs: 5600,
    silentMessagesASecond: 0,
  };
}

/** The same scenario with disks, so values acknowledged by a killed node must survive too. */
function durable(scenario: Scenario): Scenario {
  return { ...scenario, name: `durable ${scenario.name}`, hasDisks: true };
}

/** Scenarios for the strategies that guarantee delivery. */
export const PROMISING: readonly Scenario[] = [
  treeOf(2),
  treeOf(3),
  treeOf(3, 1),
  treeOf(4),
  treeOf(4, 1),
  treeOf(2, undefined, 300),
  treeOf(3, undefined, 300),
  treeOf(2, undefined, 1000),
  treeOf(3, undefined, 1000),
  mistakenOf(2),
  mistakenOf(3),
  durable(treeOf(2)),
  durable(treeOf(3)),
  directOf(2),
  directOf(3),
  directOf(4),
  durable(directOf(2)),
  chapterOf("retry", 2),
  chapterOf("retry", 4),
  chapterOf("resend", 2),
  chapterOf("resend", 4),
];

/** Scenarios for the strategies that are known to lose values or never quiesce. */
const BREAKING: readonly Scenario[] = (["local", "storm", "flood", "relay"] as const).map(
  (strategy) => chapterOf(strategy, 2),
);

/** Looks up a scenario by name. Throws if it does not exist. */
export function scenarioOf(name: string): Scenario {
  const scenarios = [...PROMISING, ...BREAKING];
  const scenario = scenarios.find((each) => each.name === name);
  if (scenario !== undefined) return scenario;
  const names = scenarios.map((each) => each.name).join(", ");
  throw new Error(`Unknown scenario ${JSON.stringify(name)}. Choose one of: ${names}`);
}
