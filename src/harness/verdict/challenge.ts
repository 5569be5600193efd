/**
 * The Gossip Glomers challenges (https://fly.io/dist-sys/): their test options and performance
 * limits.
 */

import { quantile } from "../checkers/sets/set-full.ts";
import { mergeValidity, validityToEdn, type Validity } from "../checkers/validity.ts";
import { ednMap, Float, type EdnMap } from "../history/edn.ts";
import { nodeNames, type TestOptions } from "../workloads/test-options.ts";
import { type AvailabilityGoal } from "./stats.ts";

export interface Challenge {
  readonly name: string;
  readonly title: string;
  readonly preset: Preset;
  /**
   * Exclusive upper bounds on the run's metrics. If undefined, a run only has to pass the
   * correctness checks.
   */
  readonly limits: Limits | undefined;
}

/** The settings in which a challenge differs from the defaults. */
interface Preset extends Partial<Omit<TestOptions, "concurrency">> {
  readonly clientsPerNode?: number;
  readonly availability?: AvailabilityGoal;
}

export interface Limits {
  readonly serverMessagesPerOperation: number;
  readonly medianLatencyMs: number;
  readonly maxLatencyMs: number;
}

export interface LimitVerdict {
  readonly name: "server-msgs-per-op" | "median-latency-ms" | "max-latency-ms";
  /** Undefined if the metric was not measured. */
  readonly actual: number | undefined;
  /** Exclusive: a run exactly at the limit fails. */
  readonly limit: number;
  /**
   * Whether the limit was met. It is "unknown" if the metric was not measured, or if the limit was
   * exceeded while the harness was running behind schedule.
   */
  readonly validity: Validity;
}

/**
 * Metrics are unreliable if the harness ran behind schedule for more than this share of the run.
 */
const MAX_LATE_FRACTION = 0.05;

const PARTITIONS: Preset = { faults: ["partition"] };
const AVAILABLE: Preset = { availability: "total" };
const LARGE_CLUSTER: Preset = { ...load(25, 20, 100), latencyMs: 100 };
const KAFKA: Preset = { workload: "kafka", clientsPerNode: 2 };

export const CHALLENGES: readonly Challenge[] = [
  challenge("1", "echo", { workload: "echo", nodes: nodeNames(1), timeLimitSeconds: 10 }),
  challenge("2", "unique ids", {
    workload: "unique-ids",
    ...load(3, 30, 1000),
    ...AVAILABLE,
    ...PARTITIONS,
  }),
  challenge("3a", "single-node broadcast", load(1, 20, 10)),
  challenge("3b", "multi-node broadcast", load(5, 20, 10)),
  challenge("3c", "fault-tolerant broadcast", { ...load(5, 20, 10), ...PARTITIONS }),
  challenge("3d", "efficient broadcast I", LARGE_CLUSTER, {
    serverMessagesPerOperation: 30,
    medianLatencyMs: 400,
    maxLatencyMs: 600,
  }),
  challenge("3e", "efficient broadcast II", LARGE_CLUSTER, {
    serverMessagesPerOperation: 20,
    medianLatencyMs: 1000,
    maxLatencyMs: 2000,
  }),
  challenge("4", "grow-only counter", {
    workload: "g-counter",
    ...load(3, 20, 100),
    ...PARTITIONS,
  }),
  challenge("5a", "single-node log", { ...KAFKA, ...load(1, 20, 1000) }),
  challenge("5b", "multi-node log", { ...KAFKA, ...load(2, 20, 1000) }),
  challenge("5c", "efficient log", { ...KAFKA, ...load(2, 20, 1000) }),
  challenge("6a", "single-node transactions", transactions(1, "read-uncommitted")),
  challenge("6b", "read-uncommitted transactions", {
    ...transactions(2, "read-uncommitted"),
    ...PARTITIONS,
  }),
  challenge("6c", "read-committed transactions", {
    ...transactions(2, "read-committed"),
    ...PARTITIONS,
  }),
];

function challenge(name: string, title: string, preset: Preset, limits?: Limits): Challenge {
  return { name, title, preset, limits };
}

function load(nodeCount: number, timeLimitSeconds: number, rate: number): Preset {
  return { nodes: nodeNames(nodeCount), timeLimitSeconds, rate };
}

function transactions(nodeCount: number, model: string): Preset {
  return {
    workload: "txn-rw-register",
    clientsPerNode: 2,
    consistencyModels: [model],
    ...load(nodeCount, 20, 1000),
    ...AVAILABLE,
  };
}

export function findChallenge(name: string | undefined): Challenge | undefined {
  return CHALLENGES.find((known) => known.name === name);
}

export function findLimits(name: string | undefined): Limits | undefined {
  return findChallenge(name)?.limits;
}

export interface ChallengeVerdict {
  readonly name: string;
  readonly limits: readonly LimitVerdict[];
  readonly validity: Validity;
}

/**
 * Checks a run's metrics against the limits of a challenge. Returns undefined if the challenge is
 * unknown or has no limits. `latenciesMs` must be sorted. `lateFraction` is the share of the run
 * for which the harness was behind schedule.
 */
export function checkChallenge(
  name: string | undefined,
  messagesPerOperation: number | undefined,
  latenciesMs: readonly number[] = [],
  lateFraction: number = 0,
): ChallengeVerdict | undefined {
  const bounds = findLimits(name);
  if (name === undefined || bounds === undefined) return undefined;
  const latency = (fraction: number): number | undefined =>
    latenciesMs.length > 0 ? quantile(latenciesMs, fraction) : undefined;
  // An exceeded limit proves nothing if the harness was lagging. Lag inflates the latencies. It
  // also raises the number of messages per operation, because the harness sends fewer operations,
  // and because late acknowledgements make correct nodes retry.
  const ifExceeded = lateFraction > MAX_LATE_FRACTION ? "unknown" : false;
  const limits = [
    checkLimit(
      "server-msgs-per-op",
      messagesPerOperation,
      bounds.serverMessagesPerOperation,
      ifExceeded,
    ),
    checkLimit("median-latency-ms", latency(0.5), bounds.medianLatencyMs, ifExceeded),
    checkLimit("max-latency-ms", latency(1), bounds.maxLatencyMs, ifExceeded),
  ];
  return { name, limits, validity: mergeValidity(limits.map(({ validity }) => validity)) };
}

function checkLimit(
  name: LimitVerdict["name"],
  actual: number | undefined,
  limit: number,
  ifExceeded: Validity,
): LimitVerdict {
  if (actual === undefined) return { name, actual, limit, validity: "unknown" };
  return { name, actual, limit, validity: actual < limit ? true : ifExceeded };
}

export function challengeToEdn({ name, limits, validity }: ChallengeVerdict): EdnMap {
  const entries = limits.map(({ name, actual = null, limit, validity }) => {
    const value = actual === null || Number.isInteger(actual) ? actual : new Float(actual);
    return [name, ednMap({ "valid?": validityToEdn(validity), actual: value, below: limit })];
  });
  return ednMap({
    "valid?": validityToEdn(validity),
    name,
    limits: ednMap(Object.fromEntries(entries)),
  });
}
