/** Reconstructs what the nodes read from and stored in Maelstrom's key-value services. */

import { isService } from "../../node/services.ts";
import { isError, isSentDuring, type Exchange } from "../journal/exchanges.ts";

/**
 * A service request that stored or read a key's value. Failed writes and failed cas requests do not
 * count. Values are JSON text.
 */
export interface Access {
  readonly exchange: Exchange;
  readonly type: "read" | "write" | "cas";
  readonly node: string;
  readonly service: string;
  readonly key: string;
  /** The value that was read or stored. Undefined if the key was not found. */
  readonly value: string | undefined;
  /** The access that stored the key's newest value before this one. */
  readonly current: Access | undefined;
}

/** Returns the accesses in the order in which the services handled them. */
export function findAccesses(exchanges: readonly Exchange[]): readonly Access[] {
  const newest = new Map<string, Access>();
  return exchanges
    .filter(({ request: { dest }, reply }) => isService(dest) && reply)
    .toSorted((a, b) => (a.reply?.index ?? 0) - (b.reply?.index ?? 0))
    .flatMap((exchange): Access[] => {
      const { src: node, dest: service, content } = exchange.request;
      const { type } = content;
      if (type !== "read" && type !== "write" && type !== "cas") return [];
      if (type !== "read" && isError(exchange.reply)) return [];
      const key = JSON.stringify(content["key"] ?? null);
      const values = {
        read: exchange.reply?.content["value"],
        write: content["value"],
        cas: content["to"],
      };
      const value: string | undefined = JSON.stringify(values[type]);
      const current = newest.get(keyOf({ service, key }));
      const access: Access = { exchange, type, node, service, key, value, current };
      if (type !== "read") newest.set(keyOf(access), access);
      return [access];
    });
}

/** The reads that a node made while it handled one of the clients' `requests`. */
export function readsDuring(
  accesses: readonly Access[],
  requests: readonly Exchange[],
): readonly Access[] {
  return accesses.filter(
    ({ type, exchange }) =>
      type === "read" && requests.some((one) => isSentDuring(exchange.request, one)),
  );
}

/** Keeps the latest access to each key. */
export function latestByKey(accesses: readonly Access[]): readonly Access[] {
  return [...new Map(accesses.map((access) => [keyOf(access), access])).values()];
}

export function keyOf({ service, key }: Pick<Access, "service" | "key">): string {
  return `${service} ${key}`;
}

/**
 * Returns the update that stored the value which `read` returned, the one that stored the value
 * before that, and the last one from another node. An update that changed nothing does not count.
 */
export function findOrigins(read: Access): readonly Access[] {
  const stored = findChange(read, ({ value }) => value === read.value);
  if (stored === undefined) return [];
  const earlier = [
    findChange(stored, () => true),
    findChange(stored, ({ node }) => node !== stored.node),
  ];
  return [stored, ...earlier.flatMap((update) => update ?? [])];
}

/** The last matching update before `access` that changed the key's value. */
function findChange(access: Access, matches: (update: Access) => boolean): Access | undefined {
  for (let update = access.current; update !== undefined; update = update.current) {
    if (update.value !== update.current?.value && matches(update)) return update;
  }
  return undefined;
}
