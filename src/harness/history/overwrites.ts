/**
 * Detects lost updates at a key-value service: a node reads a key, another node changes the key,
 * and the first node then writes the key without having seen the change. The services allow this,
 * so a lost update never makes a run invalid. If a run is invalid for some other reason, the lost
 * update is shown as a hint.
 */

import { excerpt } from "./text.ts";

/** The first lost update at one service. Keys and values are truncated JSON text. */
export interface Overwrite {
  readonly service: string;
  readonly key: string;
  /** The later write. The node that made it had not seen the value being replaced. */
  readonly write: KeyWrite;
  /** The ID of that write's message in the journal. */
  readonly messageId: number;
  /** The earlier write, whose value was lost. */
  readonly overwritten: KeyWrite;
  /** The number of lost updates at this service, including this one. */
  readonly count: number;
}

interface KeyWrite {
  readonly node: string;
  readonly value: string;
}

interface KeyState {
  lastWrite?: KeyWrite | undefined;
  /**
   * For each node that has read the key, the value that the node last read or wrote. The value is
   * undefined if the node found no such key.
   */
  readonly seen: Map<string, string | undefined>;
}

type Body = Readonly<Record<string, unknown>>;

/** A request to a service, with the service's reply. */
export interface ServiceExchange {
  readonly service: string;
  readonly node: string;
  readonly messageId: number;
  readonly request: Body;
  readonly reply: Body;
}

/** At most this many keys are tracked, to bound memory use. The oldest key is dropped first. */
const MAX_TRACKED_KEYS = 10_000;

export class OverwriteDetector {
  /** The state of each key, indexed by the service's name and the key. */
  readonly #keys = new Map<string, KeyState>();
  readonly #firstByService = new Map<string, Overwrite>();

  /** The first lost update at each service, earliest first. */
  get overwrites(): readonly Overwrite[] {
    return [...this.#firstByService.values()];
  }

  /** Records an exchange. Pass every exchange, in the order that the services handled them. */
  record({ service, node, messageId, request, reply }: ServiceExchange): void {
    // Ignore lww-kv. Its replicas are independent, so a write does not always overwrite the
    // previous write.
    if (service === "lww-kv") return;
    const key = JSON.stringify(request["key"] ?? null);
    if (request["type"] === "read") {
      const value = reply["type"] === "read_ok" ? JSON.stringify(reply["value"]) : undefined;
      this.#getState(service, key).seen.set(node, value);
      return;
    }
    const isWrite = reply["type"] === "write_ok";
    if (!isWrite && reply["type"] !== "cas_ok") return;
    const state = this.#getState(service, key);
    const { lastWrite, seen } = state;
    const write = { node, value: JSON.stringify(request[isWrite ? "value" : "to"] ?? null) };
    const seenValue = seen.get(node);
    // The node is writing back the value that it read. seq-kv may apply that write to the old state
    // that the node saw, where the write changes nothing. The detector cannot tell whether seq-kv
    // did so, and therefore no longer knows the key's current value.
    if (isWrite && service === "seq-kv" && write.value === seenValue) {
      state.lastWrite = undefined;
      return;
    }
    // A cas cannot lose an update, and a write without an earlier read is a deliberate overwrite.
    const isReadModifyWrite = isWrite && seen.has(node);
    const isUnseen =
      lastWrite !== undefined && lastWrite.node !== node && lastWrite.value !== seenValue;
    // Several nodes may find a key missing and give it the same initial value. That loses nothing.
    const isInitialization = seenValue === undefined && write.value === lastWrite?.value;
    if (isReadModifyWrite && isUnseen && !isInitialization) {
      const first = this.#firstByService.get(service) ?? {
        service,
        key: excerpt(key, MAX_TEXT_LENGTH),
        write: truncate(write),
        messageId,
        overwritten: truncate(lastWrite),
        count: 0,
      };
      this.#firstByService.set(service, { ...first, count: first.count + 1 });
    }
    state.lastWrite = write;
    if (seen.has(node)) seen.set(node, write.value);
  }

  #getState(service: string, key: string): KeyState {
    const state = this.#keys.getOrInsertComputed(`${service} ${key}`, () => ({ seen: new Map() }));
    const [oldest] = this.#keys.size > MAX_TRACKED_KEYS ? this.#keys.keys() : [];
    if (oldest !== undefined) this.#keys.delete(oldest);
    return state;
  }
}

/** Keys and values are truncated to this length for display. */
const MAX_TEXT_LENGTH = 60;

function truncate({ node, value }: KeyWrite): KeyWrite {
  return { node, value: excerpt(value, MAX_TEXT_LENGTH) };
}

export function describeOverwrite({ service, key, write, overwritten, count }: Overwrite): string {
  const more = count > 1 ? ` (the first of ${count} such writes)` : "";
  return (
    `${write.node} wrote ${write.value} to key ${key} in ${service}, overwriting the ${overwritten.value} ` +
    `from ${overwritten.node} without having read that value${more}. To update a shared key, use cas and retry if it fails`
  );
}
