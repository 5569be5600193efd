import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory } from "../../support/directory.ts";
import { isRecord } from "../../support/json.ts";
import { init, INIT_OK, line, message, topology, TOPOLOGY_OK } from "../../support/messages.ts";
import { Process } from "../../support/process.ts";
import { until } from "../../support/waiting.ts";

const directory = emptyDirectory();

interface Started {
  readonly node: Process;
  /** The messages that the node has written so far, parsed. */
  readonly written: unknown[];
}

function fixturePath(script: string): string {
  return join(import.meta.dir, "fixtures", script);
}

/** Runs a fixture in a child process. */
function start(script: string, ...args: readonly string[]): Started {
  const written: unknown[] = [];
  const onLine = (text: string): number => written.push(JSON.parse(text));
  const node = new Process([fixturePath(script), ...args], onLine, process.execPath);
  return { node, written };
}

test("writes a broadcast's reply and its whole fan-out in a single system call", async () => {
  const { node, written } = start("count-writes.ts");
  node.write(init());
  await until(() => written.length === 1);
  node.write(topology(["n2", "n3", "n4", "n5"]));
  await until(() => written.length === 2);
  node.write(line("c1", { type: "broadcast", message: 5, msg_id: 2 }));
  await until(() => written.length === 7);
  await node.close();
  expect(written.slice(0, 2)).toEqual([INIT_OK, TOPOLOGY_OK]);
  const linesPerWrite = (await node.stderr).trim().split("\n").map(Number);
  expect(linesPerWrite).toEqual([1, 1, 5]);
});

test("fires successive timers while stdin is idle", async () => {
  const { node, written } = start("async-node.ts");
  node.write(init(["n1"]), line("c1", { type: "timers", msg_id: 2 }));
  await until(() => written.length === 2);
  expect(await node.close()).toBe(0);
  expect(written[1]).toEqual(message("c1", { type: "timers_ok", in_reply_to: 2 }));
});

test("flushes an async handler's reply without waiting for more input", async () => {
  const { node, written } = start("async-node.ts");
  node.write(
    init(["n1"]),
    line("c1", { type: "later", msg_id: 2 }),
    line("c1", { type: "soon", msg_id: 3 }),
  );
  await until(() => written.length === 3);
  expect([await node.close(), await node.stderr]).toEqual([0, ""]);
  expect(written).toEqual([
    INIT_OK,
    message("c1", { type: "soon_ok", in_reply_to: 3 }),
    message("c1", { type: "later_ok", in_reply_to: 2 }),
  ]);
});

test("logs unhandled rejections and uncaught exceptions, and keeps running", async () => {
  const { node, written } = start("async-node.ts");
  node.write(
    init(["n1"]),
    line("c1", { type: "reject", msg_id: 2 }),
    line("c1", { type: "throw", msg_id: 3 }),
    line("c1", { type: "later", msg_id: 4 }),
  );
  await until(() => written.length === 2);
  expect(await node.close()).toBe(0);
  expect(written).toEqual([INIT_OK, message("c1", { type: "later_ok", in_reply_to: 4 })]);
  const stderr = await node.stderr;
  expect(stderr).toContain("unhandled rejection");
  expect(stderr).toContain("uncaught exception");
});

test("logs an exception thrown by the program's receive method, and continues with the next line", async () => {
  const { node, written } = start("async-node.ts");
  node.write(line("c1", { type: "break", msg_id: 1 }), init(["n1"]));
  await until(() => written.length === 1);
  expect([await node.close(), written]).toEqual([0, [INIT_OK]]);
  expect(await node.stderr).toContain("receive failed");
});

test("lets an async handler reply to an unterminated last line", async () => {
  const child = Bun.spawn([process.execPath, fixturePath("async-node.ts")], {
    stdin: Buffer.from(`${init(["n1"])}\n${line("c1", { type: "soon", msg_id: 2 })}`),
    stdout: "pipe",
  });
  const lines = (await new Response(child.stdout).text()).trim().split("\n");
  expect(lines.map((text): unknown => JSON.parse(text))).toEqual([
    INIT_OK,
    message("c1", { type: "soon_ok", in_reply_to: 2 }),
  ]);
});

