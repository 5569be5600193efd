/** The workload registry. To add a workload, list it in WORKLOAD_NAMES and WORKLOADS. */

import { HistoryError, isClientOperation, type Operation } from "../history/history.ts";
import { G_COUNTER, PN_COUNTER } from "./counters.ts";
import { ECHO } from "./echo.ts";
import { KAFKA } from "./kafka.ts";
import { LIN_KV } from "./lin-kv.ts";
import { BROADCAST, G_SET } from "./sets.ts";
import { TXN_LIST_APPEND, TXN_RW_REGISTER } from "./txn.ts";
import { UNIQUE_IDS } from "./unique-ids.ts";
import { type Workload } from "./workload.ts";

export const WORKLOAD_NAMES = [
  "broadcast",
  "g-set",
  "echo",
  "unique-ids",
  "g-counter",
  "pn-counter",
  "lin-kv",
  "kafka",
  "txn-list-append",
  "txn-rw-register",
] as const;
export type WorkloadName = (typeof WORKLOAD_NAMES)[number];

export const WORKLOADS: Readonly<Record<WorkloadName, Workload>> = {
  broadcast: BROADCAST,
  "g-set": G_SET,
  echo: ECHO,
  "unique-ids": UNIQUE_IDS,
  "g-counter": G_COUNTER,
  "pn-counter": PN_COUNTER,
  "lin-kv": LIN_KV,
  kafka: KAFKA,
  "txn-list-append": TXN_LIST_APPEND,
  "txn-rw-register": TXN_RW_REGISTER,
};

/** The names of the operations that add a value to a set, across all workloads. */
export const ADD_OPERATIONS: ReadonlySet<string> = new Set(
  Object.values(WORKLOADS).flatMap(({ adds }) => adds?.f ?? []),
);

/**
 * Infers the workload of a stored history from its operations and their values. `directory` is the
 * name of the run's parent directory in the store. If several workloads match, the one named
 * `directory` is preferred. A history with no client operations is treated as a broadcast history.
 * Throws a HistoryError if the operations match no workload, or do not match the `requested` one.
 */
export function inferWorkload(
  operations: readonly Operation[],
  directory: string,
  requested?: WorkloadName,
): WorkloadName {
  const clientOps = operations.filter(isClientOperation);
  const kinds = new Set(clientOps.map(({ f }) => f));
  const names = requested === undefined ? WORKLOAD_NAMES : [requested];
  const candidates = names.filter((name) => kinds.isSubsetOf(new Set(WORKLOADS[name].operations)));
  const matches = candidates.filter((name) =>
    clientOps.every((op) => WORKLOADS[name].accepts?.(op) ?? true),
  );
  // If no candidate accepts the operations' values, use the first candidate anyway. Its checker
  // will report the malformed value.
  const found = matches.find((name) => name === directory) ?? matches[0] ?? candidates[0];
  if (found !== undefined) return found;
  const expected = names.map((name) => `${name} (${formatKeywords(WORKLOADS[name].operations)})`);
  throw new HistoryError(
    `its operations (${formatKeywords(kinds)}) do not match ${expected.join(", ")}`,
  );
}

function formatKeywords(names: Iterable<string>): string {
  return [...names].map((name) => `:${name}`).join(", ");
}
