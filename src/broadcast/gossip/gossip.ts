/**
 * Anti-entropy by version vectors, after Scuttlebutt (van Renesse et al., "Efficient Reconciliation and
 * Flow Control for Anti-Entropy Protocols", 2008): finds out what another node lacks, tells it, and
 * repairs what was lost. Whom to tell, and when, is up to a strategy: direct.ts and tree.ts.
 */

import { malformed } from "../../node/errors.ts";
import { type Message } from "../../node/message.ts";
import { type Node } from "../../node/node.ts";
import { type Verbs } from "../strategy.ts";
import { type Log, Logs } from "./logs.ts";
import { Peer } from "./peer.ts";
import { Usual } from "./usual.ts";
import { PROTOCOL, type Push, pushText, readPush, type Run } from "./wire.ts";

/** A tick is the time within which an answer usually comes, within these bounds. */
const TICK_AT_LEAST_MS = 250;
const TICK_AT_MOST_MS = 3500;

/** It counts until one is known. With it the first tick takes 700 ms. */
const GUESSED_ROUND_TRIP_MS = 140;

/** Of fewer round trips none may have been a long one. */
const FEW_ROUND_TRIPS = 3;

/** An acknowledgement comes within so many ticks: up, with the next batch, and down. */
const ACK_TICKS = 3;

/** Who has not answered for so many ticks seems to be dead. */
const DEAD_TICKS = 6;

/** Longest interval between retries. Leaves time to converge in Maelstrom's 10 s recovery period. */
const MAX_BACKOFF_MS = 7000;

/** Characters of the runs of a push: more than the longest run has, and they fit into a line. */
const LENGTH_AT_MOST = 2 ** 21;

/** The same of a question: who is asked may know them by then, and asks for more if not. */
const QUESTION_LENGTH_AT_MOST = 2 ** 14;

export interface Plan {
  /** Whether this node passes on what others tell it. */
  readonly relays: boolean;
  /** How long an acknowledgement may wait for news to travel with. */
  readonly ackDelayMs: number;
  /** The root of the tree in which others may follow this node. */
  readonly root?: () => string | undefined;
  /** There are new values, from a client of this node or from a peer. */
  readonly news: (source?: Peer) => void;
  /** A peer has answered a question: messages pass both ways, and it is known what it has. */
  readonly answered: (peer: Peer) => void;
  readonly tick: () => void;
}

export class Gossip {
  readonly logs: Logs;
  readonly roundTrip: Usual = new Usual(GUESSED_ROUND_TRIP_MS);
  readonly peers: Map<string, Peer> = new Map();
  readonly #node: Node;
  readonly #plan: Plan;
  /** When the next tick is due. */
  #tickDueMs = Infinity;

  constructor(verbs: Verbs, plan: Plan) {
    this.logs = new Logs(verbs);
    this.#node = verbs.node;
    this.#plan = plan;
    verbs.ignoreTopology();
    verbs.onValue((value) => {
      if (!verbs.add(value)) return;
      this.logs.addOwn(value);
      plan.news();
    });
    this.#node.on("push", (message) => this.#receive(message));
    this.#node.onUp(() => this.#tick());
  }

