import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { type NodeExit } from "../../../../src/harness/run/cluster.ts";
import {
  checkSymlink,
  checkPlatform,
  checkExecutable,
  explainExitCode,
  findCompiler,
} from "../../../../src/harness/clusters/process/failures.ts";
import { type PipeKind, pipeKindFor } from "../../../../src/harness/clusters/process/pipes.ts";
import {
  makeProcessCluster,
  type ProcessCluster,
  SpawnError,
} from "../../../../src/harness/clusters/process/cluster.ts";
import { isAlive, until } from "../../../support/waiting.ts";
import { hasTools } from "../../../support/tools.ts";

const DEFAULT_PIPE_KIND = pipeKindFor(process.platform);

/**
 * The kinds of pipe to test. Linux supports both kinds, so a run on Linux also tests the socket
 * pairs that macOS uses.
 */
const PIPE_KINDS = [...new Set<PipeKind>([DEFAULT_PIPE_KIND, "socket"])];

const hasPython = hasTools(["python3"], "the tests of asyncio");

let directory: string;
let pipeKind: PipeKind;
let cluster: ProcessCluster | undefined;
let stdoutLines: string[];
let exits: NodeExit[];
let violations: string[];
let logLines: string[];

beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/eddy-processes-`);
  pipeKind = DEFAULT_PIPE_KIND;
  stdoutLines = [];
  exits = [];
  violations = [];
  logLines = [];
});

afterEach(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true });
});

/** Writes an executable file, and returns its path. */
function script(text: string, name = "node"): string {
  const path = `${directory}/${name}`;
  writeFileSync(path, text);
  chmodSync(path, 0o755);
  return path;
}

const MAX_LOG_BYTES = 1_000_000;

/** Starts a cluster whose only node, n1, is this shell script. */
function startScript(text: string, capturesLog = false): ProcessCluster {
  return startCommand([script(`#!/bin/sh\n${text}\n`)], capturesLog);
}

function openFileCount(): number {
  return readdirSync("/dev/fd").length;
}

/** Sends a line to n1, and returns true if the node has echoed any line since the last call. */
function isStarted(nodes: ProcessCluster): boolean {
  nodes.write("n1", "hello");
  return stdoutLines.splice(0).length > 0;
}

function startCommand(
  command: readonly [string, ...string[]],
  capturesLog = false,
): ProcessCluster {
  let isMuted = false;
  cluster = makeProcessCluster(
    {
      command,
      logDir: directory,
      maxLogBytes: MAX_LOG_BYTES,
      ...(capturesLog && { onLogLine: (name, line) => logLines.push(`${name}: ${line}`) }),
    },
    {
      onLine: (name, line) => {
        // The line "invalid" stands in for a protocol violation. Returning false tells the cluster
        // that the harness ignores this line and all later output.
        stdoutLines.push(`${name}: ${line}`);
        isMuted ||= line === "invalid";
        return !isMuted;
      },
      onExit: (_name, exit) => exits.push(exit),
      onViolation: (_name, message) => violations.push(message),
    },
    pipeKind,
  );
  cluster.start("n1");
  return cluster;
}

test("macOS gets socket pairs, because FIFOs do not work with kqueue there", () => {
  expect([pipeKindFor("linux"), pipeKindFor("darwin")]).toEqual(["fifo", "socket"]);
});

