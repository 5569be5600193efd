/**
 * Persists a node's values and neighbours across restarts, as a log of JSON records:
 *
 *     {"life":4711}           starts an incarnation
 *     5  or  "[1,2]"          the next value that this incarnation accepted, encoded as in a push
 *     ["n3",4712,0,[7,8]]     a log segment received from another node
 *     {"neighbours":["n2"]}   the neighbours from `topology`, which Maelstrom sends only once
 *
 * Values keep their origin and index (see gossip/logs.ts), so a restarted node has the same version
 * vector as before and peers need not resend anything. Every start begins a new incarnation. Even a
 * node restored from a stale backup therefore never reuses an index for a different value.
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
  #lastNeighboursRecord: string;

  /** Replays the node's disk and starts a new incarnation. Returns undefined if there is no disk. */
  static open(node: Node): DurableLog | undefined {
    const replay = new Replay(node);
    const append = node.openDisk((record) => replay.apply(record));
    if (append === undefined) return undefined;
    // Restored state proves that the cluster was up, so the node may send without waiting for a
    // first message. If every node was restarted, that message would never come.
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

  /** Hands over the segments saved by earlier incarnations. Later calls return nothing. */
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

  /** Saves values from another node, or from an earlier incarnation of this one. */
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
  /** The incarnation that wrote the current record, and the length of its own log so far. */
  #incarnation = 0;
  #localLength = 0;
  /** The values of the last segment, while consecutive local values are being added to it. */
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
