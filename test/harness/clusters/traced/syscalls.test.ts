/**
 * Compares the tracer's system call handlers with the real kernel, using the cases in syscalls.c.
 */

import { describe, expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { compileBeforeAll } from "../../../support/compile.ts";
import { sharedDirectory } from "../../../support/directory.ts";
import { canTrace, compileC, isInstalled } from "../../../support/tracing.ts";
import { type Trace, trace, type TraceOptions } from "./trace.ts";

describe.if(canTrace && isInstalled("cc", "the system call tests"))("traced system calls", () => {
  const directory = sharedDirectory();
  const program = join(directory, "syscalls");
  compileBeforeAll(() => compileC(join(import.meta.dir, "syscalls.c"), program));

  function run(name: string, options: Partial<TraceOptions> = {}): Promise<Trace> {
    return trace([program, name], { logDirectory: directory, ...options });
  }

  test.each([
    "clocks",
    "sleeps",
    "busy_waits",
    "futexes",
    "shared_futex",
    "reads",
    "sockets",
    "locks",
    "polls",
    "selects",
    "epolls",
    "interruptions",
    "restarts",
    "signal_masks",
    "alarms",
    "posix_timers",
    "timerfds",
    "children",
    "leader_exit",
    "exec_from_thread",
    "timers_across_exec",
    "exit_from_thread",
    "crash",
    "segfault",
    "long_output",
    "nonblocking_output",
    "random_sources",
    "parent_death",
    "loopback_tcp",
  ])("%s: behaves as on the real kernel", async (name) => {
    const real = Bun.spawnSync([program, name], { cwd: directory });
    const expected = {
      stdout: real.stdout.toString(),
      exitCode: real.exitCode,
      signal: real.signalCode ?? null,
    };
    // syscalls.c exits with 64 if it has no case of this name.
    expect(real.exitCode).not.toBe(64);
    for (const seed of [1, 2, 3]) expect<unknown>(await run(name, { seed })).toEqual(expected);
  });

  test("a day's sleep takes a day on the node's clock", async () => {
    expect((await run("long_sleep")).stdout).toBe("86400\n");
  });

  test("if a long sleep would end up to 1 ms before another thread's sleep, both end together", async () => {
    // The case prints the durations of three sleeps in microseconds. Only the first sleep is
    // extended. The second ends a full 2 ms before the other thread's sleep, and the third is not a
    // long sleep.
    expect((await run("nearby_sleeps")).stdout).toBe("100800\n100000\n2000\n");
  });

  test("the system calls with which a JVM cleans up files do not affect the rest of the run", async () => {
    expect(await run("cleanup_then_entropy")).toEqual(await run("entropy"));
  });

  test("the seed and the node's name determine random bytes and thread order", async () => {
    const { stdout } = await run("entropy");
    expect((await run("entropy")).stdout).toBe(stdout);
    const lines = stdout.trimEnd().split("\n");
    for (const other of [{ seed: 2 }, { name: "n1" }]) {
      const otherLines = (await run("entropy", other)).stdout.trimEnd().split("\n");
      for (const index of [0, 1, 2, 3, -1]) expect(otherLines.at(index)).not.toBe(lines.at(index));
    }
  });

  test("200,000 clock reads take a few milliseconds on the node's clock", async () => {
    const durationsMs = (await run("many_clock_reads")).stdout.trimEnd().split("\n").map(Number);
    expect(durationsMs).toHaveLength(3);
    expect(Math.max(...durationsMs)).toBeLessThan(20);
  });

  test("a node sees two CPUs, although it is pinned to one", async () => {
    expect((await run("cpu_count")).stdout.match(/(?<== ).*/gu)).toEqual(["0", "2", "0"]);
  });

  test("a new file does not look old", async () => {
    expect(Number.parseInt((await run("file_age")).stdout, 10)).toBeLessThanOrEqual(0);
  });

  test("sets default environment variables for .NET and Go", async () => {
    const command = ["/bin/sh", "-c", "echo $DOTNET_EnableDiagnostics $GOMAXPROCS"] as const;
    const { DOTNET_EnableDiagnostics = "0", GOMAXPROCS = "1" } = process.env;
    const { stdout } = await trace(command, { logDirectory: directory });
    expect(stdout).toBe(`${DOTNET_EnableDiagnostics} ${GOMAXPROCS}\n`);
  });

  test("nodes start at different times, even without jitter", async () => {
    const first = await run("start_time");
    expect((await run("start_time", { name: "n1" })).stdout).not.toBe(first.stdout);
  });

  test.each([
    ["stop_itself", "Node n0 was stopped by a signal"],
    ["duplicated_timerfd", "Node n0 uses a duplicated or inherited timerfd"],
  ])("%s: is reported as unsupported in virtual time", async (name, message) => {
    await expect(run(name)).rejects.toThrow(message);
  });

  test("if a thread blocks in the kernel, the error names the node and the system call", async () => {
    await expect(run("write_to_full_pipe", { name: "n3" })).rejects.toThrow(
      "Node n3 is blocked in system call write",
    );
  });

  test("tracing leaves no file descriptor open", async () => {
    await run("children");
    const before = readdirSync("/proc/self/fd").length;
    for (const name of ["children", "timerfds", "polls", "crash", "exec_from_thread"])
      await run(name);
    expect(readdirSync("/proc/self/fd").length).toBeLessThanOrEqual(before);
  });
});
