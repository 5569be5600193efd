/** One node of the explored cluster, across restarts. Implements `Host` so that the explorer controls its IO and clock. */

import { drainMicrotasks } from "bun:jsc";
import { type Gossip } from "../../src/broadcast/gossip/gossip.ts";
import { BroadcastServer } from "../../src/broadcast/server.ts";
import { STRATEGIES } from "../../src/broadcast/strategies/index.ts";
import { tree } from "../../src/broadcast/strategies/tree.ts";
import { type Host, type Keep, type LogLevel } from "../../src/node/host.ts";
import { Node } from "../../src/node/node.ts";
import { xorshift32 } from "../../src/testing/xorshift.ts";
import { type BeliefName, BELIEFS } from "./beliefs.ts";
import { type Scenario } from "./scenarios.ts";

export interface Surroundings {
  readonly nowMs: number;
  wrote(member: Member, lines: string): void;
  logged(member: Member, text: string): void;
}

export class Member implements Host {
  readonly name: string;
  readonly logLevel: LogLevel = "error";
  readonly isBacklog: boolean = false;
  readonly #scenario: Scenario;
  readonly #names: readonly string[];
  readonly #place: number;
  readonly #surroundings: Surroundings;
  #node: Node;
  #server: BroadcastServer;
  /** Set only for the `tree` strategy. */
  #knowledge: Gossip | undefined;
  /** The simulated disk, which survives restarts. A step's records are durable before its messages are sent. */
  readonly #records: string[] = [];
  #lives = 0;
  #state = 0;
  wakeMs: number = Infinity;
  /** The node is paused until this time. */
  stillUntilMs: number = -Infinity;
  /** The node's timers are delayed until this time. */
  timersLateUntilMs: number = -Infinity;
  isDown: boolean = false;
  /** Number of values it held after its last step. */
  sizeSeen: number = 0;

  constructor(
    place: number,
    names: readonly string[],
    scenario: Scenario,
    surroundings: Surroundings,
  ) {
    this.name = names[place] ?? "";
    this.#names = names;
    this.#place = place;
    this.#scenario = scenario;
    this.#surroundings = surroundings;
    [this.#node, this.#server] = this.#born();
  }

  /** Starts or restarts the node and sends it `init`. A restarted node gets no `topology` message. */
  start(): void {
    if (this.isDown) [this.#node, this.#server] = this.#born();
    this.isDown = false;
    const body = { type: "init", msg_id: 1, node_id: this.name, node_ids: this.#names };
    this.receive(JSON.stringify({ src: "c0", dest: this.name, body }));
  }

  kill(): void {
    this.isDown = true;
    this.wakeMs = Infinity;
    this.stillUntilMs = -Infinity;
    this.timersLateUntilMs = -Infinity;
    this.sizeSeen = 0;
  }

  receive(line: string): void {
    this.#node.receive(line);
    drainMicrotasks();
  }

  wake(): void {
    this.wakeMs = Infinity;
    this.#node.wake();
    drainMicrotasks();
  }

  get size(): number {
    return this.#server.values.size;
  }

  values(): unknown[] {
    return [...this.#server.values];
  }

  /** Corrupts this node's view of a peer. Has no effect unless the strategy is `tree`. */
  err(about: string, belief: BeliefName): void {
    if (this.isDown || this.#knowledge === undefined) return;
    BELIEFS[belief].err(this.#knowledge, about);
  }

  now(): number {
    return this.#surroundings.nowMs;
  }

  random(): number {
    return (this.#state = xorshift32(this.#state));
  }

  write(lines: string): void {
    this.#surroundings.wrote(this, lines);
  }

  writeAround(head: string, bytes: Uint8Array, tail: string): void {
    this.#surroundings.wrote(this, head + new TextDecoder().decode(bytes) + tail);
  }

  wakeAt(timeMs: number): void {
    this.wakeMs = timeMs;
  }

  openDisk(
    _name: string,
    _nodeIds: readonly string[],
    restore: (record: string) => void,
  ): Keep | undefined {
    if (this.#scenario.hasDisks !== true) return undefined;
    this.#records.forEach(restore);
    return (record) => this.#records.push(record);
  }

  log(_level: LogLevel, text: string): void {
    this.#surroundings.logged(this, text);
  }

  #born(): [Node, BroadcastServer] {
    this.#lives++;
    this.#state = 0x9e3779b9 ^ ((this.#place + 1) * 0x85ebca6b) ^ (this.#lives * 0xc2b2ae35);
    const node = new Node(this);
    const { strategy, fanout } = this.#scenario;
    const server = new BroadcastServer(node, (verbs) => {
      if (strategy === "tree") this.#knowledge = tree(verbs, { fanout });
      else STRATEGIES[strategy].make(verbs);
    });
    return [node, server];
  }
}