describe.each(PIPE_KINDS)("stdio over a %s", (kind) => {
  beforeEach(() => {
    pipeKind = kind;
  });

  test("uses the same kind of pipe for stdin, stdout and stderr", async () => {
    const flag = kind === "fifo" ? "-p" : "-S";
    startScript(
      `for fd in 0 1 2; do [ ${flag} /dev/fd/$fd ] && echo $fd; done; echo end; sleep 60`,
    );
    await until(() => stdoutLines.includes("n1: end"));
    expect(stdoutLines).toEqual(["n1: 0", "n1: 1", "n1: 2", "n1: end"]);
  });

  test.if(hasPython)("stays open under Python's asyncio", async () => {
    // asyncio closes its stdout as soon as a poll reports that descriptor as readable.
    const program = `#!/usr/bin/env python3
import asyncio, sys

async def main():
    loop = asyncio.get_running_loop()
    output, _ = await loop.connect_write_pipe(asyncio.Protocol, sys.stdout)
    while line := await loop.run_in_executor(None, sys.stdin.buffer.readline):
        output.write(line)

asyncio.run(main())
`;
    const nodes = startCommand([script(program)]);
    for (const count of [1, 2, 3]) {
      nodes.write("n1", `${count}`);
      await until(() => stdoutLines.length === count);
    }
    expect([stdoutLines, violations]).toEqual([["n1: 1", "n1: 2", "n1: 3"], []]);
  });

  test("delivers all output before it reports an exit", async () => {
    const nodes = startScript("seq 20000; seq 20000 >&2; exit 1");
    nodes.write("n1", "unread ".repeat(100_000));
    await until(() => exits.length > 0);
    expect(stdoutLines).toHaveLength(20_000);
    expect(readFileSync(`${directory}/n1.log`, "utf8")).toEndWith("\n20000\n");
  });

  test("leaks no file descriptors when a node cannot start", async () => {
    const nodes = startScript("cat");
    await until(() => isStarted(nodes));
    const before = openFileCount();
    rmSync(`${directory}/node`);
    for (const name of ["n2", "n3"]) expect(() => nodes.start(name)).toThrow(SpawnError);
    await until(() => openFileCount() <= before);
  });

  test("round-trips lines of any length", async () => {
    const long = "ä€😀".repeat(50_000);
    const nodes = startCommand(["/bin/cat"]);
    nodes.write("n1", "one");
    nodes.write("n1", long);
    nodes.write("n1", "");
    nodes.write("n1", "two");
    await until(() => stdoutLines.length === 4);
    expect(stdoutLines).toEqual(["n1: one", `n1: ${long}`, "n1: ", "n1: two"]);
    expect(violations).toEqual([]);
  });

  test("leaks no file descriptors across restarts", async () => {
    const nodes = startScript("cat");
    await until(() => isStarted(nodes));
    const before = openFileCount();
    for (let start = 0; start < 5; start++) {
      nodes.start("n1");
      await until(() => isStarted(nodes));
    }
    await until(() => openFileCount() <= before);
  });

  test("keeps reading stdout while the node is not reading stdin", async () => {
    const nodes = startScript(`
      seq -f "a line that fills the pipe %.0f" 5000
      exec cat`);
    for (let index = 0; index < 5000; index++) nodes.write("n1", `a line that fills it ${index}`);
    await until(() => stdoutLines.length === 10_000);
    expect(stdoutLines[9999]).toBe("n1: a line that fills it 4999");
  });

  test("limits the input queued for a node that never reads", async () => {
    const nodes = startScript("sleep 60");
    const line = "x".repeat(32 * 1024 * 1024);
    for (let count = 0; count < 2; count++) nodes.write("n1", line);
    await Bun.sleep(20);
    expect(violations).toEqual([]);
    for (let count = 0; count < 2; count++) nodes.write("n1", line);
    expect(violations).toEqual([]);
    await until(() => violations.length > 0);
    expect(violations).toEqual([
      "Node n1 is reading stdin too slowly or not at all: 64 MiB of messages are queued.",
    ]);
  });

  test("reports a node that exits without a newline after its last line", async () => {
    startScript(`echo one; printf '{"src":"n1"}'`);
    await until(() => violations.length > 0);
    expect(violations).toEqual([
      'Node n1 exited after writing a line without a trailing newline:\n    {"src":"n1"}',
    ]);
    expect(exits).toEqual([]);
  });

  test("reports a node's exit without waiting for its children, and kills the children", async () => {
    startScript("sleep 60 & echo $!; exit 1");
    await until(() => exits.length > 0);
    const pid = Number(stdoutLines[0]?.slice(4));
    await until(() => !isAlive(pid));
  });

  test("discards input sent to a killed node, and appends to the node's log after a restart", async () => {
    const nodes = startScript(`echo $$ >&2; echo ready; while read -r line; do echo "$line"; done`);
    await until(() => stdoutLines.length === 1);
    nodes.kill("n1");
    nodes.write("n1", "lost");
    nodes.start("n1");
    nodes.write("n1", "delivered");
    await until(() => stdoutLines.length === 3);
    expect(stdoutLines).toEqual(["n1: ready", "n1: ready", "n1: delivered"]);
    expect(exits).toEqual([]);
    const pids = readFileSync(`${directory}/n1.log`, "utf8").trim().split("\n").map(Number);
    expect(pids).toHaveLength(2);
    await until(() => !isAlive(pids[0] ?? 0));
    expect(isAlive(pids[1] ?? 0)).toBe(true);
  });

  test("queues input while the node is paused", async () => {
    const nodes = startCommand(["/bin/cat"]);
    nodes.write("n1", "before");
    await until(() => stdoutLines.length === 1);
    nodes.pause("n1");
    nodes.write("n1", "meanwhile");
    await Bun.sleep(100);
    expect(stdoutLines).toEqual(["n1: before"]);
    nodes.resume("n1");
    await until(() => stdoutLines.length === 2);
  });

  test("reports a running node that closes stdout", async () => {
    startScript("exec >&-; sleep 60");
    await until(() => violations.length > 0);
    expect(violations).toEqual([
      "Node n1 closed stdout but is still running, so it cannot reply. Keep stdout open until " +
        "the node exits.",
    ]);
  });

  test("reports a running node that closes stdin", async () => {
    const nodes = startScript("exec <&-; echo closed; sleep 60");
    await until(() => stdoutLines.length > 0);
    nodes.write("n1", "line");
    await until(() => violations.length > 0);
    expect(violations).toEqual([
      "Node n1 closed stdin but is still running, so it cannot receive messages. Read stdin " +
        "until EOF, then exit.",
    ]);
  });
});