  /** What this node knows of another one; nothing, if that was never spoken of. */
  peer(name: string): Peer {
    let peer = this.peers.get(name);
    if (peer === undefined) {
      this.peers.set(name, (peer = new Peer(name, !this.#plan.relays, this.#node.now())));
    }
    return peer;
  }

  /** Whether there is a value to tell a peer. */
  hasNewsFor(peer: Peer): boolean {
    for (const log of this.logs) if (this.#isNews(log, peer)) return true;
    return false;
  }

  /** Whether a peer waits for an acknowledgement. */
  owesAck(peer: Peer): boolean {
    for (const log of this.logs) if (this.#isAckDue(log, peer)) return true;
    return false;
  }

  #isNews(log: Log, peer: Peer): boolean {
    return peer.firstNews(log) < log.length && (this.#plan.relays || log === this.logs.own);
  }

  #isAckDue(log: Log, peer: Peer): boolean {
    if (!peer.wantsAcks || (peer.sent.get(log) ?? 0) >= log.length) return false;
    return (peer.has.get(log) ?? 0) >= log.length;
  }

  /** Tells a peer what is new to it, and acknowledges what it said. Questions and answers name all logs. */
  tell(peer: Peer, kind: Push["kind"] = "news"): void {
    const runs: string[] = [];
    let room = kind === "question" ? QUESTION_LENGTH_AT_MOST : LENGTH_AT_MOST;
    for (const log of this.logs) {
      if (log.length === 0) continue;
      if (kind === "news" && !this.#isNews(log, peer) && !this.#isAckDue(log, peer)) continue;
      const first = peer.firstNews(log);
      const run = first < log.length ? log.write(first) : undefined;
      const fits = run !== undefined && run.text.length <= room;
      if (fits) {
        runs.push(run.text);
        room -= run.text.length;
      }
      // Who sees that a log is longer here asks for the rest.
      if (!fits || run.end < log.length) runs.push(log.writeLength());
      peer.tell(log, run !== undefined);
    }
    const now = this.#node.now();
    const total = this.#plan.relays ? this.logs.total : 0;
    const root = this.#plan.root?.();
    const echo = peer.aheadMs === undefined ? undefined : Math.round(now + peer.aheadMs);
    const push = { kind, total, at: Math.round(now), echo, root, ack: peer.mustAck };
    peer.toldMs = now;
    this.#node.send(peer.name, pushText(runs, push));
  }

  /** Compares logs with a peer: each side finds out what it lacks, and gets it. */
  ask(peer: Peer): void {
    peer.silentTicks ||= 1;
    peer.takeBack();
    this.tell(peer, "question");
  }

  #receive(message: Message): void {
    if (!this.#node.isOther(message.src)) throw malformed("only another node can push");
    const peer = this.peer(message.src);
    if (message.body["v"] !== PROTOCOL) return this.#refuse(peer);
    const push = readPush(message.body, this.#node);
    this.#hear(peer, push);
    if (push.kind === "question") this.#question(peer, push.runs);
    else if (push.kind === "answer") this.#answer(peer, push.runs);
    else this.#news(peer, push.runs);
  }

  /** A peer runs another version, which means something else by the same words. */
  #refuse(peer: Peer): void {
    const text = `${peer.name} runs another version of eddy, and is not heard: all nodes must run the same`;
    if (!peer.isForeign) this.#node.log("warn", text);
    peer.isForeign = true;
  }

  #question(peer: Peer, runs: readonly Run[]): void {
    if (this.#compare(peer, runs)) this.#plan.news(peer);
    this.tell(peer, "answer");
  }

  #answer(peer: Peer, runs: readonly Run[]): void {
    const hasNews = this.#compare(peer, runs);
    peer.silentTicks = 0;
    this.#plan.answered(peer);
    if (hasNews) this.#plan.news(peer);
  }

  #news(peer: Peer, runs: readonly Run[]): void {
    if (this.#learn(peer, runs)) this.#plan.news(peer);
  }

  /** A peer lives, and its push may show how long a round trip takes. */
  #hear(peer: Peer, { at, echo, total, root, ack }: Push): void {
    const now = this.#node.now();
    peer.heardMs = now;
    peer.aheadMs = at - now;
    peer.total = total;
    peer.root = root;
    peer.wantsAcks = ack;
    // A late tick shows that this process stood still, and not the message.
    const stoodStill = now > this.#tickDueMs + TICK_AT_LEAST_MS;
    // What is echoed from an earlier life may be later than now.
    const roundTripMs = now - (echo ?? Infinity);
    if (roundTripMs >= 0 && !stoodStill) this.roundTrip.add(Math.min(roundTripMs, TICK_AT_MOST_MS));
  }

  /** A peer tells values, and how far it has some logs. Returns whether there is anything new. */
  #learn(peer: Peer, runs: readonly Run[]): boolean {
    let hasNews = false;
    for (const run of runs) {
      const log = this.logs.logOf(run);
      if (this.logs.add(log, run)) hasNews = true;
      peer.says(log, run.first + run.values.length);
    }
    return hasNews;
  }

  /** The same from a question or an answer, which have a run for each log: so it lacks all else. */
  #compare(peer: Peer, runs: readonly Run[]): boolean {
    peer.has.clear();
    const hasNews = this.#learn(peer, runs);
    peer.takeBack(peer.sent.keys());
    return hasNews;
  }

  /**
   * Asks again who owes an answer, and who has something that is missing here. Time is counted in ticks,
   * so that a standstill of this process is one tick, and not the silence of all others.
   */
  #tick(): void {
    const tickMs = this.#tickMs;
    this.#tickDueMs = this.#node.now() + tickMs;
    this.#node.after(tickMs, () => this.#tick());
    for (const peer of this.peers.values()) {
      if (peer.unackedTicks > 0) peer.unackedTicks++;
      if (peer.silentTicks > 0) peer.silentTicks++;
      if (this.#isDue(peer)) this.ask(peer);
    }
    this.#plan.tick();
  }

  /** Whether a peer is to be asked in this tick. */
  #isDue(peer: Peer): boolean {
    const isAhead = peer.isAhead(this.logs.total);
    const patienceTicks = ACK_TICKS + Math.ceil(this.#plan.ackDelayMs / this.#tickMs);
    if (peer.silentTicks === 0) return isAhead || peer.unackedTicks > patienceTicks;
    return (isAhead || peer.mustAck || peer.wantsAcks) && this.isRetryDue(peer);
  }

  /**
   * Exponential backoff: true if an unanswered request should be retried on this tick. Intervals are
   * powers of two, so a change of interval never skips a retry that both intervals would make.
   */
  isRetryDue({ silentTicks }: Peer): boolean {
    if (silentTicks < 4) return true;
    const maxTicks = MAX_BACKOFF_MS / this.#tickMs;
    const intervalTicks = 2 ** Math.floor(Math.log2(clamp(silentTicks / 16, 2, maxTicks)));
    return (silentTicks - 1) % intervalTicks === 0;
  }

  /** Whether a peer has neither answered nor said anything else for a tick: it may be dead. */
  isLate(peer: Peer): boolean {
    const isSilent = peer.silentTicks > 2 && this.#node.now() - peer.heardMs >= this.#tickMs;
    return this.seemsDead(peer) || (isSilent && this.roundTrip.count > FEW_ROUND_TRIPS);
  }

  /** Whether a peer has owed an answer for so long that it seems to be dead. */
  seemsDead({ silentTicks }: Peer): boolean {
    return silentTicks > DEAD_TICKS;
  }

  get #tickMs(): number {
    return clamp(this.roundTrip.atMostMs, TICK_AT_LEAST_MS, TICK_AT_MOST_MS);
  }
}

function clamp(value: number, atLeast: number, atMost: number): number {
  return Math.min(Math.max(value, atLeast), atMost);
}
