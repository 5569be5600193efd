import { describe, expect, test } from "bun:test";
import { parseTestOptions, parseAbnormalEnd } from "../../../src/harness/store/maelstrom-log.ts";

const PREAMBLE = `2026-01-01 12:00:00,000{GMT}	INFO	[jepsen test runner] jepsen.core: Running test
2026-01-01 12:00:20,000{GMT}	INFO	[node n1] maelstrom.process: Test crashed!
`;
const CRASH = "2026-01-01 12:00:20,100{GMT}	WARN	[jepsen test runner] jepsen.core: Test crashed!\n";
const STACK = `	at slingshot.support$stack_trace.invoke(support.clj:201)
	at maelstrom.process$stop_node_BANG_.invoke(process.clj:245)
Caused by: java.lang.Exception: something else
	... 24 common frames omitted
2026-01-01 12:00:20,200{GMT}	INFO	[main] jepsen.store: Wrote
`;

function crashReason(exception: string): string | undefined {
  return parseAbnormalEnd(`${PREAMBLE}${CRASH}${exception}`)?.reason;
}

describe("detecting an abnormal end in jepsen.log", () => {
  test("ignores a crash message that a node logged", () => {
    expect(parseAbnormalEnd("")).toBeUndefined();
    expect(parseAbnormalEnd(PREAMBLE)).toBeUndefined();
  });

  test("extracts the exception's message without its class or stack trace", () => {
    const log = `${PREAMBLE}${CRASH}java.util.concurrent.ExecutionException: clojure.lang.ExceptionInfo: Node n1 is\nno node\n${STACK}`;
    expect(parseAbnormalEnd(log)).toEqual({ end: "failed", reason: "Node n1 is\nno node" });
  });

  test("removes colour from a node's output", () => {
    expect(crashReason("\u001B[31m\u001B[Kfailed\u001B(B\u001B[m badly")).toBe("failed badly");
  });

  test("tolerates whitespace at the end of the line that announces the crash", () => {
    expect(parseAbnormalEnd(CRASH.replace("\n", " \t\n"))?.end).toBe("failed");
  });

  test("keeps a stack trace that the crashed node wrote itself", () => {
    const message = `Node n1 crashed with exit status 1. Before crashing, it wrote to STDOUT:

Starting
	at once: 10:00

And to STDERR:

Exception in thread "main" java.lang.NullPointerException
	at Node.main(Node.java:7)

Full STDERR logs are available in /tmp/node-logs/n1.log`;
    expect(crashReason(`clojure.lang.ExceptionInfo: ${message}\n${STACK}`)).toBe(message);
  });

  test("accepts the older log format", () => {
    const log = `WARN [2021-02-07 16:33:25,180] main - jepsen.core Test crashed!
java.lang.RuntimeException: timed out
INFO [2021-02-07 16:33:26,180] main - jepsen.store Wrote
`;
    expect(parseAbnormalEnd(log)).toEqual({ end: "failed", reason: "timed out" });
  });

  test("gives no reason if the exception is missing, and truncates a long reason", () => {
    expect(parseAbnormalEnd(`${PREAMBLE}${CRASH}`)).toEqual({ end: "failed", reason: undefined });
    expect(crashReason("x".repeat(10_000))).toBe(`${"x".repeat(4000)}…`);
  });

  test("recognises an aborted test", () => {
    const line =
      "2026-01-01 12:00:09,000{GMT}	INFO	[Thread-2] jepsen.core: SIGTERM caught; aborting...\n";
    expect(parseAbnormalEnd(PREAMBLE + line)).toEqual({ end: "aborted" });
  });
});

/** Maelstrom's report of a node that wrote these lines to both streams, and then panicked. */
function crashReport(line: string, count: number): string {
  const lines = `${line}\n`.repeat(count);
  return `Node n1 crashed with exit status 2. Before crashing, it wrote to STDOUT:

${lines}
And to STDERR:

${lines}panic: bad

Full STDERR logs are available in store/node-logs/n1.log`;
}

describe("the report of a crashed node", () => {
  const line = "x".repeat(1000);

  test("is kept whole if it is short", () => {
    expect(crashReason(`${crashReport(line, 1)}\n${STACK}`)).toBe(crashReport(line, 1));
  });

  test("has each line shortened if it is long, and keeps the panic and the log's path", () => {
    expect(crashReason(`${crashReport(line, 32)}\n${STACK}`)).toBe(
      crashReport(`${"x".repeat(300)}…`, 32),
    );
  });

  test("has at most 100 lines, with control sequences escaped", () => {
    const lines = crashReason(`${crashReport("\u001B[2J", 1000)}\n${STACK}`)?.split("\n");
    expect([lines?.length, lines?.at(-1)]).toEqual([100, "\\u001b[2J"]);
  });
});

/** Builds a log that lists these command-line arguments in the format that Clojure prints. */
function logWithArgs(...args: readonly string[]): string {
  const printed = args
    .map((arg) => `  ${JSON.stringify(arg)}`)
    .join("\n")
    .trim();
  return `${PREAMBLE}{:args []\n :concurrency 4\n :argv\n (${printed})\n :nodes ["n0" "n1"]`;
}

describe("parsing test options from jepsen.log", () => {
  test("reads the consistency models, the availability goal and the load", () => {
    const models = ["--consistency-models", "read-committed,repeatable-read"];
    const load = ["--rate", "5", "--rate", "1000", "--time-limit=20"];
    expect(
      parseTestOptions(logWithArgs("test", ...models, "--availability", "total", ...load)),
    ).toEqual({
      judgedWith: {
        consistencyModels: ["read-committed", "repeatable-read"],
        availability: "total",
      },
      load: { rate: 1000, timeLimitSeconds: 20, concurrency: 4 },
    });
    const { judgedWith } = parseTestOptions(logWithArgs("test", "--availability", "0.99")) ?? {};
    expect(judgedWith?.availability).toBe(0.99);
  });

  test("falls back to Maelstrom's defaults", () => {
    expect(parseTestOptions(logWithArgs("test", "-w", "txn-list-append"))).toEqual({
      judgedWith: { consistencyModels: ["strong-serializable"], availability: undefined },
      load: { rate: 5, timeLimitSeconds: 60, concurrency: 4 },
    });
  });

  test("returns undefined if the log has no command line", () => {
    expect(parseTestOptions(PREAMBLE)).toBeUndefined();
  });
});
