import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  describeException,
  ExceptionCollector,
} from "../../../src/harness/run/logged-exceptions.ts";
import { describeLog } from "../../../src/harness/clusters/process/failures.ts";
import { excerptLog } from "../../../src/harness/clusters/log-excerpt.ts";
import { findStackTraces } from "../../../src/harness/run/stack-traces.ts";
import { emptyDirectory } from "../../support/directory.ts";

const directory = emptyDirectory();

const PYTHON_THREAD = `Exception in thread Thread-1 (f):
Traceback (most recent call last):
  File "a.py", line 3, in f
    try: {}["x"]
         ~~^^^^^
KeyError: 'x'

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "a.py", line 4, in f
    except KeyError: json.dumps({1})
                     ^^^^^^^^^^^^^^^
TypeError: Object of type set is not JSON serializable`;

/**
 * Sample logs, each with one stack trace. `start` is the index of the trace's first line, and
 * `reason` is the exception's type and message.
 *
 * The samples for .NET and for Rust before 1.73 are based on the manuals of those runtimes. The
 * other samples are real output, shortened.
 */
const TRACES: [runtime: string, log: string, start: number, reason: string][] = [
  [
    "Go",
    `panic: runtime error: invalid memory address or nil pointer dereference
[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x489436]

goroutine 1 [running]:
main.main()
\ta.go:3 +0x16`,
    0,
    "panic: runtime error: invalid memory address or nil pointer dereference",
  ],
  [
    "Go's runtime",
    "fatal error: all goroutines are asleep - deadlock!\n\ngoroutine 1 [select (no cases)]:",
    0,
    "fatal error: all goroutines are asleep - deadlock!",
  ],
  [
    "Rust",
    `
thread '<unnamed>' (17836) panicked at a.rs:1:65:
index out of bounds: the len is 0 but the index is 1
stack backtrace:
   0: __rustc::rust_begin_unwind
             at library/std/src/panicking.rs:689:5`,
    1,
    "panicked at a.rs:1:65: index out of bounds: the len is 0 but the index is 1",
  ],
  [
    "Rust before 1.73",
    "thread 'main' panicked at 'no peers', a.rs:1:5\nnote: run with `RUST_BACKTRACE=1`",
    0,
    "panicked at 'no peers', a.rs:1:5",
  ],
  ["a Python thread", PYTHON_THREAD, 1, "TypeError: Object of type set is not JSON serializable"],
  [
    "a Python task group",
    `  + Exception Group Traceback (most recent call last):
  |   File "a.py", line 12, in <module>
  |     asyncio.run(tg())
  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "a.py", line 6, in g
    | ValueError: boom
    +------------------------------------`,
    0,
    "ValueError: boom",
  ],
  [
    "Java",
    `Exception in thread "Thread-0" java.lang.IllegalStateException: bad
\tat A.f(A.java:1)
\tat java.base/java.lang.Thread.run(Thread.java:840)
Caused by: java.lang.NullPointerException
\tat A.f(A.java:1)
\t... 2 more`,
    0,
    "java.lang.IllegalStateException: bad",
  ],
  [
    ".NET",
    `Unhandled exception. System.InvalidOperationException: bad
   at Program.Main() in Program.cs:line 3`,
    0,
    "System.InvalidOperationException: bad",
  ],
  [
    "Node.js",
    `a.js:1
function f(){ null.x }
                   ^

TypeError: Cannot read properties of null (reading 'x')
    at f (a.js:1:20)
    at node:internal/main/run_main_module:28:49

Node.js v20.20.2`,
    4,
    "TypeError: Cannot read properties of null (reading 'x')",
  ],
  [
    "Bun",
    `1 | throw new Error("boom")
              ^
error: boom
      at c.js:1:11

Bun v1.4.5 (Linux x64)`,
    2,
    "error: boom",
  ],
  [
    "eddy's library",
    "Timer callback failed: RangeError: too far\n    at tick (node.ts:4:9)",
    0,
    "RangeError: too far",
  ],
  [
    "Ruby",
    `#<Thread:0x00007f7aab153d58 a.rb:2 run> terminated with exception (report_on_exception is true):
a.rb:1:in \`f': undefined method \`foo' for nil:NilClass (NoMethodError)

def f; nil.foo; end
          ^^^^
\tfrom a.rb:2:in \`block in <main>'`,
    1,
    "a.rb:1:in `f': undefined method `foo' for nil:NilClass (NoMethodError)",
  ],
];

function filler(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `line ${index}`);
}

describe("findStackTraces", () => {
  test.each(TRACES)("finds one trace and its reason: %s", (_, log, start, reason) => {
    const lines = [...filler(3), ...log.split("\n"), ...filler(3)];
    expect(findStackTraces(lines)).toMatchObject([{ start: start + 3, reason }]);
  });

  test("ignores ordinary lines that mention errors", () => {
    const lines = [
      '2025/01/01 10:00:00 Received {"type":"error","text":"panic: no"}',
      "TimeoutError: retrying",
      "error: key does not exist",
      "  at most 3 attempts left",
    ];
    expect(findStackTraces(lines)).toEqual([]);
  });
});

