/** Builds and inspects the request bodies of each workload. */

import { toJson } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { type PacketContent } from "../run/network.ts";
import { WORKLOADS, type WorkloadName } from "../workloads/index.ts";

/**
 * Converts a recorded invocation into a request body, so that a scenario (a script of timed faults
 * and requests) can send the request again in an `ask` step.
 */
export function toRequest(workload: WorkloadName, { f: type, value }: Operation): PacketContent {
  const json = toJson(value);
  const [first = null, second = null] = asArray(json);
  switch (workload) {
    case "broadcast":
    case "g-set":
      return type === "read" ? { type } : { type, [`${WORKLOADS[workload].adds?.key}`]: json };
    case "g-counter":
    case "pn-counter":
      return type === "read" ? { type } : { type, delta: json };
    case "echo":
      return { type, echo: json };
    case "unique-ids":
      return { type };
    case "lin-kv": {
      if (type === "read") return { type, key: first };
      const [from = null, to = null] = asArray(second);
      return type === "cas" ? { type, key: first, from, to } : { type, key: first, value: second };
    }
    case "kafka": {
      if (type === "assign") return { type, keys: json };
      const [, key, msg] = asArray(first);
      return type === "send" ? { type, key, msg } : { type };
    }
    case "txn-list-append":
    case "txn-rw-register":
      return { type, txn: json };
  }
}

/**
 * Returns a typical write for the workload. The value written is different for each `index`. If the
 * workload has keys, the key is always the same.
 */
export function sampleWrite(workload: WorkloadName, index: number): PacketContent {
  const value = index + 1;
  switch (workload) {
    case "broadcast":
      return { type: "broadcast", message: index };
    case "g-set":
      return { type: "add", element: index };
    case "g-counter":
    case "pn-counter":
      return { type: "add", delta: value };
    case "echo":
      return { type: "echo", echo: `Please echo ${value}` };
    case "unique-ids":
      return { type: "generate" };
    case "lin-kv":
      return { type: "write", key: 0, value };
    case "kafka":
      return { type: "send", key: "0", msg: value };
    case "txn-list-append":
    case "txn-rw-register": {
      const write = [workload === "txn-list-append" ? "append" : "w", 0, value];
      return { type: "txn", txn: [["r", 0, null], write] };
    }
  }
}

/**
 * Returns a read that observes the effect of `sampleWrite`. Returns undefined if the workload has
 * no reads. Also returns undefined if the workload ends with final reads, because those reads
 * already observe the effect.
 */
export function sampleRead(workload: WorkloadName): PacketContent | undefined {
  if (workload === "lin-kv") return { type: "read", key: 0 };
  return workload.startsWith("txn-") ? { type: "txn", txn: [["r", 0, null]] } : undefined;
}

/** Returns the keys that a request uses, as JSON text. A kafka poll counts as using no keys. */
export function requestKeys(body: PacketContent): readonly string[] {
  const keys = [
    ...("key" in body ? [body["key"]] : []),
    ...asArray(body["keys"]),
    ...microOperations(body).map(([, key]) => key),
  ];
  return keys.map((key) => JSON.stringify(key));
}

/**
 * Removes the parts of a request that use keys other than `keys`. Returns undefined if nothing is
 * left. A request that uses no keys is returned unchanged.
 */
export function restrictToKeys(
  body: PacketContent,
  keys: ReadonlySet<string>,
): PacketContent | undefined {
  const named = requestKeys(body);
  if (named.length === 0) return body;
  if (!named.some((key) => keys.has(key))) return undefined;
  const isKept = (key: unknown): boolean => keys.has(JSON.stringify(key));
  if ("txn" in body)
    return { ...body, txn: microOperations(body).filter(([, key]) => isKept(key)) };
  return "keys" in body ? { ...body, keys: asArray(body["keys"]).filter(isKept) } : body;
}

/** The `[f, key, value]` micro-operations of a transaction. Empty for any other request. */
export function microOperations({ txn }: PacketContent): readonly (readonly unknown[])[] {
  return asArray(txn).map(asArray);
}

/** Returns the value that a request adds to a set, or undefined for any other request. */
export function addedValue(workload: WorkloadName, body: PacketContent): unknown {
  const { adds } = WORKLOADS[workload];
  return adds !== undefined && body["type"] === adds.f ? body[adds.key] : undefined;
}

function asArray(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : [];
}