describe("stdio", () => {
  test("uses pipes that a node can open by path", async () => {
    const nodes = startScript("cat /dev/stdin > /dev/stdout");
    nodes.write("n1", "one");
    await until(() => stdoutLines.length === 1);
    expect(stdoutLines).toEqual(["n1: one"]);
  });

  test("limits the length of a line", async () => {
    startScript("printf '{\"src\":'; head -c 70000000 /dev/zero | tr '\\0' x; sleep 60");
    await until(() => violations.length > 0);
    expect(violations).toEqual([
      "Node n1 wrote a line longer than 67108864 bytes, starting with:\n" +
        `    {"src":${"x".repeat(193)}…`,
    ]);
  });
});

/** Starts a node that writes `text`, and then `rest` when it is sent a line. */
async function startStalled(text: string, rest = "\n"): Promise<ProcessCluster> {
  const nodes = startScript(`printf '${text}'; read -r go; printf '${rest}'; sleep 60`);
  await until(() => nodes.lastLines("n1").length > 0);
  return nodes;
}

async function writeRest(nodes: ProcessCluster): Promise<void> {
  nodes.write("n1", "go");
  await until(() => stdoutLines.length > 0);
}

describe("a line without a newline", () => {
  const MESSAGE = '{"src":"n1"}';
  const MISSING = `Node n1 wrote a message without a trailing newline:\n    ${MESSAGE}`;

  /** Long enough for a newline to be late, and well within its grace period. */
  const LATE_MS = 1300;

  test("is reported when the grace period is over", async () => {
    const startMs = performance.now();
    await startStalled(MESSAGE);
    await until(() => violations.length > 0);
    expect(violations).toEqual([MISSING]);
    // A busy machine can only make this longer.
    expect(performance.now() - startMs).toBeGreaterThan(3900);
  });

  test.each([
    ["LF", "\n"],
    ["CRLF", "\r\n"],
  ])("is accepted if its %s comes late", async (_, newline) => {
    const nodes = await startStalled(MESSAGE, newline);
    await Bun.sleep(LATE_MS);
    await writeRest(nodes);
    expect(stdoutLines.map((line) => line.trimEnd())).toEqual([`n1: ${MESSAGE}`]);
    expect(violations).toEqual([]);
  });

  test("is reported if the newline is late and other output comes first", async () => {
    const nodes = await startStalled(MESSAGE, `${MESSAGE}\n`);
    await Bun.sleep(LATE_MS);
    await writeRest(nodes);
    expect(violations).toEqual([MISSING]);
  });

  test("is reported at the end of a run only if the newline is late", async () => {
    const nodes = await startStalled(MESSAGE);
    nodes.reportLateNewlines();
    expect(violations).toEqual([]);
    await Bun.sleep(LATE_MS);
    nodes.reportLateNewlines();
    expect(violations).toEqual([MISSING]);
  });

  test("is not reported if its newline arrived while the harness was suspended", async () => {
    const nodes = await startStalled(MESSAGE);
    // Block in an IO callback, so that the overdue timers fire before the pipe is next read.
    await Bun.spawn(["sleep", "0.01"]).exited;
    nodes.write("n1", "go");
    const runEnded = new Promise((resolve) => {
      setTimeout(() => resolve(nodes.reportLateNewlines()), LATE_MS - 100);
    });
    Bun.sleepSync(LATE_MS);
    await runEnded;
    expect(violations).toEqual([]);
    await until(() => stdoutLines.length > 0);
  });

  test("is reported at the end of a run on a node other than the first", async () => {
    const nodes = startScript(`read -r go; printf '${MESSAGE}'; sleep 60`);
    nodes.start("n2");
    nodes.write("n2", "go");
    await until(() => nodes.lastLines("n2").length > 0);
    await Bun.sleep(LATE_MS);
    nodes.reportLateNewlines();
    expect(violations).toEqual([MISSING.replace("Node n1", "Node n2")]);
  });

  test("is not reported if the message is incomplete", async () => {
    const nodes = await startStalled('{"src":', '"n1"}\n');
    await Bun.sleep(LATE_MS);
    nodes.reportLateNewlines();
    await writeRest(nodes);
    expect([stdoutLines, violations]).toEqual([[`n1: ${MESSAGE}`], []]);
  });

  test("is not reported while the node is paused", async () => {
    const nodes = await startStalled(MESSAGE);
    await Bun.sleep(LATE_MS);
    nodes.pause("n1");
    await Bun.sleep(LATE_MS);
    nodes.reportLateNewlines();
    nodes.resume("n1");
    await writeRest(nodes);
    expect([stdoutLines, violations]).toEqual([[`n1: ${MESSAGE}`], []]);
  });
});

