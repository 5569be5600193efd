/**
 * The Gossip Glomers challenges (https://fly.io/dist-sys/): their test options and performance
 * limits.
 */

import { quantile } from "../checkers/sets/set-full.ts";
import { mergeValidity, validityToEdn, type Validity } from "../checkers/validity.ts";
import { ednMap, Float, type EdnMap } from "../history/edn.ts";

export interface Challenge {
  readonly name: string;
  readonly title: string;
  /** The `eddy test` arguments that run the challenge. */
  readonly args: readonly string[];
  /**
   * Exclusive upper bounds on the run's metrics. If undefined, a run only has to pass the
   * correctness checks.
   */
  readonly limits: Limits | undefined;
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

const SMALL_CLUSTER = "--node-count 5 --time-limit 20 --rate 10";
const LARGE_CLUSTER = "--node-count 25 --time-limit 20 --rate 100 --latency 100";
const KAFKA = "-w kafka --concurrency 2n --time-limit 20 --rate 1000";
const REGISTERS = "-w txn-rw-register --concurrency 2n --time-limit 20 --rate 1000";
const AVAILABLE_IN_PARTITIONS = "--availability total --nemesis partition";

export const CHALLENGES: readonly Challenge[] = [
  challenge("1", "echo", "-w echo --node-count 1 --time-limit 10"),
  challenge(
    "2",
    "unique ids",
    `-w unique-ids --node-count 3 --time-limit 30 --rate 1000 ${AVAILABLE_IN_PARTITIONS}`,
  ),
  challenge("3a", "single-node broadcast", "--node-count 1 --time-limit 20 --rate 10"),
  challenge("3b", "multi-node broadcast", SMALL_CLUSTER),
  challenge("3c", "fault-tolerant broadcast", `${SMALL_CLUSTER} --nemesis partition`),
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
  challenge(
    "4",
    "grow-only counter",
    "-w g-counter --node-count 3 --time-limit 20 --rate 100 --nemesis partition",
  ),
  challenge("5a", "single-node log", `${KAFKA} --node-count 1`),
  challenge("5b", "multi-node log", `${KAFKA} --node-count 2`),
  challenge("5c", "efficient log", `${KAFKA} --node-count 2`),
  challenge(
    "6a",
    "single-node transactions",
    `${REGISTERS} --node-count 1 --consistency-models read-uncommitted --availability total`,
  ),
  challenge(
    "6b",
    "read-uncommitted transactions",
    `${REGISTERS} --node-count 2 --consistency-models read-uncommitted ${AVAILABLE_IN_PARTITIONS}`,
  ),
  challenge(
    "6c",
    "read-committed transactions",
    `${REGISTERS} --node-count 2 --consistency-models read-committed ${AVAILABLE_IN_PARTITIONS}`,
  ),
];

function challenge(name: string, title: string, options: string, limits?: Limits): Challenge {
  return { name, title, args: options.split(" "), limits };
}

export function findLimits(name: string | undefined): Limits | undefined {
  return CHALLENGES.find((known) => known.name === name)?.limits;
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
