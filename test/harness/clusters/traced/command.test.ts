/**
 * Tests `eddy test --virtual` with traced nodes, which are OS processes that eddy runs under
 * ptrace. The tests cover faults, diagnostics, limits and clean-up.
 */

import { describe, expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { checkTracing } from "../../../../src/harness/clusters/traced/support.ts";
import { compileBeforeAll } from "../../../support/compile.ts";
import { emptyDirectory, sharedDirectory } from "../../../support/directory.ts";
import { executable } from "../../../support/executable.ts";
import { startIn } from "../../../support/test-command.ts";
import { canTrace, compileC, isInstalled } from "../../../support/tracing.ts";
import { isAlive, until } from "../../../support/waiting.ts";
import { runTest } from "./run.ts";
import { ECHO, shellNode } from "./shell-node.ts";

const directory = emptyDirectory();

test("explains why tracing is unavailable on an unsupported OS or CPU", async () => {
  expect(await checkTracing("darwin", "arm64")).toBe("tracing needs Linux, and this is macOS");
  expect(await checkTracing("win32", "x64")).toBe("tracing needs Linux, and this is Windows");
  expect(await checkTracing("linux", "riscv64")).toContain("this one is riscv64");
});

describe.if(canTrace)("a traced node", () => {
  test("that runs with --durable keeps its data through kills and pauses", async () => {
    const faults = "--nemesis kill,pause,partition --nemesis-interval 1 --time-limit 5".split(" ");
    const node = ["--bin", executable(), "--", "--data-dir", ".", "--run-id", "test"];
    const options = "--virtual --seed 2 --durable --node-count 2 --rate 20".split(" ");
    const { exitCode, output } = await runTest(...options, ...faults, ...node);
    expect(output).toMatch(/faults .*\bkill/u);
    expect([exitCode, output]).toEqual([0, expect.stringContaining("Valid: no values lost (")]);
  });

  test("gets different random bytes after a restart", async () => {
    const node = shellNode(directory, "od -An -N8 -tx8 /dev/urandom >&2; init; sleep 100");
    const steps = ["--rate", "0", "--scenario", "1s kill n0; 2s restart n0"];
    await startIn(directory, [...ECHO, ...steps, ...node]).ended;
    const log = readFileSync(join(directory, "store/latest/node-logs/n0.log"), "utf8");
    expect(new Set(log.trim().split(/\s+/u)).size).toBe(2);
  });

  test.each([
    ["exits", "init; echo oops >&2; sleep 1; exit 7", /exited with code 7[^]*oops/u],
    ["is killed by a signal", "init; sleep 1; kill -s SEGV $$", /SIGSEGV/u],
    ["omits a newline", `reply '"type":"init_ok"'; sleep 100`, /without a trailing newline/u],
    [
      "omits a newline and then fills its stderr pipe",
      `reply '"type":"init_ok"'; printf '%0200000d' 0 >&2; sleep 100`,
      /without a trailing newline/u,
    ],
    ["closes stdout", "init; exec >&-; sleep 100", /closed stdout but is still running/u],
    ["closes stdin", "init; exec <&-; sleep 100", /closed stdin but is still running/u],
    ["prints non-JSON text", "echo hello; sleep 100", /not a valid message[^]*hello/u],
    [
      "prints non-JSON text forever",
      "exec yes 'a line of text'",
      /not a valid message[^]*a line of text/u,
    ],
    ["never replies", "sleep 100", /did not reply to init/u],
  ])("that %s gets the same diagnosis as in real time", async (_, script, expected) => {
    const { exitCode, output } = await runTest(...ECHO, ...shellNode(directory, script));
    expect([exitCode, output]).toEqual([3, expect.stringMatching(expected)]);
  });

  test("whose interpreter is missing gets the same diagnosis as in real time", async () => {
    const path = join(directory, "orphan");
    writeFileSync(path, "#!/no/such/shell\n", { mode: 0o755 });
    const { exitCode, output } = await runTest(...ECHO, "--bin", path);
    expect(exitCode).toBe(3);
    expect(output.replaceAll(/\s+/gu, " ")).toContain("an interpreter that does not exist");
  });

  test("that eddy cannot start for lack of file descriptors gets advice to raise ulimit -n", () => {
    const eddy = [
      executable(),
      "test",
      ...ECHO,
      "--node-count",
      "25",
      ...shellNode(directory, "sleep 100"),
    ];
    const limited = ["/bin/sh", "-c", 'ulimit -n 60 && exec "$@"', "sh", ...eddy];
    const { exitCode, stderr } = Bun.spawnSync(limited, { cwd: directory });
    expect([exitCode, stderr.toString()]).toEqual([3, expect.stringContaining("try: ulimit -n")]);
  });

  test("that hits a limit of the tracer gets advice to run without --virtual", async () => {
    const { exitCode, output } = await runTest(
      ...ECHO,
      ...shellNode(directory, "init; kill -s STOP $$"),
    );
    expect(exitCode).toBe(3);
    expect(output.replaceAll(/\s+/gu, " ")).toMatch(/Node n0 was stopped .* without --virtual/u);
  });

  test.each(["SIGINT", "SIGKILL"] as const)("is killed when eddy receives %s", async (signal) => {
    const pidFile = join(directory, "pids");
    const script = `sleep 1000 & echo $$ $! >${pidFile}.new; mv ${pidFile}.new ${pidFile}`;
    const run = startIn(directory, [
      ...ECHO,
      ...shellNode(directory, `${script}; while :; do :; done`),
    ]);
    await until(() => existsSync(pidFile));
    run.process.kill(signal);
    const { errors } = await run.ended;
    expect(run.process.signalCode).toBe(signal);
    expect(errors).not.toContain("busy loop");
    const pids = readFileSync(pidFile, "utf8").split(" ").map(Number);
    await until(() => !pids.some(isAlive));
  });
});

describe.if(canTrace && isInstalled("cc", "the container tests"))("in a container", () => {
  const container = join(sharedDirectory(), "container");
  compileBeforeAll(() => compileC(join(import.meta.dir, "container.c"), container));

  /** Runs a traced test under one of container.c's seccomp profiles, which imitate containers. */
  function runUnder(
    profile: string,
    node = ["--bin", executable()],
  ): readonly [exitCode: number, errors: string] {
    const eddy = [executable(), "test", ...ECHO, ...node];
    const { exitCode, stderr } = Bun.spawnSync([container, profile, ...eddy], { cwd: directory });
    return [exitCode, stderr.toString().replaceAll(/\s+/gu, " ")];
  }

  test.each([
    ["docker", "pidfd_getfd"],
    ["no-ptrace", "ptrace"],
  ])("tracing fails under the %s profile, and the error suggests --cap-add", (profile, call) => {
    const advice = `denies the ${call} system call. In a container, add --cap-add SYS_PTRACE`;
    expect(runUnder(profile)).toEqual([64, expect.stringContaining(advice)]);
  });

  test("the error blames --durable if a library node needs tracing only for that", () => {
    const echo = join(import.meta.dir, "../../../../src/examples/echo.ts");
    const [exitCode, errors] = runUnder("no-ptrace", ["--durable", "--bin", echo]);
    expect([exitCode, errors]).toEqual([64, expect.stringContaining("here: with --durable, ")]);
    expect(errors).not.toContain("Only programs");
  });

  test("tracing works with --cap-add SYS_PTRACE", () => {
    expect(runUnder("ptrace-cap")).toEqual([0, ""]);
  });
});