describe("output after a protocol violation", () => {
  test("is saved along with the invalid line, and is quoted in part", async () => {
    const nodes = startScript(
      "echo fine; echo invalid; echo; seq 1 9; sleep 0.05; printf half; sleep 60",
    );
    await until(() => stdoutLines.length === 12);
    const path = `${directory}/n1.stdout`;
    expect(await nodes.describeIgnoredOutput("n1")).toBe(
      `Output after that line (${path}):\n  1\n  2\n  3\n  4\n  5\n  6\n  7`,
    );
    expect(readFileSync(path, "utf8")).toBe("invalid\n\n1\n2\n3\n4\n5\n6\n7\n8\n9\nhalf\n");
  });

  test("is saved up to a size limit", async () => {
    const nodes = startScript("echo invalid; yes 0123456789abcde | head -n 100000; exit 1");
    await until(() => exits.length > 0);
    expect(await nodes.describeIgnoredOutput("n1")).toStartWith("Output after that line (");
    expect(readFileSync(`${directory}/n1.stdout`)).toHaveLength(1024 * 1024);
  });

  test("is not mentioned if there was none", async () => {
    const nodes = startScript("echo invalid; sleep 60");
    await until(() => stdoutLines.length > 0);
    expect(await nodes.describeIgnoredOutput("n1")).toBe("");
  });
});

