import { expect, test } from "bun:test";
import { ErrorCode, RpcError } from "../../src/node/errors.ts";
import { KV, TimestampOracle } from "../../src/node/kv.ts";
import { Node } from "../../src/node/node.ts";
import { MemoryHost } from "../../src/testing/memory-host.ts";
import { init, line, message } from "../support/messages.ts";

/**
 * Runs `call` on a new node, and then delivers `reply` from `service`. Returns the request that the
 * node sent, and the call's result or error.
 */
async function exchange(
  call: (node: Node) => Promise<unknown>,
  service: string,
  reply: object,
): Promise<readonly [sent: unknown, outcome: unknown]> {
  const host = new MemoryHost("error");
  const node = new Node(host);
  node.receive(init());
  node.receive(line("n1", { type: "hello" }));
  host.take();
  const outcome = call(node).catch((error: unknown) => error);
  const [sent] = host.take();
  node.receive(line(service, { ...reply, in_reply_to: 1 }));
  host.pass(100, node);
  return [sent, await outcome];
}

const MISSING_KEY_REPLY = { type: "error", code: 20, text: "key does not exist" };
const MISSING_KEY_ERROR = new RpcError(ErrorCode.keyDoesNotExist, "key does not exist");

test("KV sends read, write and cas requests", async () => {
  const cas = { type: "cas", key: "a", from: 1, to: 2 };
  const cases = [
    [(store) => store.read(["a", 1]), { type: "read", key: ["a", 1] }, { value: 5 }, 5],
    [(store) => store.read("a"), { type: "read", key: "a" }, MISSING_KEY_REPLY, MISSING_KEY_ERROR],
    [(store) => store.write("a", 5), { type: "write", key: "a", value: 5 }, {}, undefined],
    [
      (store) => store.compareAndSet("a", 1, 2),
      { ...cas, create_if_not_exists: false },
      {},
      undefined,
    ],
    [
      (store) => store.compareAndSet("a", 1, 2, { createIfNotExists: true }),
      { ...cas, create_if_not_exists: true },
      {},
      undefined,
    ],
  ] satisfies [(store: KV) => Promise<unknown>, object, object, unknown][];
  for (const [call, body, reply, outcome] of cases) {
    const result = exchange((node) => call(new KV(node, "seq-kv")), "seq-kv", {
      type: "ok",
      ...reply,
    });
    expect(await result).toEqual([message("seq-kv", { ...body, msg_id: 1 }), outcome]);
  }
});

test("readInteger returns an integer, uses the fallback for a missing key, or throws", async () => {
  const outcomes: unknown[] = [];
  for (const [reply, fallback] of [
    [{ type: "read_ok", value: 7 }],
    [MISSING_KEY_REPLY, 0],
    [MISSING_KEY_REPLY],
    [{ type: "read_ok", value: "7" }, 0],
    [{ type: "error", code: 11, text: "busy" }, 0],
  ] as const) {
    const call = (node: Node): Promise<number> => new KV(node, "seq-kv").readInteger("a", fallback);
    outcomes.push((await exchange(call, "seq-kv", reply))[1]);
  }
  const notInteger = new RpcError(13, 'seq-kv has "7" for "a", which is not an integer');
  expect(outcomes).toEqual([7, 0, MISSING_KEY_ERROR, notInteger, new RpcError(11, "busy")]);
});

test("KV ignores a reply that is not from its service, and times out after timeoutMs", async () => {
  const options = { timeoutMs: 100 };
  const result = exchange((node) => new KV(node, "lin-kv", options).read("a"), "n2", {
    type: "ok",
  });
  const timeout = new RpcError(ErrorCode.timeout, "lin-kv did not reply within 100 ms");
  expect((await result)[1]).toEqual(timeout);
});

test("KV refuses to send until all nodes are known to have joined the network", async () => {
  const node = new Node(new MemoryHost());
  node.receive(init());
  await expect(new KV(node, "lin-kv").read("a")).rejects.toThrow(
    "Cannot send to lin-kv before the cluster is up",
  );
});

test("TimestampOracle returns the next timestamp", async () => {
  const reply = { type: "ts_ok", ts: 12 };
  const result = exchange((node) => new TimestampOracle(node).next(), "lin-tso", reply);
  expect(await result).toEqual([message("lin-tso", { type: "ts", msg_id: 1 }), 12]);
});
