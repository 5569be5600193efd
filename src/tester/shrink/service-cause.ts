/** Finds the cause of a failure in the nodes' use of the key-value services. */

import { isClient } from "../../node/message.ts";
import { isService } from "../../node/services.ts";
import { excerpt, formatTimes } from "../history/text.ts";
import { type Exchange } from "./exchanges.ts";
import { type Failure } from "./failure.ts";
import { type Plan } from "./plan.ts";

export interface Cause {
  /** Replaces the failure's title, if the cause has a name of its own. */
  readonly title?: string;
  readonly text: string;
}

/** A request to a service that took effect or returned a value. Values are JSON text. */
interface Access {
  readonly exchange: Exchange;
  readonly type: "read" | "write" | "cas";
  readonly node: string;
  readonly service: string;
  readonly key: string;
  /** The value that was read or stored. Undefined if the key was not found. */
  readonly value: string | undefined;
  /** The key's newest value before this access. */
  readonly current: string | undefined;
}

/** Undefined unless the messages prove a cause. */
export function serviceCause(
  plan: Plan,
  exchanges: readonly Exchange[],
  failure: Failure,
): Cause | undefined {
  const { workload } = plan.options;
  // With registers, overwriting a value that one has not read is legitimate.
  const isAccumulating = workload !== "lin-kv" && workload !== "txn-rw-register";
  if (!isAccumulating || (failure.kind !== "safety" && failure.kind !== "missing"))
    return undefined;
  const accesses = findAccesses(exchanges);
  if (failure.type === "overcount") return repeatedAdd(plan, accesses);
  return lostUpdate(accesses) ?? staleFinalRead(exchanges, accesses, failure);
}

/** In the order in which the services handled them. lww-kv has no newest value, so it is left out. */
function findAccesses(exchanges: readonly Exchange[]): readonly Access[] {
  const newest = new Map<string, string | undefined>();
  return exchanges
    .filter(({ request: { dest }, reply }) => isService(dest) && dest !== "lww-kv" && reply)
    .toSorted((a, b) => (a.deliveryIndex ?? 0) - (b.deliveryIndex ?? 0))
    .flatMap((exchange): Access[] => {
      const { src: node, dest: service, content } = exchange.request;
      const { type } = content;
      if (type !== "read" && type !== "write" && type !== "cas") return [];
      if (type !== "read" && exchange.reply?.["type"] === "error") return [];
      const key = JSON.stringify(content["key"] ?? null);
      const values = {
        read: exchange.reply?.["value"],
        write: content["value"],
        cas: content["to"],
      };
      const value: string | undefined = JSON.stringify(values[type]);
      const current = newest.get(`${service} ${key}`);
      if (type !== "read") newest.set(`${service} ${key}`, value);
      return [{ exchange, type, node, service, key, value, current }];
    });
}

/** A read-modify-write whose write replaced a value other than the one it had read. */
function lostUpdate(accesses: readonly Access[]): Cause | undefined {
  const groups = Map.groupBy(accesses, ({ node, service, key }) => `${node} ${service} ${key}`);
  for (const group of groups.values()) {
    const reads: Access[] = [];
    for (const access of group) {
      const { type, node, service, current } = access;
      if (type === "read") {
        reads.push(access);
        continue;
      }
      const index = reads.findLastIndex(({ value }) => value === current);
      if (type === "write" && reads.length > 0 && index < 0) {
        const text = `${node} overwrote a value in ${service} that it had not read. Use cas.`;
        return { title: "lost update", text };
      }
      // Each write uses up one read, so that concurrent updates within one node are told apart.
      reads.splice(index, 1);
    }
  }
  return undefined;
}

/** The only add of the run raised a key by its delta more than once. */
function repeatedAdd({ operations }: Plan, accesses: readonly Access[]): Cause | undefined {
  const [add, ...otherAdds] = operations.filter(({ body }) => body["type"] === "add");
  if (add === undefined || otherAdds.length > 0) return undefined;
  const delta = Number(add.body["delta"]);
  const increments = accesses.filter(
    ({ type, value, current = "0" }) =>
      type !== "read" && Number(value) - Number(current) === delta,
  );
  const repeated = Map.groupBy(increments, ({ service, key }) => `${service} ${key}`)
    .values()
    .find(({ length }) => length > 1);
  const [first] = repeated ?? [];
  if (repeated === undefined || first === undefined) return undefined;
  const text =
    `One add was applied to ${excerpt(first.key)} in ${first.service} ${formatTimes(repeated.length)}. ` +
    `The first ${first.type} had already succeeded, so it was not safe to retry.`;
  return { title: "add applied twice", text };
}

/** A counter's final read used an old value, and with the newest ones it would have been right. */
function staleFinalRead(
  exchanges: readonly Exchange[],
  accesses: readonly Access[],
  { type, node, value: expected }: Failure,
): Cause | undefined {
  if (type !== "wrong-total") return undefined;
  const finalRead = exchanges.findLast(
    ({ request }) => isClient(request.src) && request.dest === node,
  );
  const stale = accesses.filter(
    (access) =>
      access.type === "read" &&
      access.value !== access.current &&
      finalRead?.caused.includes(access.exchange),
  );
  const missed = stale.reduce(
    (sum, { value = "0", current }) => sum + Number(current) - Number(value),
    0,
  );
  const [first] = stale;
  if (first === undefined || Number(finalRead?.reply?.["value"]) + missed !== expected)
    return undefined;
  const text =
    `${first.service} served ${node} an old value of ${excerpt(first.key)}, which sequential ` +
    "consistency allows. Write a unique value before reading, to force an up-to-date read.";
  return { title: "stale read", text };
}
