/** Checks the safety, convergence and quiescence properties that must hold in every schedule. */

import { isRecord } from "../support/json.ts";
import { type Member } from "./member.ts";
import { type Scenario } from "./scenarios.ts";

/** How long a converged cluster is observed to check that it is quiescent. */
export const SILENCE_MS = 10_000;

export class Demands {
  readonly #scenario: Scenario;
  readonly #members: readonly Member[];
  readonly #broadcast: ReadonlySet<unknown>;
  /** Acknowledged values, except those lost when the only node that held them was killed. */
  readonly #owed = new Set<unknown>();
  readonly #silence: string[] = [];
  #isSilenceWatched = false;
  #failure: string | undefined;
  #lastRead: { readonly member: Member; readonly values: unknown } | undefined;

  constructor(scenario: Scenario, members: readonly Member[]) {
    this.#scenario = scenario;
    this.#members = members;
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
  answered(member: Member, line: string): void {
    const message: unknown = JSON.parse(line);
    const body = isRecord(message) ? message["body"] : undefined;
    if (!isRecord(body)) return this.fail(`${member.name} replied without a body: ${line}`);
    const { type } = body;
    // A broadcast's msg_id is its value plus 1.
    if (type === "broadcast_ok") this.#owed.add(Number(body["in_reply_to"]) - 1);
    else if (type === "read_ok") this.#lastRead = { member, values: body["messages"] };
    else if (type === "error") this.fail(`${member.name} replied with an error: ${line}`);
  }

  /** Call before killing a node. Without disks, values that no other node holds may legitimately be lost. */
  killed(victim: Member): void {
    if (this.#scenario.hasDisks === true) return;
    const others = this.#members.filter((member) => member !== victim && !member.isDown);
    const kept = new Set(others.flatMap((member) => member.values()));
    for (const value of this.#owed) if (!kept.has(value)) this.#owed.delete(value);
  }

  /** Call after each step of a node, to check that its set of values never shrinks. */
  acted(member: Member): void {
    const { size } = member;
    if (size < member.sizeSeen) this.fail(`${member.name} lost a value that it held`);
    member.sizeSeen = size;
  }

  /** True if all nodes are up and hold the same values, including every required one. */
  get areMet(): boolean {
    const [first] = this.#members;
    if (first === undefined) return true;
    for (const member of this.#members) {
      if (member.isDown || member.size !== first.size || member.size < this.#owed.size)
        return false;
    }
    const values = new Set(first.values());
    for (const value of this.#owed) if (!values.has(value)) return false;
    return this.#members.every((member) => member.values().every((value) => values.has(value)));
  }

  /** Lists each node's values and the required values. */
  toString(): string {
    const lists = this.#members.map((member) => {
      const values = member.isDown ? "(down)" : member.values().join(" ");
      return `${member.name} has ${values || "nothing"}`;
    });
    return `${lists.join(", ")}; expected ${[...this.#owed].join(" ") || "nothing"}`;
  }

  /** Starts counting messages against the idle limit. */
  watchSilence(): void {
    this.#isSilenceWatched = true;
  }

  /** Records a message between nodes. */
  said(member: Member, dest: string, line: string, nowMs: number): void {
    if (this.#isSilenceWatched) {
      this.#silence.push(`${Math.round(nowMs)} ms, ${member.name} to ${dest}: ${line}`);
    }
  }

  /** Fails if the cluster exceeded the idle limit during the observation period. */
  endSilence(): void {
    this.#isSilenceWatched = false;
    const { silentMessagesASecond, nodes } = this.#scenario;
    const atMost = (silentMessagesASecond * nodes * SILENCE_MS) / 1000;
    const heard = this.#silence;
    if (heard.length > atMost) {
      const text = `${heard.length} messages, limit ${atMost}`;
      this.fail(`The cluster did not quiesce: ${text}. Last message: ${heard.at(-1)}`);
    }
  }

  /** Performs the final reads and checks their results. */
  read(): void {
    for (const [id, member] of this.#members.entries()) {
      const body = { type: "read", msg_id: id + 1 };
      this.#lastRead = undefined;
      member.receive(JSON.stringify({ src: "c1", dest: member.name, body }));
      this.#checkRead(member);
    }
    if (!this.areMet) this.fail(`The nodes differ after the final reads: ${this.toString()}`);
  }

  #checkRead(member: Member): void {
    const read = this.#lastRead;
    if (read?.member !== member || !Array.isArray(read.values)) {
      return this.fail(`${member.name} did not reply to a read`);
    }
    const values: readonly unknown[] = read.values;
    const seen = new Set(values);
    if (seen.size < values.length)
      this.fail(`A read from ${member.name} contains duplicates: ${values}`);
    for (const value of seen) {
      if (!this.#broadcast.has(value))
        this.fail(`${member.name} has ${value}, which was never broadcast`);
    }
    for (const value of this.#owed) {
      if (!seen.has(value)) this.fail(`A read from ${member.name} is missing ${value}`);
    }
  }
}
