/**
 * Persists a node's values and neighbours across restarts, as a log of JSON records. Each start of
 * the node's process begins a new incarnation, which is identified by a random number.
 *
 *     {"life":4711}           starts incarnation 4711
 *     5  or  "[1,2]"          the next value that this incarnation accepted (see `encodeValue`)
 *     ["n3",4712,0,[7,8]]     values from another node: [node, incarnation, first index, values]
 *     {"neighbours":["n2"]}   the neighbours from `topology`, which Maelstrom sends only once
 *
 * A value is identified by the incarnation that accepted it from a client, and by the value's index
 * in that incarnation's log (see gossip/logs.ts). The records preserve both the incarnation and the
 * index. A restarted node therefore has the same version vector (the length of each log) as before,
 * and its peers need not resend anything. New values go into the new incarnation's log, so even a
 * node restored from a stale backup never reuses an index for a different value.
 */

import { type AppendRecord } from "../node/host.ts";
import { isObject } from "../node/json.ts";
import { type Node } from "../node/node.ts";
import {
  decodeSegment,
  decodeValue,
  encodeSegment,
  encodeValue,
  isUint,
  type LogSegment,
} from "./gossip/wire.ts";
import { isStringArray } from "./neighbours.ts";
import { type Value } from "./values.ts";

export class DurableLog {
  /** The incarnation number of this process. */
  readonly incarnation: number;
  /** The last neighbours saved by an earlier incarnation, if any. */
  readonly restoredNeighbours: readonly string[] | undefined;
  readonly #append: AppendRecord;
  #restoredSegments: readonly LogSegment[];
  /** The last neighbours record on disk, kept so that an unchanged list is not written again. */
  #lastNeighboursRecord: string;

  /**
   * Replays the node's disk and starts a new incarnation. Returns undefined if there is no disk.
   */
  static open(node: Node): DurableLog | undefined {
    const replay = new Replay(node);
    const append = node.openDisk((record) => replay.apply(record));
    if (append === undefined) return undefined;
    // A node normally sends nothing to its peers until it knows that all nodes have joined the
    // network. Receiving any message other than `init` proves that they have. Restored state is
    // also proof, because an earlier incarnation must have received such a message. So this node
    // need not wait. If all nodes were restarted and all waited, no such message might ever arrive.
    if (replay.segments.length > 0 || replay.neighbours !== undefined) node.wasUp();
    return new DurableLog(append, replay, randomIncarnation(node));
  }

  private constructor(append: AppendRecord, { segments, neighbours }: Replay, incarnation: number) {
    this.incarnation = incarnation;
    this.restoredNeighbours = neighbours;
    this.#append = append;
    this.#restoredSegments = segments;
    this.#lastNeighboursRecord = JSON.stringify({ neighbours });
    append(JSON.stringify({ life: incarnation }));
  }

  /** Returns the segments saved by earlier incarnations. Later calls return an empty array. */
  takeRestored(): readonly LogSegment[] {
    const segments = this.#restoredSegments;
    this.#restoredSegments = [];
    return segments;
  }

  /** Saves the neighbours if they have changed. */
  saveNeighbours(neighbours: readonly string[]): void {
    const record = JSON.stringify({ neighbours });
    if (record === this.#lastNeighboursRecord) return;
    this.#lastNeighboursRecord = record;
    this.#append(record);
  }

  /** Saves the next value of this incarnation's own log. */
  appendLocal(value: Value): void {
    this.#append(encodeValue(value));
  }

  /** Saves values from another node, or from an earlier incarnation of this node. */
  appendSegment(segment: LogSegment): void {
    this.#append(encodeSegment(segment, segment.first, segment.values));
  }
}

/** Returns 48 random bits, enough to make a collision between a node's incarnations negligible. */
export function randomIncarnation(node: Node): number {
  return node.random() * 2 ** 16 + (node.random() >>> 16);
}

/** Rebuilds the saved state from records, applied in the order in which they were written. */
class Replay {
  readonly segments: LogSegment[] = [];
  neighbours: readonly string[] | undefined;
  readonly #node: Node;
  /** The incarnation that wrote the record that is being replayed. */
  #incarnation = 0;
  /** The number of value records that have been replayed so far for `#incarnation`. */
  #localLength = 0;
  /**
   * The values of the segment that is being built. Consecutive value records are collected into one
   * segment. Undefined if the previous record was not a value record.
   */
  #openSegment: Value[] | undefined;

  constructor(node: Node) {
    this.#node = node;
  }

  /** Throws if the record is invalid. */
  apply(json: string): void {
    const record: unknown = JSON.parse(json);
    if (typeof record === "number" || typeof record === "string") {
      this.#applyLocalValue(decodeValue(record));
      return;
    }
    this.#openSegment = undefined;
    if (Array.isArray(record)) {
      this.segments.push(decodeSegment(record, this.#node));
    } else if (isObject(record) && isUint(record["life"])) {
      this.#incarnation = record["life"];
      this.#localLength = 0;
    } else if (isObject(record) && isStringArray(record["neighbours"])) {
      this.neighbours = record["neighbours"];
    } else {
      throw new Error("expected an incarnation, a value, a log segment or a list of neighbours");
    }
  }

  #applyLocalValue(value: Value): void {
    if (this.#openSegment === undefined) {
      this.#openSegment = [];
      this.segments.push({
        name: this.#node.id,
        incarnation: this.#incarnation,
        first: this.#localLength,
        values: this.#openSegment,
      });
    }
    this.#openSegment.push(value);
    this.#localLength++;
  }
}