describe("a node's exit", () => {
  test("is reported with the exit code and the last lines of output", async () => {
    startScript(`echo out; echo "first trouble" >&2; echo trouble >&2; printf half; exit 7`);
    await until(() => exits.length > 0);
    expect(exits).toEqual([
      {
        exitCode: 7,
        signal: null,
        hasWritten: true,
        startError: undefined,
        details: [
          `Last lines of stderr (${directory}/n1.log):`,
          "  first trouble",
          "  trouble",
          "Last lines of stdout:",
          "  out",
          "  half (no trailing newline)",
        ].join("\n"),
      },
    ]);
  });

  test("is reported with the signal that caused it", async () => {
    startScript("kill -SEGV $$");
    await until(() => exits.length > 0);
    expect(exits).toEqual([
      {
        exitCode: null,
        signal: "SIGSEGV",
        hasWritten: false,
        startError: undefined,
        details: `It wrote nothing to stderr (${directory}/n1.log).\nIt wrote nothing to stdout.`,
      },
    ]);
  });

  test("is a start failure if env cannot find the interpreter", async () => {
    const path = script("#!/usr/bin/env -S python99 -u\nprint('hello')\n");
    startCommand([path]);
    await until(() => exits.length > 0);
    expect(exits[0]?.startError).toStartWith(
      `${path} starts with #!/usr/bin/env -S python99 -u, but python99 is not on the PATH`,
    );
    expect(exits[0]?.details).toContain("python99");
  });

  // Which code env returns depends on whether the user can search every directory on the PATH.
  test.each([
    [127, "python99 is not on the PATH"],
    [126, "python99 is not on the PATH, or permission to run it was denied"],
  ])("with code %d is blamed on the interpreter only if that is missing", (code, expected) => {
    expect(explainExitCode(script("#!/usr/bin/env python99\n"), code)).toEndWith(expected);
    expect(explainExitCode(script("#!/usr/bin/env sh\n"), code)).toBeUndefined();
  });

  test.each([
    ["the script itself", "#!/usr/bin/env sh\necho why >&2; exit 127\n"],
    ["a shell that cannot find a command", "#!/bin/sh\necho why >&2; exec nowhere 2> /dev/null\n"],
    ["a shell that cannot execute a file", "#!/bin/sh\necho why >&2; exec / 2> /dev/null\n"],
    [
      "a script whose #! line sets a variable",
      "#!/usr/bin/env -S A=1 sh\necho why >&2; exit 127\n",
    ],
  ])("is not a start failure if code 126 or 127 comes from %s", async (_, text) => {
    startCommand([script(text)]);
    await until(() => exits.length > 0);
    expect([126, 127]).toContain(exits[0]?.exitCode ?? 0);
    expect(exits[0]).toEqual({
      exitCode: exits[0]?.exitCode ?? 0,
      signal: null,
      hasWritten: false,
      startError: undefined,
      details: `Last lines of stderr (${directory}/n1.log):\n  why\nIt wrote nothing to stdout.`,
    });
  });

  test("is not a start failure if the node has written output", async () => {
    startScript("echo out; exit 127");
    await until(() => exits.length > 0);
    expect(exits[0]).toMatchObject({ exitCode: 127, hasWritten: true, startError: undefined });
  });

  test("is reported with terminal control characters escaped", async () => {
    startScript("printf '\\033[2Jout\\n'; printf '\\033[2Jlog\\n' >&2; exit 1");
    await until(() => exits.length > 0);
    expect(exits[0]?.details).toBe(
      [
        `Last lines of stderr (${directory}/n1.log):`,
        "  \\u001b[2Jlog",
        "Last lines of stdout:",
        "  \\u001b[2Jout",
      ].join("\n"),
    );
  });

  test("is reported with the tail of a long log", async () => {
    startScript("seq 9999 >&2; exit 1");
    await until(() => exits.length > 0);
    expect(exits[0]?.details).toContain("\n  9998\n  9999\n");
  });

  test("is reported with the last 20 lines of stdout", async () => {
    startScript("i=0; while [ $i -lt 100 ]; do echo $i; i=$((i+1)); done; exit 1");
    await until(() => exits.length > 0);
    const lines = exits[0]?.details.split("\n") ?? [];
    expect(lines.slice(2)).toEqual(Array.from({ length: 20 }, (_, index) => `  ${80 + index}`));
  });

  test("is reported with only three lines of stdout after a log", async () => {
    startScript("seq 100; echo trouble >&2; exit 1");
    await until(() => exits.length > 0);
    expect(exits[0]?.details).toEndWith("  trouble\nLast lines of stdout:\n  98\n  99\n  100");
  });

  test("stops the cluster from signalling the node's PID, because the PID could be reused", async () => {
    const nodes = startScript("exit 1");
    await until(() => exits.length > 0);
    const kill = spyOn(process, "kill").mockReturnValue(true);
    try {
      nodes.pause("n1");
      nodes.resume("n1");
      nodes.kill("n1");
      expect(kill).not.toHaveBeenCalled();
    } finally {
      kill.mockRestore();
    }
  });
});

