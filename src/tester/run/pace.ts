/**
 * When operations of the load are due, and how far the load fell behind what was asked for. As in
 * Maelstrom, what could not begin in time is put off together with all that follows (Jepsen's
 * `stagger`), so a slow node, or a slow tester, means fewer operations.
 */

import { ednMap, type EdnMap, singleFloat } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type RunOptions } from "./options.ts";
import { type Random } from "./random.ts";

/** An operation may be this late, as the platform's timers are, without delaying the next ones. */
const TIMER_LAG_MS = 10;

/** Below this part of the rate that was asked for, the test is not the one that was meant. */
const ENOUGH = 0.9;

/** What became of the rate that was asked for. */
export interface Pace {
  /** Operations a second. */
  readonly askedRate: number;
  readonly reachedRate: number;
  /** The part of the time, 0 to 1, in which an operation was due and every worker was busy. */
  readonly busyFraction: number;
  /** The part in which an operation was due, a worker was free, and the tester did not get to it. */
  readonly lateFraction: number;
}

export type LoadSchedule = ReturnType<typeof makeSchedule>;

/** `rate` is in operations a second; 0 for none. */
export function makeSchedule(random: Random, rate: number, startMs: number, endMs: number) {
  let nextMs = rate > 0 ? startMs : endMs;
  let wasAnyFree = true;
  let [count, busyMs, lateMs] = [0, 0, 0];
  return {
    /** When the next operation is due. */
    get nextMs(): number {
      return nextMs;
    },
    /** An operation that was due while no worker was free begins as soon as one is free. */
    noteWorkers(isAnyFree: boolean, nowMs: number): void {
      const isFreeAgain = isAnyFree && !wasAnyFree;
      wasAnyFree = isAnyFree;
      if (!isFreeAgain || nowMs <= nextMs) return;
      busyMs += Math.max(0, Math.min(nowMs, endMs) - nextMs);
      nextMs = nowMs;
    },
    /** An operation begins; draws when the next is due. */
    dispatched(nowMs: number): void {
      if (nowMs - nextMs > TIMER_LAG_MS) {
        lateMs += nowMs - nextMs;
        nextMs = nowMs;
      }
      nextMs += (random.float() * 2000) / rate;
      count++;
    },
    /** Undefined if nothing was asked for. */
    get pace(): Pace | undefined {
      const durationMs = endMs - startMs;
      if (rate === 0 || durationMs === 0) return undefined;
      return {
        askedRate: rate,
        reachedRate: (count * 1000) / durationMs,
        busyFraction: busyMs / durationMs,
        lateFraction: lateMs / durationMs,
      };
    },
  };
}

/** What the load of a test was asked to be. */
export type AskedLoad = Pick<RunOptions, "rate" | "timeLimitSeconds" | "concurrency">;

/**
 * What became of the rate as far as a history shows it: the time between two operations that no draw
 * explains was lost by the nodes while all workers waited, and else by the tester.
 */
export function paceIn(history: readonly Operation[], asked: AskedLoad): Pace | undefined {
  const { rate, timeLimitSeconds, concurrency } = asked;
  const endMs = Math.min(timeLimitSeconds * 1000, (history.at(-1)?.timeNs ?? 0) / 1e6);
  if (!(rate > 0 && endMs > 0)) return undefined;
  const longestMs = 2000 / rate + TIMER_LAG_MS;
  let [count, waiting, busyMs, lateMs] = [0, 0, 0, 0];
  let [lastMs, freeMs] = [0, 0];
  for (const { process, type, timeNs } of history) {
    const nowMs = timeNs / 1e6;
    if (typeof process !== "number") continue;
    if (nowMs > endMs) break;
    if (type !== "invoke") {
      if (waiting-- === concurrency) freeMs = nowMs;
      continue;
    }
    const lostMs = Math.max(0, nowMs - lastMs - longestMs);
    const waitedMs = Math.min(lostMs, Math.max(0, freeMs - lastMs));
    busyMs += waitedMs;
    lateMs += lostMs - waitedMs;
    lastMs = nowMs;
    waiting++;
    count++;
  }
  return {
    askedRate: rate,
    reachedRate: (count * 1000) / endMs,
    busyFraction: busyMs / endMs,
    lateFraction: lateMs / endMs,
  };
}

/**
 * Says that the load fell behind, and why; undefined if it did not. A short load may have fewer
 * operations than asked for by chance: only what was put off counts.
 */
export function describeLag(pace: Pace): string | undefined {
  const { askedRate, reachedRate, busyFraction, lateFraction } = pace;
  const missing = 1 - reachedRate / askedRate;
  if (missing <= 1 - ENOUGH || busyFraction + lateFraction < missing / 2) return undefined;
  const causes: string[] = [];
  if (busyFraction >= lateFraction / 4) {
    causes.push(
      `All workers were waiting for replies ${percent(busyFraction)} of the time: either the nodes ` +
        "are slow or unresponsive, or the test needs more workers (--concurrency).",
    );
  }
  if (lateFraction >= busyFraction / 4) {
    causes.push(
      `The harness was behind schedule ${percent(lateFraction)} of the time despite free workers: ` +
        "the machine is too busy for this many nodes or messages.",
    );
  }
  const rates = `${figure(reachedRate)} operations per second (target ${askedRate}).`;
  return [`The test reached only ${rates}`, ...causes].join(" ");
}

/** The line about the rate in the summary. */
export function paceText({ askedRate, reachedRate }: Pace): string {
  return `${figure(reachedRate)}/s, target ${askedRate}/s`;
}

export function paceToEdn({ askedRate, reachedRate, busyFraction, lateFraction }: Pace): EdnMap {
  return ednMap({
    "asked-rate": singleFloat(askedRate),
    "reached-rate": singleFloat(reachedRate),
    "busy-fraction": singleFloat(busyFraction),
    "late-fraction": singleFloat(lateFraction),
  });
}

function percent(fraction: number): string {
  return `${Math.round(fraction * 100)}%`;
}

function figure(value: number): string {
  return value.toFixed(value < 10 ? 2 : 1);
}
