/** A Host for unit tests, with a manual clock and in-memory output, log and storage. */

import { drainMicrotasks } from "bun:jsc";
import { type Host, type AppendRecord, type LogLevel } from "../node/host.ts";
import { xorshift32 } from "./xorshift.ts";

export class MemoryHost implements Host {
  readonly logLevel: LogLevel;
  /** The node's output, one message per element. Cleared by `take`. */
  readonly lines: string[] = [];
  /** The node's log lines, each prefixed with its level. */
  readonly logged: string[] = [];
  nowMs = 0;
  /**
   * Set this to true to simulate input that queued up during a long stall. The node then assumes
   * that client requests may have timed out, and does not reply to them.
   */
  isBacklog = false;
  /**
   * The records in durable storage, or undefined if there is no storage. To simulate a restart,
   * assign the same array to the `disk` of a new host.
   */
  disk: string[] | undefined;
  /** The requested wake-up time, or Infinity if there is none. */
  wakeMs: number = Infinity;
  #randomState = 1;

  constructor(logLevel: LogLevel = "warn") {
    this.logLevel = logLevel;
  }

  now(): number {
    return this.nowMs;
  }

  /** Deterministic: every MemoryHost produces the same sequence. */
  random(): number {
    this.#randomState = xorshift32(this.#randomState);
    return this.#randomState;
  }

  write(lines: string): void {
    this.lines.push(...lines.split("\n"));
  }

  writeAround(head: string, bytes: Uint8Array, tail: string): void {
    this.lines.push(head + new TextDecoder().decode(bytes) + tail);
  }

  wakeAt(timeMs: number): void {
    this.wakeMs = timeMs;
  }

  openDisk(
    _name: string,
    _nodeIds: readonly string[],
    restore: (record: string) => void,
  ): AppendRecord | undefined {
    const { disk } = this;
    if (disk === undefined) return undefined;
    disk.forEach((record) => restore(record));
    return (record) => {
      disk.push(record);
    };
  }

  log(level: LogLevel, text: string): void {
    this.logged.push(`${level} ${text}`);
  }

  /**
   * Advances the clock by `ms`, and wakes `program` at each time that it requested with `wakeAt`.
   * Drains the microtask queue at the start and after each wake-up.
   */
  pass(ms: number, program: { wake(): void }): void {
    const endMs = this.nowMs + ms;
    drainMicrotasks();
    while (this.wakeMs <= endMs) {
      this.nowMs = Math.max(this.nowMs, this.wakeMs);
      program.wake();
      drainMicrotasks();
    }
    this.nowMs = endMs;
  }

  /** Returns the messages written since the last call, parsed. */
  take(): unknown[] {
    return this.lines.splice(0).map((line): unknown => JSON.parse(line));
  }
}