describe("a node", () => {
  test("is reported if its log exceeds the size limit", async () => {
    startScript("yes 'a line of the log' | head -c 2000000 >&2; sleep 60");
    await until(() => violations.length > 0);
    expect(violations).toEqual(["Node n1 wrote more than 1000000 bytes to stderr."]);
  });

  test("runs in the temporary directory, and logs to NODE.log", async () => {
    startScript("pwd -P; echo 'to the log' >&2; sleep 60");
    await until(() => stdoutLines.length > 0);
    expect(stdoutLines).toEqual([`n1: ${realpathSync(tmpdir())}`]);
    await until(() => readFileSync(`${directory}/n1.log`, "utf8") === "to the log\n");
  });

  test("has its log lines passed to onLogLine", async () => {
    startScript("echo one >&2; echo two > /dev/stderr; sleep 60", true);
    await until(() => logLines.length === 2);
    expect(logLines).toEqual(["n1: one", "n1: two"]);
    expect(readFileSync(`${directory}/n1.log`, "utf8")).toBe("one\ntwo\n");
  });

  test("is killed along with its children when the cluster closes, even if it is paused", async () => {
    const nodes = startScript("sleep 60 & echo $!; echo $$; wait");
    await until(() => stdoutLines.length === 2);
    nodes.pause("n1");
    await nodes.close();
    const pids = stdoutLines.map((line) => Number(line.slice(4)));
    await until(() => !pids.some(isAlive));
    expect(exits).toEqual([]);
  });
});

describe("an executable is rejected with advice", () => {
  test("when it is missing", () => {
    expect(checkExecutable(`${directory}/missing`)).toBe(`${directory}/missing does not exist`);
    const sh = Bun.which("sh");
    expect(checkExecutable(`${directory}/sh`)).toBe(
      `${directory}/sh does not exist; did you mean ${sh}?`,
    );
  });

  test("when it is a directory", () => {
    mkdirSync(`${directory}/inner`);
    expect(checkExecutable(`${directory}/inner`)).toBe(
      `${directory}/inner is a directory, not an executable file`,
    );
  });

  test("when it lacks execute permission", () => {
    writeFileSync(`${directory}/plain`, "#!/bin/sh\n");
    expect(checkExecutable(`${directory}/plain`)).toBe(
      `${directory}/plain is not executable; try: chmod +x '${directory}/plain'`,
    );
  });

  test("when it has Windows line endings", () => {
    const path = script("#!/bin/sh\r\necho\r\n");
    expect(checkExecutable(path)).toContain(`${path} has Windows line endings`);
  });

  test.each([
    ["a UTF-8 byte order mark", "\xef\xbb\xbf#!/bin/sh\n"],
    ["a UTF-16LE byte order mark", "\xff\xfe#\0!\0/\0b\0i\0n\0/\0s\0h\0\n\0"],
    ["a UTF-16BE byte order mark", "\xfe\xff\0#\0!\0/\0b\0i\0n\0/\0s\0h\0\n"],
  ])("when it begins with %s", (_, text) => {
    const path = `${directory}/node`;
    writeFileSync(path, text, { encoding: "latin1", mode: 0o755 });
    expect(checkExecutable(path)).toBe(
      `${path} starts with a byte order mark, which hides its #! line; save it as UTF-8 without a BOM`,
    );
  });

  test("when it has whitespace before #!", () => {
    const path = script("\n #!/bin/sh\n");
    expect(checkExecutable(path)).toBe(
      `${path} has whitespace before its #! line; remove it so that the file starts with #!`,
    );
  });

  test("when it is a binary for another platform", () => {
    const path = script("\0\0");
    expect(checkExecutable(path)).toBeUndefined();
    expect(() => startCommand([path])).toThrow(
      `${path} is not a valid executable for this platform (${process.platform} ${process.arch})`,
    );
  });

  test("when it needs a wrapper script, and the advice includes that script", () => {
    const path = `${directory}/my node.ts`;
    for (const mode of [0o644, 0o755]) {
      writeFileSync(path, 'import { Node } from "eddy";\n');
      chmodSync(path, mode);
      expect(checkExecutable(path)).toEndWith(
        `pass it to --bin:\n    #!/bin/sh\n    exec bun '${path}' "$@"`,
      );
    }
    writeFileSync(path, "#!/usr/bin/env bun\n");
    expect(checkExecutable(path)).toBeUndefined();
  });

  test("when its interpreter is missing", () => {
    const path = script("#!/nowhere/python3 -u\n");
    expect(() => startCommand([path])).toThrow(
      `${path} names an interpreter that does not exist: #!/nowhere/python3 -u`,
    );
  });

  test.skipIf(process.platform !== "linux")("when its dynamic loader is missing", () => {
    const path = script("");
    writeFileSync(path, elfFile("/lib/ld-not-here.so.1"));
    expect(checkExecutable(path)).toBeUndefined();
    expect(() => startCommand([path])).toThrow(
      `${path} needs a dynamic loader that does not exist: /lib/ld-not-here.so.1. It was built for another system`,
    );
  });

  test("only if something is wrong with it", () => {
    expect(checkExecutable(script("#!/bin/sh\n"))).toBeUndefined();
  });
});

