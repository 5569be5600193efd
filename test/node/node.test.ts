import { expect, test } from "bun:test";
import { ErrorCode, RpcError } from "../../src/node/errors.ts";
import { KV } from "../../src/node/kv.ts";
import { type Body } from "../../src/node/message.ts";
import { type Handler, Node, type RpcOptions } from "../../src/node/node.ts";
import { MemoryHost } from "../../src/testing/memory-host.ts";
import { init, INIT_OK, line, message } from "../support/messages.ts";

/**
 * Creates node n1 in a cluster of five. A node refuses to send until it knows that the cluster is
 * up, meaning that every node has joined. Any message other than `init` proves that, so this node
 * is given `init` and then one message from a peer.
 */
function startNode(): { host: MemoryHost; node: Node } {
  const host = new MemoryHost();
  const node = new Node(host);
  node.on("hello", () => {});
  node.receive(init());
  node.receive(line("n2", { type: "hello" }));
  host.take();
  return { host, node };
}

/** Resolves with the promise's value or with its rejection reason. */
async function outcome(promise: Promise<Body>): Promise<unknown> {
  return promise.catch((error: unknown) => error);
}

function errorReply(dest: string, code: number, text: string, in_reply_to: number): unknown {
  return message(dest, { type: "error", code, text, in_reply_to });
}

test("rejects a second handler for any message type, including init", () => {
  const node = new Node(new MemoryHost());
  node.on("echo", () => {});
  expect(() => node.on("echo", () => {})).toThrow("A handler for echo is already registered");
  expect(() => node.on("init", () => {})).toThrow("A handler for init is already registered");
});

test("onInit listeners see the node's name and peers before init_ok is sent", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  const seen: unknown[] = [];
  node.onInit(() => seen.push(node.id, node.nodeIds, host.lines.length));
  expect(() => node.id).toThrow("before init");
  node.receive(init());
  expect(seen).toEqual(["n1", ["n1", "n2", "n3", "n4", "n5"], 0]);
  expect(host.take()).toEqual([INIT_OK]);
  expect([node.isNode("n5"), node.isNode("n6"), node.isNode("c0")]).toEqual([true, false, false]);
});

test("init fails permanently if an onInit listener throws", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  let upCount = 0;
  node.onUp(() => upCount++);
  node.onInit(() => node.on("read", (request) => node.reply(request, { type: "read_ok" })));
  node.onInit(() => {
    throw new Error("the disk is full");
  });
  node.receive(init());
  expect(host.take()).toEqual([errorReply("c0", 13, "the disk is full", 1)]);
  const failed = "this node failed to initialize; restart its process";
  node.receive(init());
  expect(host.take()).toEqual([errorReply("c0", 13, failed, 1)]);
  node.receive(line("c1", { type: "read", msg_id: 2 }));
  node.receive(line("n2", { type: "read", msg_id: 3 }));
  expect(host.take()).toEqual([errorReply("c1", 11, failed, 2)]);
  expect([node.isUp, upCount]).toEqual([false, 0]);
});

test("sends a message to one node or to several", () => {
  const { host, node } = startNode();
  node.send("n2", { type: "a", x: 1 });
  node.send(["n3", "n4"], '{"type":"b"}');
  expect(host.take()).toEqual([
    message("n2", { type: "a", x: 1 }),
    message("n3", { type: "b" }),
    message("n4", { type: "b" }),
  ]);
});

test("refuses to send to an unknown node", () => {
  const { host, node } = startNode();
  for (const name of ["n6", "c0", "", "__proto__"]) {
    expect(() => node.send(name, { type: "a" })).toThrow("not a node in this cluster");
  }
  expect(host.take()).toEqual([]);
});

test("refuses to send until a message proves that the cluster is up", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  let upCount = 0;
  node.onUp(() => upCount++);
  node.on("read", () => node.send("n2", { type: "a" }));
  node.receive(init());
  expect(() => node.send("n2", { type: "a" })).toThrow("before the cluster is up");
  node.receive(init());
  expect([node.isUp, upCount, host.take()]).toEqual([false, 0, [INIT_OK, INIT_OK]]);
  node.receive(line("c1", { type: "read" }));
  node.receive(line("c1", { type: "read" }));
  expect([node.isUp, upCount]).toEqual([true, 1]);
  expect(host.take()).toEqual([message("n2", { type: "a" }), message("n2", { type: "a" })]);
});

