/** End-to-end tests of `--data-dir`: acknowledged values must survive any crash. */

import { describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { Random } from "../../src/harness/run/random.ts";
import { executable } from "../support/executable.ts";
import { emptyDirectory } from "../support/directory.ts";
import { isRecord } from "../support/json.ts";
import { init, INIT_OK, line } from "../support/messages.ts";
import { parseMessages, runEddy, type ProcessResult, Process } from "../support/process.ts";
import { until } from "../support/waiting.ts";
import { broadcast, broadcastOk, read, readOk } from "./cases.ts";
import { validHeadline } from "../support/expected-text.ts";

const INIT_SINGLE_NODE = init(["n1"]);

const tempDir = emptyDirectory();
const dataDir = `${tempDir}/data`;
const file = `${dataDir}/n1.sqlite`;

/** Starts a node on the data directory, feeds it `lines` and waits for it to exit. */
function runNode(lines: readonly string[], runId = "7"): Promise<ProcessResult> {
  return runEddy([INIT_SINGLE_NODE, ...lines].join("\n"), [
    "--data-dir",
    dataDir,
    "--run-id",
    runId,
  ]);
}

test("a restarted node still has the values it acknowledged", async () => {
  const first = await runNode([broadcast(1, 1), broadcast("two €", 2)]);
  expect(parseMessages(first)).toEqual([INIT_OK, broadcastOk(1), broadcastOk(2)]);
  const second = await runNode([broadcast(3, 3), read(4)]);
  expect(parseMessages(second)).toEqual([INIT_OK, broadcastOk(3), readOk([1, "two €", 3], 4)]);
  expect([first, second].map(({ stderr, exitCode }) => [stderr, exitCode])).toEqual([
    ["", 0],
    ["", 0],
  ]);
});

test("commits values at exit even if no output depends on them", async () => {
  const args = ["--strategy", "local", "--data-dir", dataDir, "--run-id", "7"];
  // The broadcast has no msg_id, so it gets no reply that would trigger a commit. Its line also has
  // no line feed, so the node handles it only at the end of the input. By then, the commit that
  // precedes init_ok is over. Only the commit at exit can store the value.
  const first = await runEddy(`${INIT_SINGLE_NODE}\n${broadcast(1)}`, args);
  expect(parseMessages(first)).toEqual([INIT_OK]);
  expect(parseMessages(await runNode([read(2)]))).toEqual([INIT_OK, readOk([1], 2)]);
});

test("writes no files without --data-dir", async () => {
  mkdirSync(dataDir);
  await runEddy([INIT_SINGLE_NODE, broadcast(1, 1)].join("\n"), [], { cwd: dataDir });
  expect(readdirSync(dataDir)).toEqual([]);
});

test("exits with code 3 on a full disk, without losing an acknowledged value", async () => {
  const broadcasts = Array.from({ length: 20_000 }, (_, index) => broadcast(index, index + 2));
  const input = `${tempDir}/input`;
  writeFileSync(input, [INIT_SINGLE_NODE, ...broadcasts].join("\n"));
  const command = `trap "" XFSZ; ulimit -f 100; exec "$0" --data-dir ${dataDir} --run-id 7 <${input}`;
  const child = Bun.spawn(["sh", "-c", command, executable()], { stdout: "pipe", stderr: "pipe" });
  const stdout = await new Response(child.stdout).text();
  const stderr = await new Response(child.stderr).text();
  expect(await child.exited).toBe(3);
  expect(stderr).toContain(`error Cannot store values: ${file} cannot be opened or written: disk`);
  const acknowledged = stdout.match(/"broadcast_ok"/gu)?.length ?? 0;
  expect(acknowledged).toBeWithin(1, 20_000);
  const stored = Array.from({ length: acknowledged }, (_, index) => index);
  expect(parseMessages(await runNode([read(2)]))).toEqual([INIT_OK, readOk(stored, 2)]);
});

/**
 * Runs `prepare`, then expects a node to log `message`, exit and leave its data file unchanged.
 * "FILE" in the message stands for the file's path.
 */
async function expectInitFailure(prepare: () => void, message: string): Promise<void> {
  prepare();
  const before = readFileSync(file);
  const { stdout, stderr, exitCode } = await runNode([read(2)]);
  expect([stdout, exitCode]).toEqual(["", 3]);
  expect(stderr).toContain(
    `error Cannot open the data file of n1: ${message.replace("FILE", file)}`,
  );
  expect(readFileSync(file)).toEqual(before);
}

describe("a node that cannot open its data file exits with code 3 and overwrites nothing", () => {
  test("rejects a corrupt file", async () => {
    await runNode([broadcast(1, 1)]);
    await runNode([broadcast(23, 2)]);
    const corrupt = readFileSync(file, "latin1").replace("23", "24");
    await expectInitFailure(() => writeFileSync(file, corrupt, "latin1"), "FILE is corrupt");
  });

  test("reports a data directory that cannot be created", async () => {
    writeFileSync(dataDir, "not a directory");
    const { stdout, stderr, exitCode } = await runNode([read(2)]);
    expect([stdout, exitCode]).toEqual(["", 3]);
    expect(stderr).toContain(`error Cannot open the data file of n1: E`);
    expect(readFileSync(dataDir, "utf8")).toBe("not a directory");
  });

  test("rejects a file that another node is using", async () => {
    const lines: string[] = [];
    const node = new Process(["--data-dir", dataDir, "--run-id", "7"], (text) => lines.push(text));
    node.write(INIT_SINGLE_NODE);
    await until(() => lines.length === 1);
    await expectInitFailure(() => {}, "FILE is in use by another node");
    expect(await node.close()).toBe(0);
  });
});

test.each([
  [["--data-dir", "x"], "--data-dir requires a --run-id"],
  [["--data-dir", "x", "--run-id", ""], "--data-dir requires a --run-id"],
  [["--data-dir", "", "--run-id", "1"], "--data-dir must not be empty"],
  [["--run-id", "1"], "--run-id requires --data-dir"],
])("rejects invalid options: %j", async (args, message) => {
  const { stdout, stderr, exitCode } = await runEddy("", args);
  expect([stdout, exitCode]).toEqual(["", 64]);
  expect(stderr).toContain(message);
});

test("loses no acknowledged value when killed at random times during a burst of broadcasts", async () => {
  const random = new Random(1, "moments of kills");
  const acknowledged = new Set<number>();
  let value = 0;
  for (let incarnation = 0; incarnation < 6; incarnation++) {
    let lineCount = 0;
    let readValues: unknown;
    const node = new Process(["--data-dir", dataDir, "--run-id", "7"], (text) => {
      lineCount++;
      const message: unknown = JSON.parse(text);
      const body = isRecord(message) ? message["body"] : undefined;
      if (!isRecord(body)) return;
      if (body["type"] === "broadcast_ok") acknowledged.add(Number(body["in_reply_to"]));
      if (body["type"] === "read_ok") readValues = body["messages"];
    });
    node.write(INIT_SINGLE_NODE);
    node.write(line("c1", { type: "read", msg_id: 0 }));
    await until(() => readValues !== undefined);
    const lost = acknowledged.difference(new Set(Array.isArray(readValues) ? readValues : []));
    expect([incarnation, [...lost]]).toEqual([incarnation, []]);
    const before = lineCount;
    for (let batch = 0; batch < 20; batch++) {
      node.write(...Array.from({ length: 100 }, () => broadcast(++value, value)));
    }
    await until(() => lineCount > before);
    await Bun.sleep(random.below(15));
    node.signal("SIGKILL");
    await node.ended;
  }
  expect(acknowledged.size).toBeGreaterThan(100);
});

function testDurable(args: readonly string[]): Promise<ProcessResult> {
  return runEddy("", ["test", "--durable", "--store", `${tempDir}/store`, ...args]);
}

const SHORT_RUN = ["-n", "n1", "--rate", "50", "--time-limit", "1", "--recovery", "0"];

describe("eddy test --durable", () => {
  test("loses no values when all nodes are killed at once, and uses fresh files for each run", async () => {
    // Use a rate of 0. Otherwise, clients would send requests to the killed nodes, and the test
    // would have to wait for those requests to time out.
    const load = ["--node-count", "3", "--rate", "0", "--time-limit", "1", "--recovery", "1"];
    const steps =
      "0s broadcast 1 at n0; 0s broadcast 2 at n1; 1s kill n0,n1,n2; 1s restart n0,n1,n2";
    const { exitCode, stdout } = await testDurable([...load, "--scenario", steps]);
    expect(stdout).toContain(validHeadline(2));
    expect(exitCode).toBe(0);
    expect((await testDurable(SHORT_RUN)).exitCode).toBe(0);
    expect(readdirSync(`${tempDir}/store/latest/node-data`)).toContain("n1.sqlite");
  });

  test("respects an explicit --data-dir", async () => {
    const nodeArgs = ["--", "--data-dir", dataDir, "--run-id", "1"];
    expect((await testDurable([...SHORT_RUN, ...nodeArgs])).exitCode).toBe(0);
    expect(readdirSync(dataDir)).toContain("n1.sqlite");
    expect(readdirSync(`${tempDir}/store/latest`)).not.toContain("node-data");
  });
});
