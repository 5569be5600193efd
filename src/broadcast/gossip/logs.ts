/**
 * The replicated state: one append-only log per origin. An origin is one incarnation of a node,
 * that is, one process from start to exit. A value is identified by the origin that accepted it
 * from a client, and by its index in that origin's log.
 *
 * Logs have no gaps, because a value that arrives out of order is buffered until its predecessors
 * arrive. The log lengths therefore form a version vector that describes exactly which values a
 * node has.
 */

import { type DurableLog, randomIncarnation } from "../durable-log.ts";
import { type StrategyContext } from "../strategy.ts";
import { type Value, type ValueSet } from "../values.ts";
import { MAX_SEGMENT_CHARS } from "./config.ts";
import { encodedLength, encodeSegment, type LogSegment, type Origin } from "./wire.ts";

export interface EncodedSegment {
  readonly json: string;
  /** Index of the first value. */
  readonly first: number;
  /** Index after the last value. */
  readonly end: number;
}

/** The values that one origin accepted from clients, in order of acceptance. */
export class Log {
  readonly origin: Origin;
  /** The position of this log in `LogStore.logs`. */
  readonly position: number;
  /** The store's total just after this log last grew, which serves as a logical timestamp. */
  grewAtTotal = 0;
  /** Values that arrived before some of their predecessors, by index. */
  readonly outOfOrder: Map<number, Value> = new Map();
  readonly #values: Value[] = [];
  /**
   * The last result of `encodeFrom`, cached because most peers need the same segment. It is
   * discarded when the log grows.
   */
  #cachedSegment: EncodedSegment | undefined;

  constructor(origin: Origin, position: number) {
    this.origin = origin;
    this.position = position;
  }

  get length(): number {
    return this.#values.length;
  }

  /** Throws if `index` is out of range. */
  at(index: number): Value {
    const value = this.#values[index];
    if (value === undefined) throw new RangeError(`No value at index ${index}`);
    return value;
  }

  slice(first: number): Value[] {
    return this.#values.slice(first);
  }

  append(value: Value): void {
    this.#values.push(value);
    this.#cachedSegment = undefined;
  }

  /**
   * Adds consecutive values, starting at index `first`. Values that the log already has are
   * ignored, and values beyond a gap are buffered until the gap is filled.
   */
  merge(first: number, values: readonly Value[]): void {
    let index = first;
    for (const value of values) {
      if (index > this.length) {
        this.outOfOrder.set(index, value);
      } else if (index === this.length) {
        if (this.outOfOrder.size > 0) this.outOfOrder.delete(index);
        this.append(value);
      }
      index++;
    }
    this.#drainOutOfOrder();
  }

  /**
   * Encodes the values from index `first` onwards as one segment. Stops before the end of the log
   * if the segment reaches `MAX_SEGMENT_CHARS`.
   */
  encodeFrom(first: number): EncodedSegment {
    if (this.#cachedSegment?.first === first) return this.#cachedSegment;
    let end = first;
    for (let chars = 0; end < this.length && chars < MAX_SEGMENT_CHARS; end++) {
      chars += encodedLength(this.at(end));
    }
    const json = encodeSegment(this.origin, first, this.#values.slice(first, end));
    this.#cachedSegment = { json, first, end };
    return this.#cachedSegment;
  }

  /** Encodes an empty segment at the end of the log, in order to tell a peer the log's length. */
  encodeLength(): string {
    return encodeSegment(this.origin, this.length, []);
  }

  #drainOutOfOrder(): void {
    while (this.outOfOrder.size > 0) {
      const next = this.outOfOrder.get(this.length);
      if (next === undefined) return;
      this.outOfOrder.delete(this.length);
      this.append(next);
    }
  }
}

/**
 * All of a node's logs. When a merge extends a log, the store also adds the new values to the set
 * that clients read, and writes those values to disk.
 */
export class LogStore {
  /** Every log, in order of creation. */
  readonly logs: Log[] = [];
  /** The log of values that this incarnation accepted from its own clients. */
  readonly local: Log;
  /** Sum of the lengths of all logs. */
  total = 0;
  /**
   * The logs by node name, then by incarnation. The maps are nested so that a lookup need not build
   * a string key.
   */
  readonly #logsByOrigin = new Map<string, Map<number, Log>>();
  /** The non-empty logs, in order of `grewAtTotal`. Logs of finished origins sink to the front. */
  readonly #logsByGrowth: Log[] = [];
  readonly #values: ValueSet;
  readonly #durableLog: DurableLog | undefined;

  /** If the node has a durable log on disk, restores the logs that earlier incarnations held. */
  constructor({ node, values, durableLog }: StrategyContext) {
    this.#values = values;
    for (const segment of durableLog?.takeRestored() ?? []) {
      this.merge(this.logFor(segment), segment);
    }
    // This field is assigned after the loop, so that `merge` does not write the restored segments
    // back to disk.
    this.#durableLog = durableLog;
    const incarnation = durableLog?.incarnation ?? randomIncarnation(node);
    this.local = this.logFor({ name: node.id, incarnation });
    this.#adoptStrandedValues();
  }

  /** Returns the log of an origin, creating it on first use. */
  logFor({ name, incarnation }: Origin): Log {
    let incarnations = this.#logsByOrigin.get(name);
    if (incarnations === undefined) {
      incarnations = new Map();
      this.#logsByOrigin.set(name, incarnations);
    }
    let log = incarnations.get(incarnation);
    if (log === undefined) {
      log = new Log({ name, incarnation }, this.logs.length);
      incarnations.set(incarnation, log);
      this.logs.push(log);
    }
    return log;
  }

  /** Returns the logs that have grown since the store held `total` values. Visits no other log. */
  grownSince(total: number): Log[] {
    const logs = this.#logsByGrowth;
    return logs.slice(logs.findLastIndex((log) => log.grewAtTotal <= total) + 1);
  }

  /**
   * Appends a value to the local log. The caller has already added the value to the set that
   * clients read, and written the value to disk.
   */
  appendLocal(value: Value): void {
    this.local.append(value);
    this.#recordGrowth(this.local, 1);
  }

  /**
   * Merges a segment into `log`, adds the new values to the set that clients read, and writes them
   * to disk. Returns true if the log grew.
   */
  merge(log: Log, { first, values }: LogSegment): boolean {
    const oldLength = log.length;
    log.merge(first, values);
    if (log.length === oldLength) return false;
    this.#recordGrowth(log, log.length - oldLength);
    for (let index = oldLength; index < log.length; index++) this.#values.add(log.at(index));
    this.#durableLog?.appendSegment({
      ...log.origin,
      first: oldLength,
      values: log.slice(oldLength),
    });
    return true;
  }

  #recordGrowth(log: Log, count: number): void {
    const logs = this.#logsByGrowth;
    if (logs.at(-1) !== log) {
      // Search from the end, where the logs that still grow are.
      if (log.grewAtTotal > 0) logs.splice(logs.lastIndexOf(log), 1);
      logs.push(log);
    }
    this.total += count;
    log.grewAtTotal = this.total;
  }

  /**
   * Finds values that were restored from disk but lie beyond a gap in their origin's log, and
   * appends them to the local log. Older releases wrote such values to disk. The gap might never be
   * filled, and the values would then never reach clients or other nodes.
   */
  #adoptStrandedValues(): void {
    for (const log of this.logs) {
      for (const value of log.outOfOrder.values()) {
        if (!this.#values.add(value)) continue;
        this.#durableLog?.appendLocal(value);
        this.appendLocal(value);
      }
    }
  }
}