test("replies with in_reply_to, and only to requests that have a msg_id", () => {
  const { host, node } = startNode();
  node.on("add", (request) => node.reply(request, { type: "add_ok", sum: 3 }));
  node.receive(line("c7", { type: "add", msg_id: 42 }));
  node.receive(line("c7", { type: "add" }));
  node.receive(line("c7", { type: "add", msg_id: null }));
  expect(host.take()).toEqual([message("c7", { type: "add_ok", sum: 3, in_reply_to: 42 })]);
});

test("a second reply to the same request throws and is not sent", () => {
  const { host, node } = startNode();
  node.on("add", (request) => {
    node.reply(request, { type: "add_ok" });
    node.reply(request, { type: "add_ok" });
  });
  node.receive(line("c7", { type: "add", msg_id: 42 }));
  expect(host.take()).toEqual([message("c7", { type: "add_ok", in_reply_to: 42 })]);
  expect(host.logged[0]).toContain("Cannot reply twice");
});

test("if a handler throws, replies with the RpcError's code, or with 13 for any other error", async () => {
  const { host, node } = startNode();
  node.on("a", () => {
    throw new RpcError(ErrorCode.preconditionFailed, "no such thing");
  });
  node.on("b", () => {
    throw new TypeError("oops");
  });
  node.on("c", async () => {
    await Promise.resolve();
    throw new Error("later");
  });
  node.on("d", () => Promise.reject(new RpcError(1234, "custom")));
  for (const [index, type] of ["a", "b", "c", "d"].entries()) {
    node.receive(line("c1", { type, msg_id: index }));
    node.receive(line("n2", { type }));
  }
  await Bun.sleep(0);
  const errors = [
    { type: "error", code: 22, text: "no such thing", in_reply_to: 0 },
    { type: "error", code: 13, text: "oops", in_reply_to: 1 },
    { type: "error", code: 13, text: "later", in_reply_to: 2 },
    { type: "error", code: 1234, text: "custom", in_reply_to: 3 },
  ];
  const written = new Set(host.lines);
  expect(written).toEqual(new Set(errors.map((body) => JSON.stringify(message("c1", body)))));
  // Only the unexpected exceptions appear in the log. An RpcError with a code of 20 or more is a
  // routine outcome, so it is logged only at debug level.
  expect(host.logged.map((text) => text.split(" ", 1)[0])).toEqual(Array(4).fill("error"));
});

test("each RPC gets a unique msg_id and resolves with the body of its reply", async () => {
  const { host, node } = startNode();
  const replies = [node.rpc("n2", { type: "ping" }), node.rpc("n2", { type: "ping" })];
  expect(host.take()).toEqual([1, 2].map((msg_id) => message("n2", { type: "ping", msg_id })));
  const bodies = [5, 6].map((x, index) => ({ type: "ping_ok", in_reply_to: index + 1, x }));
  for (const body of bodies.toReversed()) node.receive(line("n2", body));
  expect(await Promise.all(replies)).toEqual(bodies);
});

test("an RPC rejects with the code and text of an error reply", async () => {
  const { node } = startNode();
  const reply = outcome(node.rpc("n2", { type: "ping" }));
  node.receive(line("n2", { type: "error", in_reply_to: 1, code: 30, text: "conflict" }));
  expect(await reply).toEqual(new RpcError(30, "conflict"));
});

test("an RPC times out with error 0 and ignores a late reply", async () => {
  const { host, node } = startNode();
  const reply = outcome(node.rpc("n2", { type: "ping" }, { timeoutMs: 100 }));
  host.pass(99, node);
  expect(host.wakeMs).toBe(100);
  host.pass(1, node);
  expect(await reply).toEqual(new RpcError(0, "n2 did not reply within 100 ms"));
  node.receive(line("n2", { type: "ping_ok", in_reply_to: 1 }));
  expect([host.take().length, host.logged, host.wakeMs]).toEqual([1, [], Infinity]);
});

