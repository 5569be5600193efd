/**
 * Strict serializable transactions over lists (Maelstrom's txn-list-append), using optimistic
 * concurrency control. The whole database is one value in the `lin-kv` service. A node reads it,
 * applies the transaction locally, and commits with compare-and-set. If another transaction
 * committed in between, the node starts over.
 */

import { ErrorCode, type Host, KV, Node, RpcError, StdioHost } from "eddy";

const DATABASE_KEY = "database";

/** The database maps the JSON text of each key to that key's list. */
type Database = Record<string, readonly unknown[]>;

/** One step of a transaction: a read of a list, or an append to it. */
type MicroOp = readonly [f: "r" | "append", key: unknown, value: unknown];

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const store = new KV(node, "lin-kv");

  async function readDatabase(): Promise<Database> {
    try {
      const database = await store.read(DATABASE_KEY);
      if (!isDatabase(database)) throw new Error("lin-kv holds an invalid database");
      return database;
    } catch (error) {
      if (hasCode(error, ErrorCode.keyDoesNotExist)) return {};
      throw error;
    }
  }

  async function transact(txn: readonly MicroOp[]): Promise<MicroOp[]> {
    for (;;) {
      const before = await readDatabase();
      const after = { ...before };
      const results = txn.map((op) => apply(after, op));
      try {
        await store.compareAndSet(DATABASE_KEY, before, after, { createIfNotExists: true });
        return results;
      } catch (error) {
        if (!hasCode(error, ErrorCode.preconditionFailed)) throw error;
      }
    }
  }

  node.on("txn", async (request) => {
    const txn = await transact(parseTxn(request.body["txn"]));
    node.reply(request, { type: "txn_ok", txn });
  });

  return node;
}

/**
 * Applies a micro-operation to `database`. Returns the micro-operation, with the result filled in
 * if it is a read.
 */
function apply(database: Database, [f, key, value]: MicroOp): MicroOp {
  const id = JSON.stringify(key);
  if (f === "r") return [f, key, database[id] ?? null];
  database[id] = [...(database[id] ?? []), value];
  return [f, key, value];
}

function parseTxn(txn: unknown): MicroOp[] {
  if (!Array.isArray(txn)) throw malformed("txn must be an array");
  return txn.map((op: unknown): MicroOp => {
    const [f, key, value]: unknown[] = Array.isArray(op) ? op : [];
    if (f === "r" && key !== undefined) return [f, key, null];
    if (f === "append" && value !== undefined) return [f, key, value];
    throw malformed(
      `expected ["r", key, null] or ["append", key, value], got ${JSON.stringify(op)}`,
    );
  });
}

function isDatabase(value: unknown): value is Database {
  return typeof value === "object" && value !== null && Object.values(value).every(Array.isArray);
}

function hasCode(error: unknown, code: number): boolean {
  return error instanceof RpcError && error.code === code;
}

function malformed(text: string): RpcError {
  return new RpcError(ErrorCode.malformedRequest, text);
}

if (import.meta.main) await new StdioHost().run(makeNode);
