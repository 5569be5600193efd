/**
 * Kafka-style append-only logs (Gossip Glomers challenge 5). Each log is one array in Maelstrom's
 * `lin-kv` service, and a message's offset is its index in that array. Nodes append with
 * compare-and-set and retry on conflict. Partitions between nodes have no effect, because nodes
 * never message each other, and a partition never cuts a node off from the service.
 */

import { ErrorCode, type Host, KV, Node, RpcError, StdioHost } from "eddy";

export function makeNode(host: Host): Node {
  const node = new Node(host);
  const store = new KV(node, "lin-kv");
  /**
   * The last value seen for each key. Logs only grow, so a cached log is always a prefix of the
   * stored log.
   */
  const cache = new Map<string, unknown>();

  /** Reads a key from the service. Returns undefined if the key does not exist. */
  async function read(key: string): Promise<unknown> {
    try {
      const value = await store.read(key);
      cache.set(key, value);
      return value;
    } catch (error) {
      if (hasCode(error, ErrorCode.keyDoesNotExist)) return undefined;
      throw error;
    }
  }

  /**
   * Atomically updates a key and returns its new value. If the compare-and-set times out, this
   * function throws, and the update may or may not have been applied.
   */
  async function update<T>(key: string, compute: (current: unknown) => T): Promise<T> {
    // This loop has no deadline. Under contention, as at --latency 100 --concurrency 4n, the reply
    // can come after the client has left, and Maelstrom then ignores this node.
    for (;;) {
      const from = cache.get(key) ?? (await read(key));
      const to = compute(from);
      if (to === from) return to;
      try {
        await store.compareAndSet(key, from, to, { createIfNotExists: true });
        cache.set(key, to);
        return to;
      } catch (error) {
        if (!hasCode(error, ErrorCode.preconditionFailed)) throw error;
        cache.delete(key);
      }
    }
  }

  node.on("send", async (request) => {
    const { key, msg } = request.body;
    if (typeof key !== "string") throw malformed("key must be a string");
    if (msg === undefined) throw malformed("msg is required");
    const log = await update(`log ${key}`, (current) => [...toLog(current), msg]);
    node.reply(request, { type: "send_ok", offset: log.length - 1 });
  });

  node.on("poll", async (request) => {
    const polls = parseOffsets(request.body["offsets"]).map(async ([key, offset]) => {
      const cached = toLog(cache.get(`log ${key}`));
      const log = offset < cached.length ? cached : toLog(await read(`log ${key}`));
      return [key, log.slice(offset).map((msg, index) => [offset + index, msg])] as const;
    });
    const nonEmpty = (await Promise.all(polls)).filter(([, msgs]) => msgs.length > 0);
    node.reply(request, { type: "poll_ok", msgs: Object.fromEntries(nonEmpty) });
  });

  node.on("commit_offsets", async (request) => {
    const commits = parseOffsets(request.body["offsets"]).map(([key, offset]) =>
      update(`committed ${key}`, (current) => Math.max(Number(current ?? 0), offset)),
    );
    await Promise.all(commits);
    node.reply(request, { type: "commit_offsets_ok" });
  });

  node.on("list_committed_offsets", async (request) => {
    const keys = parseKeys(request.body["keys"]);
    const reads = keys.map(async (key) => [key, await read(`committed ${key}`)] as const);
    const found = (await Promise.all(reads)).filter(([, offset]) => offset !== undefined);
    node.reply(request, { type: "list_committed_offsets_ok", offsets: Object.fromEntries(found) });
  });

  return node;
}

/** Interprets a stored value as a log. A key that does not exist yet counts as an empty log. */
function toLog(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function parseOffsets(offsets: unknown): [key: string, offset: number][] {
  if (typeof offsets !== "object" || offsets === null || Array.isArray(offsets)) {
    throw malformed("offsets must be an object");
  }
  const entries = Object.entries(offsets);
  if (entries.every(([, offset]) => Number.isInteger(offset) && offset >= 0)) return entries;
  throw malformed("offsets must be non-negative integers");
}

function parseKeys(keys: unknown): string[] {
  if (Array.isArray(keys) && keys.every((key) => typeof key === "string")) return keys;
  throw malformed("keys must be an array of strings");
}

function hasCode(error: unknown, code: number): boolean {
  return error instanceof RpcError && error.code === code;
}

function malformed(text: string): RpcError {
  return new RpcError(ErrorCode.malformedRequest, text);
}

if (import.meta.main) await new StdioHost().run(makeNode);