test("an RPC accepts the first reply from its destination, and ignores replies from other nodes", async () => {
  const { node } = startNode();
  const reply = node.rpc("n2", { type: "ping" });
  node.receive(line("n3", { type: "forged", in_reply_to: 1 }));
  node.receive(line("n2", { type: "first", in_reply_to: 1 }));
  node.receive(line("n2", { type: "second", in_reply_to: 1 }));
  expect(await reply).toEqual({ type: "first", in_reply_to: 1 });
});

test("an RPC with resendMs retries until it gets a reply", async () => {
  const { host, node } = startNode();
  const reply = node.rpc("n2", { type: "ping" }, { resendMs: 10, timeoutMs: Infinity });
  host.pass(25, node);
  const sent = message("n2", { type: "ping", msg_id: 1 });
  expect(host.take()).toEqual([sent, sent, sent]);
  node.receive(line("n2", { type: "ping_ok", in_reply_to: 1 }));
  await reply;
  host.pass(100, node);
  expect([host.take(), host.wakeMs]).toEqual([[], Infinity]);
});

test("an RPC to an unknown node rejects and sends nothing", async () => {
  const { host, node } = startNode();
  expect(await outcome(node.rpc("n6", { type: "ping" }))).toEqual(
    new Error("Cannot send to n6: not a node in this cluster"),
  );
  expect(host.take()).toEqual([]);
});

test("ignores unsolicited replies", () => {
  const { host, node } = startNode();
  node.receive(line("n2", { type: "broadcast_ok", in_reply_to: 99 }));
  node.receive(line("c2", { type: "no_such_type", in_reply_to: 7, msg_id: 8 }));
  expect([host.take(), host.logged]).toEqual([[], []]);
});

test("after() fires once, every() repeats, and a cancelled timer never fires", () => {
  const { host, node } = startNode();
  const fired: string[] = [];
  node.after(10, () => fired.push(`after ${host.nowMs}`));
  const every = node.every(4, () => fired.push(`every ${host.nowMs}`));
  node.after(1, () => fired.push("never")).cancel();
  host.pass(12, node);
  every.cancel();
  host.pass(12, node);
  expect(fired).toEqual(["every 4", "every 8", "after 10", "every 12"]);
  expect(() => node.every(0, () => {})).toThrow("Cannot repeat every 0 ms");
});

test("logs an exception from a timer callback", () => {
  const { host, node } = startNode();
  node.after(1, () => {
    throw new Error("tick");
  });
  host.pass(5, node);
  expect(host.logged[0]).toStartWith("error Timer callback failed: Error: tick");
});

test("logs every message at debug level, and logs initialisation at info level", () => {
  const host = new MemoryHost("debug");
  const node = new Node(host);
  node.receive(init(["n1"]));
  expect(host.logged).toEqual([
    `debug received ${init(["n1"])}`,
    "info node n1 initialized, cluster size 1",
    `debug sent ${JSON.stringify(INIT_OK)}`,
  ]);
});

test("escapes special characters in node names", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  const names = ['n"1', "ñ\\2", "\ud800"];
  node.receive(init(names, names[0]));
  node.on("go", (request) => {
    node.send(names.slice(1), { type: "x" });
    node.reply(request, { type: "go_ok" });
  });
  host.take();
  node.receive(line('c"', { type: "go", msg_id: 5 }, names[0]));
  expect(host.take()).toEqual([
    message("ñ\\2", { type: "x" }, names[0]),
    message("\ud800", { type: "x" }, names[0]),
    message('c"', { type: "go_ok", in_reply_to: 5 }, names[0]),
  ]);
});

test("an RPC stops retrying when it times out", async () => {
  const { host, node } = startNode();
  const reply = outcome(node.rpc("n2", { type: "ping" }, { resendMs: 10, timeoutMs: 25 }));
  host.pass(1000, node);
  expect(await reply).toEqual(new RpcError(0, "n2 did not reply within 25 ms"));
  expect([host.take().length, host.wakeMs]).toEqual([3, Infinity]);
});

