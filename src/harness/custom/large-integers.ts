/**
 * A workload file sees every number as a double, but a node may choose integers beyond 2^53, such
 * as nanosecond timestamps. Requests repeat them exactly, and a failure mentions the rounding.
 */

import { type Call } from "../history/calls.ts";
import { EdnMap, Float, fromJson, getItems, type Edn } from "../history/edn.ts";
import { excerpt } from "../history/text.ts";
import { type PacketContent } from "../run/network.ts";

/** Remembers the large integers in one run's replies, so that requests can repeat them exactly. */
export class LargeIntegers {
  /** `JSON.rawJSON` objects, by the double to which each rounds. */
  readonly #exact = new Map<unknown, unknown>();

  /** Converts a reply for the history. Integers stay exact, and other numbers become doubles. */
  record(reply: PacketContent): Edn {
    return fromJson(
      mapScalars(reply, (value) => {
        if (!JSON.isRawJSON(value)) return value;
        const double = Number(JSON.stringify(value));
        if (!Number.isFinite(double) || typeof fromJson(value) !== "bigint") return double;
        this.#exact.set(double, value);
        return value;
      }),
    );
  }

  restore(request: PacketContent): PacketContent {
    if (this.#exact.size === 0) return request;
    return mapScalars(request, (value) => this.#exact.get(value) ?? value);
  }
}

/**
 * Returns a caveat to add to a failure, or "" if no reply was rounded. The verdict stands, because
 * eddy cannot tell whether the failure depends on those integers.
 */
export function describeRounding(calls: readonly Call[]): string {
  const replies = calls.filter(({ type }) => type === "ok");
  const received = new Set(replies.flatMap(({ completion }) => findLarge(completion.value)));
  const sent = new Set(calls.flatMap(({ invocation }) => findLarge(invocation.value)).map(Number));
  for (const [double, [one, other]] of Map.groupBy(received, Number)) {
    if (other === undefined || !sent.has(double)) continue;
    return (
      `The workload sees ${excerpt(`${one} and ${other}`)} as one number, which a request repeats. ` +
      "That alone can fail a correct node, so send integers above 2^53 as strings."
    );
  }
  const rounded = received.values().find(isVisiblyRounded);
  if (rounded === undefined) return "";
  return `The workload sees integers above 2^53 rounded, such as ${excerpt(`${rounded}`)} as ${Number(rounded)}.`;
}

/** A double prints as its shortest digits, which may spell the integer that was rounded to it. */
function isVisiblyRounded(integer: bigint): boolean {
  const double = Number(integer);
  return (
    integer !== BigInt(double) && `${integer}` !== double.toLocaleString("en").replaceAll(",", "")
  );
}

/** A request's number is a float in the history from 2^63 up. */
function findLarge(value: Edn): readonly bigint[] {
  if (typeof value === "bigint") return [value];
  if (value instanceof Float) return Number.isInteger(value.value) ? [BigInt(value.value)] : [];
  return (value instanceof EdnMap ? value.entries : (getItems(value) ?? [])).flatMap(findLarge);
}

function mapScalars(object: object, map: (scalar: unknown) => unknown): PacketContent {
  const visit = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null || JSON.isRawJSON(value)) return map(value);
    return Array.isArray(value) ? value.map(visit) : mapScalars(value, map);
  };
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, visit(value)]));
}
