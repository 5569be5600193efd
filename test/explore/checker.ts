/**
 * Checks the safety, convergence and quiescence properties that must hold in every schedule. A
 * schedule is one run of a small cluster, with a particular order of events and faults.
 */

import { isRecord } from "../support/json.ts";
import { type ExploredNode } from "./explored-node.ts";
import { type Scenario } from "./scenarios.ts";

/** How long the checker watches a converged cluster to confirm that the cluster is quiescent. */
export const QUIESCENCE_CHECK_MS = 10_000;

export class Checker {
  readonly #scenario: Scenario;
  readonly #nodes: readonly ExploredNode[];
  /** Every value that a client broadcasts in this scenario. */
  readonly #broadcast: ReadonlySet<unknown>;
  /**
   * The values that every node must end up with: all acknowledged values, except any that were lost
   * because the only node that held them was killed.
   */
  readonly #required = new Set<unknown>();
  readonly #idleMessages: string[] = [];
  #isCheckingQuiescence = false;
  #failure: string | undefined;
  #lastRead: { readonly node: ExploredNode; readonly values: unknown } | undefined;

  constructor(scenario: Scenario, nodes: readonly ExploredNode[]) {
    this.#scenario = scenario;
    this.#nodes = nodes;
    this.#broadcast = new Set(scenario.broadcasts.map(({ value }) => value));
  }

  /** The first violation found, if any. */
  get failure(): string | undefined {
    return this.#failure;
  }

  fail(text: string): void {
    this.#failure ??= text;
  }

  /** Records a node's reply to a client. */
  onClientReply(node: ExploredNode, line: string): void {
    const message: unknown = JSON.parse(line);
    const body = isRecord(message) ? message["body"] : undefined;
    if (!isRecord(body)) return this.fail(`${node.name} replied without a body: ${line}`);
    const { type } = body;
    // Clients set a broadcast's msg_id to its value plus 1, so in_reply_to identifies the value.
    if (type === "broadcast_ok") this.#required.add(Number(body["in_reply_to"]) - 1);
    else if (type === "read_ok") this.#lastRead = { node, values: body["messages"] };
    else if (type === "error") this.fail(`${node.name} replied with an error: ${line}`);
  }

  /**
   * Call before killing a node. Without disks, a value that only the victim holds may legitimately
   * be lost, so this method removes such values from the required set.
   */
  beforeKill(victim: ExploredNode): void {
    if (this.#scenario.hasDisks === true) return;
    const others = this.#nodes.filter((node) => node !== victim && !node.isDown);
    const surviving = new Set(others.flatMap((node) => node.values()));
    for (const value of this.#required) if (!surviving.has(value)) this.#required.delete(value);
  }

  /** Call after each step of a node, to check that its set of values never shrinks. */
  afterStep(node: ExploredNode): void {
    const { size } = node;
    if (size < node.lastSize) this.fail(`${node.name} lost a value that it held`);
    node.lastSize = size;
  }

  /** True if all nodes are up and hold the same values, including every required one. */
  get isConverged(): boolean {
    const [first] = this.#nodes;
    if (first === undefined) return true;
    for (const node of this.#nodes) {
      if (node.isDown || node.size !== first.size || node.size < this.#required.size) return false;
    }
    const values = new Set(first.values());
    for (const value of this.#required) if (!values.has(value)) return false;
    return this.#nodes.every((node) => node.values().every((value) => values.has(value)));
  }

  /** Lists each node's values and the required values. */
  toString(): string {
    const lists = this.#nodes.map((node) => {
      const values = node.isDown ? "(down)" : node.values().join(" ");
      return `${node.name} has ${values || "nothing"}`;
    });
    return `${lists.join(", ")}; expected ${[...this.#required].join(" ") || "nothing"}`;
  }

  /**
   * Starts counting messages between nodes. The count must stay within the scenario's limit for an
   * idle cluster.
   */
  startQuiescenceCheck(): void {
    this.#isCheckingQuiescence = true;
  }

  /** Records a message between nodes. */
  onServerMessage(node: ExploredNode, dest: string, line: string, nowMs: number): void {
    if (this.#isCheckingQuiescence) {
      this.#idleMessages.push(`${Math.round(nowMs)} ms, ${node.name} to ${dest}: ${line}`);
    }
  }

  /** Fails if the message count since `startQuiescenceCheck` is too high for an idle cluster. */
  endQuiescenceCheck(): void {
    this.#isCheckingQuiescence = false;
    const { maxIdleMessagesPerSecond, nodes } = this.#scenario;
    const limit = (maxIdleMessagesPerSecond * nodes * QUIESCENCE_CHECK_MS) / 1000;
    const messages = this.#idleMessages;
    if (messages.length > limit) {
      const text = `${messages.length} messages, limit ${limit}`;
      this.fail(`The cluster did not quiesce: ${text}. Last message: ${messages.at(-1)}`);
    }
  }

  /** Performs the final reads and checks their results. */
  checkFinalReads(): void {
    for (const [id, node] of this.#nodes.entries()) {
      const body = { type: "read", msg_id: id + 1 };
      this.#lastRead = undefined;
      node.receive(JSON.stringify({ src: "c1", dest: node.name, body }));
      this.#checkRead(node);
    }
    if (!this.isConverged) this.fail(`The nodes differ after the final reads: ${this.toString()}`);
  }

  #checkRead(node: ExploredNode): void {
    const read = this.#lastRead;
    if (read?.node !== node || !Array.isArray(read.values)) {
      return this.fail(`${node.name} did not reply to a read`);
    }
    const values: readonly unknown[] = read.values;
    const seen = new Set(values);
    if (seen.size < values.length)
      this.fail(`A read from ${node.name} contains duplicates: ${values}`);
    for (const value of seen) {
      if (!this.#broadcast.has(value))
        this.fail(`${node.name} has ${value}, which was never broadcast`);
    }
    for (const value of this.#required) {
      if (!seen.has(value)) this.fail(`A read from ${node.name} is missing ${value}`);
    }
  }
}