test("an RPC times out after five seconds by default", async () => {
  const { host, node } = startNode();
  const reply = outcome(node.rpc("n2", { type: "ping" }));
  host.pass(4999, node);
  expect(host.wakeMs).toBe(5000);
  host.pass(1, node);
  expect(await reply).toEqual(new RpcError(0, "n2 did not reply within 5000 ms"));
});

test("an RPC rejects with error 13 (crash) if the error reply has a non-numeric code", async () => {
  const { node } = startNode();
  const reply = outcome(node.rpc("n2", { type: "ping" }));
  node.receive(line("n2", { type: "error", in_reply_to: 1, code: "11" }));
  expect(await reply).toEqual(new RpcError(ErrorCode.crash, ""));
});

test("every error means that the request definitely failed, except timeouts, crashes and unknown codes", () => {
  const codes = [...new Set<number>(Object.values(ErrorCode)), 99, -1];
  const definite = codes.filter((code) => new RpcError(code, "").definite);
  expect(definite).toEqual([1, 10, 11, 12, 14, 20, 21, 22, 30]);
});

test("if an onUp listener throws, still dispatches the message that triggered the listener", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  node.onUp(() => {
    throw new Error("not ready");
  });
  node.on("read", (request) => node.reply(request, { type: "read_ok" }));
  node.receive(init());
  host.take();
  node.receive(line("c1", { type: "read", msg_id: 2 }));
  expect(host.take()).toEqual([message("c1", { type: "read_ok", in_reply_to: 2 })]);
  expect(host.logged[0]).toStartWith("error onUp listener failed: Error: not ready");
});

test("truncates long lines in the log", () => {
  const host = new MemoryHost();
  new Node(host).receive("x".repeat(100_000));
  expect(host.logged[0]?.length).toBeLessThan(600);
});

test("replies with error 13 if a reply cannot be serialised", () => {
  const { host, node } = startNode();
  node.on("big", (request) => node.reply(request, { type: "big_ok", n: 1n }));
  node.receive(line("c1", { type: "big", msg_id: 2 }));
  expect(JSON.stringify(host.take())).toContain('"code":13');
});

test("survives any value that a handler throws", () => {
  const { host, node } = startNode();
  const thrown: unknown[] = [undefined, null, Symbol("x"), Object.create(null), { toString: 5 }];
  node.on("throw", () => {
    throw thrown.pop();
  });
  for (let id = 1; id <= 5; id++) node.receive(line("c1", { type: "throw", msg_id: id }));
  expect(host.take().length).toBe(5);
});

// A client may have timed out while the process was stalled, and must not get a late reply.
test("handles messages that queued up during a stall, but withholds replies to clients, except init_ok", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  const handled: string[] = [];
  node.on("hello", (request) => {
    handled.push(request.src);
    node.reply(request, { type: "hello_ok" });
  });
  host.isBacklog = true;
  node.receive(init());
  for (const src of ["c1", "n2"]) node.receive(line(src, { type: "hello", msg_id: 2 }));
  node.receive(line("c1", { type: "unknown", msg_id: 3 }));
  node.receive('{"src":"c1","dest":"n1","body":{"msg_id":4}}');
  host.isBacklog = false;
  node.receive(line("c1", { type: "hello", msg_id: 5 }));
  expect(handled).toEqual(["c1", "n2", "c1"]);
  expect(host.take()).toEqual([
    INIT_OK,
    message("n2", { type: "hello_ok", in_reply_to: 2 }),
    message("c1", { type: "hello_ok", in_reply_to: 5 }),
  ]);
  const withheld = host.logged.filter((text) => text.startsWith("warn Withheld the reply"));
  expect(withheld.map((text) => /"msg_id":(\d+)/.exec(text)?.[1])).toEqual(["2", "3", "4"]);
});

test("a node that calls wasUp() after a restart is allowed to send right after init_ok", () => {
  const host = new MemoryHost();
  const node = new Node(host);
  node.onInit(() => node.wasUp());
  node.onUp(() => node.send("n2", { type: "hello" }));
  node.receive(init());
  expect(host.take()).toEqual([INIT_OK, message("n2", { type: "hello" })]);
});