/** The `msg_id` of every request from client c1 that got a reply. */
function repliedIds(written: readonly unknown[]): readonly unknown[] {
  const replies = written.filter(isRecord).filter(({ dest }) => dest === "c1");
  return replies.map(({ body }) => isRecord(body) && body["in_reply_to"]);
}

/**
 * Repeats a request until the node replies. After its process has stalled, a node withholds replies
 * to clients, because the clients may have timed out. The node usually withholds replies only
 * briefly, but can do so for seconds on a busy machine.
 */
async function requestUntilReply(
  node: Process,
  type: string,
  written: readonly unknown[],
): Promise<void> {
  for (let id = 10; repliedIds(written).length === 0; id++) {
    node.write(line("c1", { type, msg_id: id }));
    await Bun.sleep(100);
  }
}

/** Windows has no SIGSTOP. */
const posixTest = test.skipIf(process.platform === "win32");

posixTest("withholds replies to requests that queued up during a long pause", async () => {
  const { node, written } = start("async-node.ts", `${directory}/jump`);
  node.write(init(["n1"]));
  await until(() => written.length === 1);
  node.signal("SIGSTOP");
  node.write(line("c1", { type: "soon", msg_id: 2 }));
  // Creating this file makes the node's clock jump forward, so the pause seems long.
  writeFileSync(`${directory}/jump`, "");
  node.signal("SIGCONT");
  await requestUntilReply(node, "soon", written);
  await node.close();
  expect(written[0]).toEqual(INIT_OK);
  expect(repliedIds(written)).not.toContain(2);
  expect(await node.stderr).toMatch(/warn Withheld the reply to .*"msg_id":2\}/);
});

test.each(["commit", "append"])(
  "exits with code 3, without acknowledging the record, if %s fails on a full disk",
  async (method) => {
    const { node, written } = start("full-disk.ts", method);
    node.write(init(["n1"]));
    for (let msgId = 2; msgId <= 4; msgId++) {
      await until(() => written.length === msgId - 1);
      node.write(line("c1", { type: "store", msg_id: msgId }));
    }
    expect(await node.ended).toBe(3);
    expect(written).toEqual([
      INIT_OK,
      message("c1", { type: "store_ok", in_reply_to: 2 }),
      message("c1", { type: "store_ok", in_reply_to: 3 }),
    ]);
    expect(await node.stderr).toEndWith(
      "error Cannot store values: ENOSPC: no space left on device, write\n",
    );
  },
);

test("after a very slow disk commit, withholds replies to clients but not messages to peers", async () => {
  const { node, written } = start("slow-disk.ts", `${directory}/jump`);
  node.write(init(["n1", "n2"]));
  await until(() => written.length === 1);
  node.write(
    line("c1", { type: "store", msg_id: 2 }),
    line("c1", { type: "read", msg_id: 3 }),
    line("n2", { type: "store", msg_id: 4 }),
  );
  await until(() => written.length >= 4);
  // When the node reads the next request, it notices that the commit stalled the process, and
  // starts withholding replies to clients. The request is from a peer, so it still gets a reply.
  node.write(line("n2", { type: "store", msg_id: 5 }));
  await until(() => written.length >= 6);
  const before = written.splice(0);
  await requestUntilReply(node, "store", written);
  await node.close();
  const stored = message("n2", { type: "stored" });
  expect(before).toEqual([
    INIT_OK,
    stored,
    message("n2", { type: "store_ok", in_reply_to: 4 }),
    stored,
    message("n2", { type: "store_ok", in_reply_to: 5 }),
    stored,
  ]);
  const stderr = await node.stderr;
  expect(stderr).toMatch(/warn Withheld the reply .*"store_ok","in_reply_to":2\}/);
  expect(stderr).toMatch(/warn Withheld the reply .*"read_ok"/);
});
