/**
 * Naive reference models of Maelstrom's key-value services. Each state of a store is a complete
 * copy of its map. Keys and values are stored as canonical JSON text, so that equivalent values,
 * such as objects whose keys are in different orders, compare equal.
 */

import { isObject } from "../../../src/node/json.ts";
import { type PacketContent } from "../../../src/harness/run/network.ts";
import { withExactNumbers } from "../../../src/harness/run/wire.ts";

export type State = ReadonlyMap<string, string>;

export interface Step {
  readonly after: State;
  /** The reply's type, and its value or error code. */
  readonly reply: readonly [type: string, content?: string | number];
}

/**
 * Applies a request to a state. `canCreate` is true if the service supports `create_if_not_exists`.
 */
export function step(state: State, request: PacketContent, canCreate: boolean): Step {
  const key = canonical(request["key"] ?? null);
  const value = canonical(request["value"] ?? null);
  const from = canonical(request["from"] ?? null);
  const to = canonical(request["to"] ?? null);
  const current = state.get(key);
  const write = (type: string, text: string): Step => ({
    after: new Map([...state, [key, text]]),
    reply: [type],
  });
  if (request["type"] === "write") return write("write_ok", value);
  if (request["type"] === "read" && current !== undefined) {
    return { after: state, reply: ["read_ok", current] };
  }
  if (request["type"] === "cas") {
    if (current === from) return write("cas_ok", to);
    if (current === undefined && canCreate && request["create_if_not_exists"] === true) {
      return write("cas_ok", to);
    }
    if (current !== undefined) return { after: state, reply: ["error", 22] };
  }
  return { after: state, reply: ["error", 20] };
}

/**
 * A model of seq-kv. A request can run against any of the last 32 states, except those that are
 * older than a state that the sender has already seen. If the request would change the chosen
 * state, the request runs against the newest state instead.
 */
export class SequentialModel {
  readonly #states: State[] = [new Map()];
  /** The index of the last state that each node has seen. */
  readonly #clients = new Map<string, number>();

  /**
   * The number of states that the next request from node `source` can run against. The `choice`
   * argument of the other methods is an index into these states, oldest first.
   */
  choices(source: string): number {
    return this.#states.length - this.#first(source);
  }

  handle(source: string, request: PacketContent, choice: number): Step["reply"] {
    const index = this.#first(source) + choice;
    const { after, reply } = step(this.#states[index] ?? new Map(), request, true);
    if (isSame(after, this.#states[index])) {
      this.#clients.set(source, index);
      return reply;
    }
    const newest = step(this.#states.at(-1) ?? new Map(), request, true);
    this.#states.push(newest.after);
    this.#clients.set(source, this.#states.length - 1);
    return newest.reply;
  }

  /** True if the chosen state could have produced this reply. */
  explains(source: string, request: PacketContent, choice: number, reply: PacketContent): boolean {
    return explains(this.#states[this.#first(source) + choice] ?? new Map(), request, true, reply);
  }

  #first(source: string): number {
    return Math.max(this.#clients.get(source) ?? 0, this.#states.length - 32);
  }
}

/**
 * True if `state` could have produced this reply. The text of a cas error can quote the key's
 * current value. If the quoted value is an integer, the key must have that value in `state`.
 */
export function explains(
  state: State,
  request: PacketContent,
  canCreate: boolean,
  reply: PacketContent,
): boolean {
  const [current] = /(?<=^current value )\d+(?= is not )/u.exec(String(reply["text"])) ?? [];
  if (current !== undefined && state.get(canonical(request["key"])) !== current) return false;
  const expected = step(state, request, canCreate).reply;
  return JSON.stringify(expected) === JSON.stringify(summarizeReply(reply));
}

function isSame(state: State, other: State | undefined): boolean {
  return (
    state.size === other?.size && state.entries().every(([key, text]) => other.get(key) === text)
  );
}

export function summarizeReply(body: PacketContent): Step["reply"] {
  const { type, value, code } = body;
  if (type === "read_ok") return [type, canonical(value)];
  if (type === "error") return [type, Number(code)];
  return [String(type)];
}

export function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`;
  if (isObject(value) && !JSON.isRawJSON(value)) {
    const members = Object.entries(value).map(([key, item]) => `${key}:${canonical(item)}`);
    return `{${members.toSorted().join()}}`;
  }
  const text = JSON.stringify(value);
  return text === "-0.0" ? "0.0" : text;
}

/** Parses a body the way a service does. */
export function parseBody(text: string): PacketContent {
  return withExactNumbers(JSON.parse(text), text);
}