test("rejects an invalid delay or resend interval before doing anything", async () => {
  const { host, node } = startNode();
  expect(() => node.after(NaN, () => {})).toThrow("Cannot wait for NaN ms");
  expect(await outcome(node.rpc("n2", { type: "ping" }, { resendMs: 0 }))).toEqual(
    new Error("Cannot resend every 0 ms"),
  );
  expect([host.take(), host.wakeMs]).toEqual([[], Infinity]);
});

/** Sends a request to this handler, and lets 20 s pass. */
function handleSlowly(src: string, makeHandler: (node: Node, host: MemoryHost) => Handler) {
  const { host, node } = startNode();
  node.on("work", makeHandler(node, host));
  node.receive(line(src, { type: "work", msg_id: 7 }));
  host.pass(20_000, node);
  const replies = host.lines.filter((text) => text.includes('"in_reply_to":7'));
  return { types: replies.map((text) => JSON.parse(text).body.type), logged: host.logged };
}

async function ping(node: Node, options: RpcOptions = {}): Promise<void> {
  await node.rpc("n3", { type: "ping" }, options);
}

test.each<[string, (node: Node, host: MemoryHost) => Handler]>([
  ["an RPC", (node) => async () => await ping(node)],
  ["a promise from a plain function", (node) => () => ping(node)],
  ["a key-value request", (node) => async () => await new KV(node, "lin-kv").write("a", 1)],
  [
    "two short RPCs",
    (node) => async () => {
      await ping(node, { timeoutMs: 2500 }).catch(() => ping(node, { timeoutMs: 2500 }));
    },
  ],
  [
    "work before its first await",
    (node, host) => async () => {
      host.nowMs += 4000;
      await ping(node, { timeoutMs: 1000 });
    },
  ],
])("only a peer gets the error of a handler that spent 5 s on %s", (_, makeHandler) => {
  const { types, logged } = handleSlowly("c1", makeHandler);
  expect(types).toEqual([]);
  expect(logged.at(-1)).toMatch(/^warn Withheld .* its handler failed after 5000 ms/u);
  expect(handleSlowly("n2", makeHandler).types).toEqual(["error"]);
});

test.each([
  [4800, ["error"]],
  [4949, ["error"]],
  [4950, []],
])("the client of a handler that fails after %d ms gets %j", (timeoutMs, types) => {
  expect(handleSlowly("c1", (node) => () => ping(node, { timeoutMs })).types).toEqual(types);
});

test.each([
  [4900, 49, ["error"]],
  [4900, 50, []],
  [4000, 150, ["error"]],
])("if a failure after %d ms takes %d ms to log, the client gets %j", (timeoutMs, logMs, types) => {
  const handled = handleSlowly("c1", (node, host) => {
    host.log = () => void (host.nowMs += logMs);
    return () => ping(node, { timeoutMs });
  });
  expect(handled.types).toEqual(types);
});

test("a client gets a synchronous handler's error, however long the node has run", () => {
  const { types } = handleSlowly("c1", (_, host) => {
    host.nowMs += 60_000;
    return () => {
      throw new Error("failed");
    };
  });
  expect(types).toEqual(["error"]);
});

test("a client still gets a handler's own late reply", () => {
  const own = handleSlowly("c1", (node) => async (request) => {
    await ping(node).catch(() => node.reply(request, { type: "error", code: 11 }));
  });
  expect(own.types).toEqual(["error"]);
});

test.each([
  [{ type: "cas", key: 1 }, ErrorCode.preconditionFailed, 1],
  [{ type: "cas", key: 1 }, ErrorCode.timeout, 0],
  [{ type: "read" }, ErrorCode.keyDoesNotExist, 0],
  [{ type: "send", key: "a" }, ErrorCode.preconditionFailed, 0],
])("a late error is sent only if it is a lin-kv result: %j, %d", (body, code, replyCount) => {
  const { host, node } = startNode();
  node.on(body.type, async () => {
    host.nowMs += 6000;
    throw new RpcError(code, "");
  });
  node.receive(line("c1", { ...body, msg_id: 7 }));
  host.pass(0, node);
  expect(host.take()).toHaveLength(replyCount);
});
