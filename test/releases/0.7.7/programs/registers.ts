/**
 * Totally available transactions over registers (Gossip Glomers challenge 6). Every node holds all
 * registers, executes transactions locally, and replicates their writes asynchronously. Conflicts
 * are resolved by last write wins, using Lamport timestamps.
 *
 * The isolation level is read committed. Only a transaction's last write to each register is
 * replicated, and those writes travel in one message, so no other transaction sees an intermediate
 * state. A transaction's timestamp is greater than that of every write it has observed, so
 * write-write and write-read dependencies cannot form a cycle.
 *
 * Stronger isolation levels do not hold. For example, if clients on two nodes concurrently read and
 * then write the same register, one update is lost.
 */

import { ErrorCode, type Host, Node, RpcError, StdioHost } from "eddy";

const ANTI_ENTROPY_INTERVAL_MS = 1000;

/** One step of a transaction: a read or a write of a register. */
type MicroOp = readonly [f: "r" | "w", key: unknown, value: unknown];

interface Write {
  readonly key: unknown;
  readonly value: unknown;
  /** Lamport timestamp of the transaction. */
  readonly time: number;
  /** The node and incarnation that executed the transaction. Breaks ties between timestamps. */
  readonly by: string;
}

export function makeNode(host: Host): Node {
  const node = new Node(host);
  /** The latest write to each register, indexed by the JSON of its key. */
  const registers = new Map<string, Write>();
  let clock = 0;
  /** A restart resets the clock, so two incarnations of a node can use the same timestamp. */
  const incarnation = node.random();

  function peers(): string[] {
    return node.nodeIds.filter((id) => id !== node.id);
  }

  function merge(write: Write): void {
    clock = Math.max(clock, write.time);
    const id = JSON.stringify(write.key);
    const current = registers.get(id);
    if (current === undefined || isNewer(write, current)) registers.set(id, write);
  }

  node.on("txn", (request) => {
    const time = clock + 1;
    const writes = new Map<string, Write>();
    const txn = parseTxn(request.body["txn"]).map(([f, key, value]): MicroOp => {
      const id = JSON.stringify(key);
      if (f === "w") writes.set(id, { key, value, time, by: `${node.id}-${incarnation}` });
      // A transaction sees its own writes.
      const latest = writes.get(id) ?? registers.get(id);
      return [f, key, latest?.value ?? null];
    });
    for (const write of writes.values()) merge(write);
    if (writes.size > 0) node.send(peers(), { type: "gossip", writes: [...writes.values()] });
    node.reply(request, { type: "txn_ok", txn });
  });

  node.on("gossip", (message) => {
    for (const write of parseWrites(message.body["writes"])) merge(write);
  });

  // Anti-entropy: sending the full state to a random peer makes up for lost messages.
  node.onUp(() => {
    node.every(ANTI_ENTROPY_INTERVAL_MS, () => {
      const candidates = peers();
      const peer = candidates[node.random() % candidates.length];
      if (peer !== undefined && registers.size > 0) {
        node.send(peer, { type: "gossip", writes: [...registers.values()] });
      }
    });
  });

  return node;
}

function isNewer(a: Write, b: Write): boolean {
  return a.time === b.time ? a.by > b.by : a.time > b.time;
}

function parseTxn(txn: unknown): MicroOp[] {
  if (!Array.isArray(txn)) throw malformed("txn must be an array");
  return txn.map((op: unknown): MicroOp => {
    const [f, key, value]: unknown[] = Array.isArray(op) ? op : [];
    if (f === "r" && key !== undefined) return [f, key, null];
    if (f === "w" && value !== undefined) return [f, key, value];
    throw malformed(`expected ["r", key, null] or ["w", key, value], got ${JSON.stringify(op)}`);
  });
}

function parseWrites(writes: unknown): Write[] {
  if (Array.isArray(writes) && writes.every(isWrite)) return writes;
  throw malformed("writes must be an array of {key, value, time, by}");
}

function isWrite(write: unknown): write is Write {
  if (typeof write !== "object" || write === null) return false;
  const { key, value, time, by }: Partial<Record<keyof Write, unknown>> = write;
  return (
    key !== undefined && value !== undefined && typeof time === "number" && typeof by === "string"
  );
}

function malformed(text: string): RpcError {
  return new RpcError(ErrorCode.malformedRequest, text);
}

if (import.meta.main) await new StdioHost().run(makeNode);
