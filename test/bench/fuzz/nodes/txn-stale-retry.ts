/**
 * Strictly serializable list-append transactions. The whole database is one value in lin-kv, and
 * each transaction commits by replacing that value with a cas.
 *
 * Bug: a transaction stores the results of its reads in the request itself, and a retry after a
 * conflict keeps those results. The transaction then commits on one snapshot, but returns reads
 * from an older one.
 */

import { handle, hasBug, KeyValueStore, serve, TXN_CONFLICT } from "./runtime.ts";

const MAX_ATTEMPTS = 5;

type MicroOperation = ["r", number, number[] | null] | ["append", number, number];
type Database = Record<number, number[]>;

const store = new KeyValueStore("lin-kv");

/** Fills in the transaction's reads and returns the new database. */
function execute(txn: MicroOperation[], before: Database): Database {
  const after = { ...before };
  for (const operation of txn) {
    const list = after[operation[1]] ?? [];
    if (operation[0] === "append") after[operation[1]] = [...list, operation[2]];
    else operation[2] ??= list;
  }
  return after;
}

handle<{ txn: MicroOperation[] }>("txn", async (request) => {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const txn = hasBug ? request.txn : structuredClone(request.txn);
    const before = (await store.read<Database>("root")) ?? {};
    if (await store.cas("root", before, execute(txn, before))) return { type: "txn_ok", txn };
  }
  return { type: "error", code: TXN_CONFLICT, text: "too many conflicts" };
});

await serve();
