/** Reads and writes struct timespec and struct timeval in a node's memory. */

import { TIME_BYTES, WORD_BYTES } from "../linux/constants.ts";
import { readInt64, writeInt64 } from "../linux/libc.ts";
import { type ProcessMemory, transferBuffer } from "../linux/memory.ts";
import { MONOTONIC_ORIGIN_SECONDS, REALTIME_ORIGIN_SECONDS } from "../node-clock.ts";
import { InvalidArgument } from "./handler.ts";

/**
 * The two structs hold whole seconds and a fraction of a second, and differ only in the fraction's
 * unit. Each constant is the size of that unit in nanoseconds.
 */
export const TIMESPEC = 1;
export const TIMEVAL = 1000;
export type TimeFormat = typeof TIMESPEC | typeof TIMEVAL;

export const CLOCK_REALTIME = 0;
export const CLOCK_MONOTONIC = 1;
const CLOCK_PROCESS_CPUTIME_ID = 2;
const CLOCK_THREAD_CPUTIME_ID = 3;
const CLOCK_REALTIME_COARSE = 5;
const CLOCK_REALTIME_ALARM = 8;
const CLOCK_BOOTTIME_ALARM = 9;
const CLOCK_TAI = 11;

const WALL_CLOCKS = new Set([
  CLOCK_REALTIME,
  CLOCK_REALTIME_COARSE,
  CLOCK_REALTIME_ALARM,
  CLOCK_TAI,
]);

/**
 * Tells `clock_nanosleep`, `timer_settime` or `timerfd_settime` that the given time is absolute
 * rather than relative.
 */
export const TIMER_ABSTIME = 1;

/** Returns the value of a clock at the start of the test, in seconds. */
export function clockOrigin(clockId: number): number {
  if (WALL_CLOCKS.has(clockId)) return REALTIME_ORIGIN_SECONDS;
  if (clockId > CLOCK_BOOTTIME_ALARM) throw new InvalidArgument();
  return MONOTONIC_ORIGIN_SECONDS;
}

/** A negative ID names the CPU clock of a given process or thread. */
export function isCpuClock(clockId: number): boolean {
  return clockId < 0 || clockId === CLOCK_PROCESS_CPUTIME_ID || clockId === CLOCK_THREAD_CPUTIME_ID;
}

/**
 * Reads a time, and returns it in nanoseconds since `originSeconds`. Returns Infinity for a null
 * pointer, which is how a program asks to wait without a timeout.
 */
export function readTime(
  memory: ProcessMemory,
  address: number,
  format: TimeFormat,
  originSeconds = 0,
): number {
  if (address === 0) return Infinity;
  const bytes = memory.read(address, TIME_BYTES);
  const seconds = readInt64(bytes, 0);
  const fractionNs = readInt64(bytes, WORD_BYTES) * format;
  if (seconds < 0 || fractionNs < 0 || fractionNs >= 1e9) throw new InvalidArgument();
  return (seconds - originSeconds) * 1e9 + fractionNs;
}

/** Like `readTime`, but the fraction may exceed a second, as it may in select's timeout. */
export function readUnnormalisedTimeval(memory: ProcessMemory, address: number): number {
  if (address === 0) return Infinity;
  const seconds = memory.readWord(address);
  const microseconds = memory.readWord(address + WORD_BYTES);
  if (seconds < 0 || microseconds < 0) throw new InvalidArgument();
  return seconds * 1e9 + microseconds * TIMEVAL;
}

/** Writes a time given in nanoseconds since `originSeconds`. Ignores a null pointer. */
export function writeTime(
  memory: ProcessMemory,
  address: number,
  format: TimeFormat,
  timeNs: number,
  originSeconds = 0,
): void {
  if (address === 0) return;
  // A program that wants to wait forever can pass the largest time_t. Converting that value to a
  // double rounds it up, so without this cap the value would overflow when it is written back.
  const seconds = Math.min(originSeconds + Math.floor(timeNs / 1e9), Number.MAX_SAFE_INTEGER);
  const bytes = transferBuffer(TIME_BYTES);
  writeInt64(bytes, 0, seconds);
  writeInt64(bytes, WORD_BYTES, Math.floor((timeNs % 1e9) / format));
  memory.write(address, TIME_BYTES);
}