describe("a text file without #!", () => {
  test("is run by the shell with its arguments, as in Maelstrom", async () => {
    startCommand([script('echo "$1"; cat > /dev/null\n'), "hello"]);
    await until(() => stdoutLines.length > 0);
    expect(stdoutLines).toEqual(["n1: hello"]);
  });

  test("gets a hint to add #! if it is not a shell script", async () => {
    const path = script("import sys\n");
    startCommand([path]);
    await until(() => exits.length > 0);
    expect(exits[0]?.startError).toStartWith(`${path} has no #! line, so it was run by /bin/sh`);
  });
});

test("warns if running a symlink's target, as Maelstrom does, could change the node's behaviour", () => {
  const target = realpathSync(script("#!/bin/sh\n"));
  mkdirSync(`${directory}/venv/bin`, { recursive: true });
  const same = `${directory}/venv/node`;
  const other = `${directory}/other`;
  const python = `${directory}/venv/bin/node`;
  for (const link of [same, other, python]) symlinkSync(target, link);
  writeFileSync(`${directory}/venv/pyvenv.cfg`, "");
  expect(checkSymlink(target)).toBeUndefined();
  expect(checkSymlink(same)).toBeUndefined();
  expect(checkSymlink(other)).toStartWith(
    `${other} is a symlink, and Maelstrom would run its target ${target} instead. With Maelstrom, pass`,
  );
  expect(checkSymlink(python)).toContain("without the virtual environment's packages");
});

test("rejects Windows as a platform for node processes, and suggests alternatives", () => {
  expect(checkPlatform("win32")).toEndWith("; use WSL or --virtual");
  for (const platform of ["linux", "darwin"] as const) {
    expect(checkPlatform(platform)).toBeUndefined();
  }
});

/**
 * Builds a minimal 64-bit ELF executable: the file header, one PT_INTERP program header, and the
 * path of the loader. See elf(5) for the offsets.
 */
function elfFile(loader: string): Buffer {
  const headerSize = 64;
  const entrySize = 56;
  const start = headerSize + entrySize;
  const file = Buffer.alloc(start + loader.length + 1);
  const machine = process.arch === "arm64" ? 183 : 62;
  file.write("\x7fELF", "latin1");
  file.set([2, 1, 1], 4);
  file.writeUInt16LE(2, 16);
  file.writeUInt16LE(machine, 18);
  file.writeUInt32LE(1, 20);
  file.writeUInt32LE(headerSize, 32);
  file.writeUInt16LE(headerSize, 52);
  file.writeUInt16LE(entrySize, 54);
  file.writeUInt16LE(1, 56);
  file.writeUInt32LE(3, headerSize);
  file.writeUInt32LE(start, headerSize + 8);
  file.writeUInt32LE(loader.length + 1, headerSize + 32);
  file.write(loader, start);
  return file;
}

describe("findCompiler", () => {
  test.each([
    ["go run .", "go run"],
    ["go build -o node && ./node", "go build"],
    ["cargo +nightly run --release", "cargo +nightly run"],
    ["dotnet run", "dotnet run"],
    ["mvn -q exec:java", "mvn"],
    ["./gradlew -q run", "gradlew"],
    ["dotnet run --no-build", undefined],
    ["dotnet node.dll", undefined],
    ["java -jar gradle/node.jar", undefined],
    ["./tango run", undefined],
  ])("finds in the command %p: %p", (command, expected) => {
    expect(findCompiler(["/bin/sh", "-c", `cd "$0" && ${command} "$@"`, "/"])).toBe(expected);
  });

  test("searches a shell script, but not its comments or a script in another language", () => {
    const scripts = [
      "#!/usr/bin/env bash\nexec go run .",
      "#!/bin/sh\n# after go build\nexec ./node",
      "#!/usr/bin/env python3\ntsc = 1",
    ];
    const found = scripts.map((text) => findCompiler([script(text)]));
    expect(found).toEqual(["go run", undefined, undefined]);
  });
});
