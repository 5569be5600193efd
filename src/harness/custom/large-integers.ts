/**
 * A workload file sees every number as a double, but a node may choose integers beyond 2^53, such
 * as nanosecond timestamps. The node must not be blamed for the rounding.
 */

import { type Call } from "../history/calls.ts";
import { EdnMap, fromJson, getItems, type Edn } from "../history/edn.ts";
import { excerpt } from "../history/text.ts";
import { type PacketContent } from "../run/network.ts";
import { WorkloadError } from "./user-code.ts";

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

/** Throws if the replies have two integers that the file cannot tell apart. */
export function rejectCollisions(calls: readonly Call[]): void {
  const seen = new Map<number, bigint>();
  const visit = (value: Edn): void => {
    if (value instanceof EdnMap) return value.entries.forEach(visit);
    if (typeof value !== "bigint") return getItems(value)?.forEach(visit);
    const other = seen.getOrInsert(Number(value), value);
    if (other === value) return;
    throw new WorkloadError(
      `the workload rejected a run whose replies include ${excerpt(`${other} and ${value}`)}. ` +
        "It sees those as the same number, so the nodes may be correct. Have them send integers " +
        "above 2^53 as strings",
    );
  };
  for (const { type, completion } of calls) if (type === "ok") visit(completion.value);
}

function mapScalars(object: object, map: (scalar: unknown) => unknown): PacketContent {
  const visit = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null || JSON.isRawJSON(value)) return map(value);
    return Array.isArray(value) ? value.map(visit) : mapScalars(value, map);
  };
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, visit(value)]));
}
