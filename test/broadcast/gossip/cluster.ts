/** A small cluster with a manual clock and network, for tests that follow individual messages. */

import { makeNode } from "../../../src/broadcast/make-node.ts";
import { type StrategyName } from "../../../src/broadcast/strategies/index.ts";
import { isClient } from "../../../src/node/message.ts";
import { init, line, topology } from "../../support/messages.ts";
import {
  type Envelope,
  parseEnvelope,
  readValues,
  seededHost,
  type TestNode,
} from "../fixtures.ts";

const LATENCY_MS = 100;

interface InFlight {
  readonly arrivalMs: number;
  readonly src: string;
  readonly dest: string;
  readonly text: string;
}

export class Cluster {
  /** Decides, on arrival, whether a message is lost. */
  shouldDrop: (src: string, dest: string) => boolean = () => false;
  readonly #ids: readonly string[];
  readonly #strategy: StrategyName;
  readonly #running = new Map<string, TestNode>();
  readonly #inFlight: InFlight[] = [];
  readonly #trace: string[] = [];
  #nowMs = 0;
  #startCount = 0;

  /**
   * Starts the nodes, and runs them long enough to finish the syncs that they request at startup. A
   * sync is an exchange in which each of two nodes sends the values that the other is missing.
   */
  constructor(ids: readonly string[], strategy: StrategyName = "tree") {
    this.#ids = ids;
    this.#strategy = strategy;
    for (const id of ids) this.start(id);
    for (const id of ids) this.#deliver(id, topology([], id));
    this.advance(1000);
    this.takeTrace();
  }

  /** Starts or restarts a node, with no state. */
  start(id: string): void {
    const host = seededHost(this.#startCount++);
    host.nowMs = this.#nowMs;
    this.#running.set(id, { host, node: makeNode(host, { strategy: this.#strategy }) });
    this.#deliver(id, init(this.#ids, id));
  }

  kill(id: string): void {
    this.#running.delete(id);
  }

  broadcast(id: string, value: unknown): void {
    this.#deliver(id, line("c1", { type: "broadcast", message: value, msg_id: 1 }, id));
  }

  read(id: string): unknown[] {
    const node = this.#running.get(id);
    if (node === undefined) throw new Error(`${id} is not running`);
    return readValues(node);
  }

  readAll(): unknown[][] {
    return this.#ids.map((id) => this.read(id));
  }

  /** Advances the clock, firing timers and delivering messages in order. */
  advance(durationMs: number): void {
    const endMs = this.#nowMs + durationMs;
    for (;;) {
      const next = this.#inFlight[0];
      const timersMs = [...this.#running.values()].map(({ host }) => host.wakeMs);
      this.#nowMs = Math.min(next?.arrivalMs ?? Infinity, endMs, ...timersMs);
      for (const [id, { host, node }] of this.#running) {
        host.pass(this.#nowMs - host.nowMs, node);
        this.#collectOutput(id);
      }
      if (next !== undefined && next.arrivalMs <= this.#nowMs) {
        this.#inFlight.shift();
        if (!this.shouldDrop(next.src, next.dest)) this.#deliver(next.dest, next.text);
      } else if (this.#nowMs === endMs) {
        return;
      }
    }
  }

  /** Returns the messages sent between nodes since the last call, as `formatPush` formats them. */
  takeTrace(): string[] {
    return this.#trace.splice(0);
  }

  #deliver(id: string, text: string): void {
    this.#running.get(id)?.node.receive(text);
    this.#collectOutput(id);
  }

  #collectOutput(id: string): void {
    for (const text of this.#running.get(id)?.host.lines.splice(0) ?? []) {
      const message = parseEnvelope(text);
      if (isClient(message.dest)) continue;
      this.#trace.push(formatPush(message));
      this.#inFlight.push({
        arrivalMs: this.#nowMs + LATENCY_MS,
        src: id,
        dest: message.dest,
        text,
      });
    }
  }
}

/**
 * Formats a gossip message for the trace, without its incarnation numbers and timestamps:
 *
 *     n3 → n0  delta n3 0:[7] n8 2, ack
 *
 * This message carries the value 7, which is at index 0 of n3's log. The message also reports that
 * the sender's copy of n8's log has length 2, and sets the `ack` flag to ask for an
 * acknowledgement.
 */
function formatPush({ src, dest, body }: Envelope): string {
  const { runs, ask, re, ack } = body;
  let kind = "delta";
  if (ask === true) kind = "sync";
  if (re === true) kind = "sync-ok";
  const segments = Array.isArray(runs) ? runs.map(formatSegment) : [];
  return `${src} → ${dest}  ${[kind, ...segments].join(" ")}${ack === true ? ", ack" : ""}`;
}

function formatSegment(segment: unknown): string {
  const [origin, , first, values] = Array.isArray(segment) ? segment : [];
  const hasValues = Array.isArray(values) && values.length > 0;
  return hasValues ? `${origin} ${first}:[${values.join(" ")}]` : `${origin} ${first}`;
}
