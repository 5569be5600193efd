/**
 * Schedules operations at the target rate, and measures how far the load falls behind it.
 *
 * The load is closed-loop, as with Jepsen's `stagger`: an operation that cannot start on time
 * delays all later ones, so slow nodes or a slow harness lower the achieved rate.
 */

import { ednMap, type EdnMap, singleFloat } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type RunOptions } from "./options.ts";
import { type Random } from "./random.ts";

/**
 * An operation that starts late by at most this much does not delay later operations. Such a small
 * delay is ordinary timer inaccuracy.
 */
const TIMER_SLACK_MS = 10;

/** Warn if the achieved rate is below this fraction of the target. */
const MIN_RATE_FRACTION = 0.9;

/** The achieved rate of operations against the target, and the causes of any shortfall. */
export interface Pace {
  /** The target, in operations per second. */
  readonly askedRate: number;
  /** The achieved rate, in operations per second. */
  readonly reachedRate: number;
  /** The fraction of time during which an operation was due but every worker was busy. */
  readonly busyFraction: number;
  /**
   * The fraction of time during which an operation was due and a worker was free, but the harness
   * had not yet dispatched the operation.
   */
  readonly lateFraction: number;
}

/** Spaces operations at intervals that are uniformly distributed between 0 and twice the mean. */
export class LoadSchedule {
  readonly #random: Random;
  readonly #rate: number;
  readonly #startMs: number;
  readonly #endMs: number;
  #nextMs: number;
  #hadFreeWorker = true;
  #operationCount = 0;
  #busyMs = 0;
  #lateMs = 0;

  /** `rate` is in operations per second. With 0, no operation is ever due. */
  constructor(random: Random, rate: number, startMs: number, endMs: number) {
    this.#random = random;
    this.#rate = rate;
    this.#startMs = startMs;
    this.#endMs = endMs;
    this.#nextMs = rate > 0 ? startMs : endMs;
  }

  /** The time at which the next operation is due. */
  get nextMs(): number {
    return this.#nextMs;
  }

  /** The pace over the whole load, or undefined if the rate or the duration is 0. */
  get pace(): Pace | undefined {
    const durationMs = this.#endMs - this.#startMs;
    if (this.#rate === 0 || durationMs === 0) return undefined;
    return {
      askedRate: this.#rate,
      reachedRate: (this.#operationCount * 1000) / durationMs,
      busyFraction: this.#busyMs / durationMs,
      lateFraction: this.#lateMs / durationMs,
    };
  }

  /**
   * Tells the schedule whether any worker is free. If an operation fell due while all workers were
   * busy, it is postponed to the time at which a worker becomes free.
   */
  updateWorkers(hasFreeWorker: boolean, nowMs: number): void {
    const becameFree = hasFreeWorker && !this.#hadFreeWorker;
    this.#hadFreeWorker = hasFreeWorker;
    if (!becameFree || nowMs <= this.#nextMs) return;
    this.#busyMs += Math.max(0, Math.min(nowMs, this.#endMs) - this.#nextMs);
    this.#nextMs = nowMs;
  }

  /** Records that the due operation was dispatched at `nowMs`, and schedules the next one. */
  advance(nowMs: number): void {
    if (nowMs - this.#nextMs > TIMER_SLACK_MS) {
      this.#lateMs += nowMs - this.#nextMs;
      this.#nextMs = nowMs;
    }
    // 2000 / rate is twice the mean interval, in milliseconds.
    this.#nextMs += (this.#random.float() * 2000) / this.#rate;
    this.#operationCount++;
  }
}

/** The options that define the target load. */
export type LoadTarget = Pick<RunOptions, "rate" | "timeLimitSeconds" | "concurrency">;

/**
 * Estimates the pace from a history alone, such as one recorded by Maelstrom. Invocations are never
 * scheduled more than twice the mean interval apart. If two consecutive invocations are further
 * apart than that, the excess is a delay. The delay is attributed to the nodes if all workers were
 * busy, and to the harness otherwise.
 */
export function estimatePace(history: readonly Operation[], target: LoadTarget): Pace | undefined {
  const { rate, timeLimitSeconds, concurrency } = target;
  const endMs = Math.min(timeLimitSeconds * 1000, (history.at(-1)?.timeNs ?? 0) / 1e6);
  if (!(rate > 0 && endMs > 0)) return undefined;
  const maxIntervalMs = 2000 / rate + TIMER_SLACK_MS;
  let operationCount = 0;
  let inFlight = 0;
  let busyMs = 0;
  let lateMs = 0;
  let lastInvokeMs = 0;
  let workerFreedMs = 0;
  for (const { process, type, timeNs } of history) {
    const nowMs = timeNs / 1e6;
    if (typeof process !== "number") continue;
    if (nowMs > endMs) break;
    if (type !== "invoke") {
      if (inFlight === concurrency) workerFreedMs = nowMs;
      inFlight--;
      continue;
    }
    const excessMs = Math.max(0, nowMs - lastInvokeMs - maxIntervalMs);
    const blockedMs = Math.min(excessMs, Math.max(0, workerFreedMs - lastInvokeMs));
    busyMs += blockedMs;
    lateMs += excessMs - blockedMs;
    lastInvokeMs = nowMs;
    inFlight++;
    operationCount++;
  }
  return {
    askedRate: rate,
    reachedRate: (operationCount * 1000) / endMs,
    busyFraction: busyMs / endMs,
    lateFraction: lateMs / endMs,
  };
}

/**
 * Explains why the load missed its target rate, or returns undefined if the load kept up. The
 * intervals between operations are random, so a short run can fall below the target by chance. A
 * shortfall is therefore reported only if delays account for at least half of it.
 */
export function describeLag(pace: Pace): string | undefined {
  const { askedRate, reachedRate, busyFraction, lateFraction } = pace;
  const shortfall = 1 - reachedRate / askedRate;
  if (shortfall <= 1 - MIN_RATE_FRACTION) return undefined;
  if (busyFraction + lateFraction < shortfall / 2) return undefined;
  const sentences = [
    `The test reached only ${formatRate(reachedRate)} operations per second (target ${askedRate}).`,
  ];
  // Mention each cause unless it is less than a quarter as large as the other.
  if (busyFraction >= lateFraction / 4) {
    sentences.push(
      `All clients were waiting for replies ${formatPercent(busyFraction)} of the time: either the nodes ` +
        "are slow or unresponsive, or the test needs more clients (--concurrency).",
    );
  }
  if (lateFraction >= busyFraction / 4) {
    sentences.push(
      `The harness was behind schedule ${formatPercent(lateFraction)} of the time despite idle clients: ` +
        "the machine is too busy for this many nodes or messages.",
    );
  }
  return sentences.join(" ");
}

export function paceToEdn({ askedRate, reachedRate, busyFraction, lateFraction }: Pace): EdnMap {
  return ednMap({
    "asked-rate": singleFloat(askedRate),
    "reached-rate": singleFloat(reachedRate),
    "busy-fraction": singleFloat(busyFraction),
    "late-fraction": singleFloat(lateFraction),
  });
}

function formatPercent(fraction: number): string {
  return `${Math.round(fraction * 100)}%`;
}

function formatRate(rate: number): string {
  return rate.toFixed(rate < 10 ? 2 : 1);
}