describe("the excerpt of a log", () => {
  test.each(TRACES)("starts at a trace that is far from the log's end: %s", (_, log, start) => {
    const lines = log.split("\n");
    const shown = excerptLog([...filler(100), ...lines, ...filler(100)], "n0.log").split("\n");
    expect(shown.slice(0, 2)).toEqual(["Error in stderr (n0.log):", `  ${lines[start]}`]);
    expect(shown.length).toBeLessThan(40);
  });

  test("keeps the reason of a long traceback, and the end of the log", () => {
    const log = ["Traceback (most recent call last):", ...filler(90), "KeyError: 1", ...filler(50)];
    const shown = excerptLog(log, "n0.log");
    expect(shown).toContain("  line 10\n  … 76 lines omitted\n  line 87\n");
    expect(shown).toContain("\n  KeyError: 1\n");
    expect(shown).toEndWith("\n  line 49");
  });

  test("includes a panic that came shortly before the last panic, but not a much earlier one", () => {
    const [old, first, second] = ["old", "first", "second"].map(
      (text) => `thread 'a' panicked at ${text}`,
    );
    const log = [`${old}`, ...filler(100), `${first}`, `${second}`];
    expect(excerptLog(log, "n0.log")).toBe(`Error in stderr (n0.log):\n  ${first}\n  ${second}`);
  });

  test.each([
    ["package main", "/usr/lib/go/src/", "main.(*server).read(0xc0)", "/home/a/main.go:14 +0x30"],
    ["another package", "/usr/lib/go/src/", "kv/store.Dump(0xc0)", "/src/kv/store/a.go:9 +0x30"],
    ["a build with -trimpath", "", "main.(*server).read(0xc0)", "kv/main.go:14 +0x30"],
  ])("keeps the first frame of the user's Go code: %s", (_, root, name, file) => {
    const marshal = ["encoding/json.Marshal(0xc0)", `\t${root}encoding/json/encode.go:160 +0x45`];
    const crashed = [
      "fatal error: concurrent map iteration and map write",
      "goroutine 6 [running]:",
      "reflect.mapiternext(0x4810ef?)",
      `\t${root}runtime/map.go:1380 +0x19`,
      ...Array.from({ length: 6 }, () => marshal).flat(),
      "example.com/rpc.(*Node).Reply(0xc0)",
      "\t/home/a/go/pkg/mod/example.com/rpc@v0.1.0/node.go:170 +0x45",
    ];
    const other = ["goroutine 1 [runnable]:", "main.main()", "\t/home/a/main.go:37 +0x368"];
    expect(excerptLog([...crashed, name, `\t${file}`, ...other], "n0.log")).toEndWith(
      `\n  … 6 lines omitted\n  ${name}\n  \t${file}\n  … 3 lines omitted`,
    );
    expect(excerptLog([...crashed, ...other], "n0.log")).toEndWith("\n  … 9 lines omitted");
  });

  test("finds the reason for a Go panic that is followed by a megabyte of goroutine traces", () => {
    const path = join(directory, "n0.log");
    const goroutines = "\ngoroutine 7 [sleep]:\nmain.retry()\n\tmain.go:18\n".repeat(25_000);
    writeFileSync(path, `started\nfatal error: concurrent map writes\n${goroutines}`);
    const shown = describeLog(path).split("\n");
    expect(shown[1]).toBe("  fatal error: concurrent map writes");
    expect(shown.at(-1)).toBe("  … 74989 lines omitted");
  });
});

function collect(logs: Record<string, string>): ExceptionCollector {
  const collector = new ExceptionCollector({ now: () => 5 });
  for (const [node, log] of Object.entries(logs)) {
    for (const line of log.split("\n")) collector.push(node, line);
  }
  return collector;
}

describe("logged exceptions", () => {
  const handled = "Traceback (most recent call last):\nTimeoutError: request 12";

  test("are quoted once, with the nodes that logged them and the path of one log", () => {
    const exceptions = collect({ n10: PYTHON_THREAD, n2: PYTHON_THREAD, n3: "fine" }).list();
    expect(exceptions.map((exception) => describeException(exception))).toEqual([
      "n2 and n10 logged an exception (node-logs/n2.log): " +
        "TypeError: Object of type set is not JSON serializable",
    ]);
  });

  test("are grouped if they differ only in their numbers, and uncaught ones come first", () => {
    const logs = {
      n0: handled,
      n1: handled.replace("12", "7"),
      n2: `${handled}\n${PYTHON_THREAD}`,
    };
    expect(collect(logs).list()).toMatchObject([
      { nodes: ["n2"], reason: expect.stringContaining("TypeError") },
      { nodes: ["n0", "n1"], reason: "TimeoutError: request 12" },
    ]);
  });

  test("are omitted if a crashed node logged them, because the crash report already quotes them", () => {
    expect(collect({ n0: handled, n1: handled }).list(["n1"])).toEqual([]);
  });
});

test("colour hides no exception and is not quoted, but other control sequences stay escaped", () => {
  const log = [
    "\u001B[0m\u001B[1;38:5:9merror\u001B[m: gone\u001B[2J",
    "    at \u001B[36mmain.ts\u001B[0m:\u001B[33m2\u001B[0m",
  ];
  const reason = String.raw`error: gone\u001b[2J`;
  const collector = new ExceptionCollector({ now: () => 0 });
  for (const line of log) collector.push("n0", line);
  expect(collector.list()).toMatchObject([{ reason }]);
  expect(excerptLog(log, "n0.log")).toBe(
    `Error in stderr (n0.log):\n  ${reason}\n      at main.ts:2`,
  );
});
