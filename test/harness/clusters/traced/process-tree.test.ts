/**
 * Kills a traced shell while it is in the ptrace stop that reports its fork. At that moment the
 * child exists, but the tracer does not know the child's ID yet.
 */

import { describe, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import type { CycleCounter } from "../../../../src/harness/clusters/traced/arch/architecture.ts";
import type { Thread } from "../../../../src/harness/clusters/traced/tracee.ts";
import { canTrace } from "../../../support/tracing.ts";

/**
 * Emulates a read of the CPU's cycle counter, so that the thread can continue. The dynamic loader
 * reads the counter, and under the tracer each such read causes a CPU fault.
 */
function skipCycleCounterRead(thread: Thread, counter: CycleCounter): void {
  const { registers, process } = thread;
  thread.loadRegisters();
  const code = process.memory.read(registers.instructionPointer, counter.instructionBytes);
  expect(counter.emulate(registers, code, 0)).toBe(true);
  thread.storeRegisters();
}

describe.if(canTrace)("a process tree", () => {
  test("leaves no child behind when a process is killed before its fork is reported", async () => {
    // These modules are imported here because they fail to load on systems other than Linux, where
    // this test is skipped.
    const { ARCH } = await import("../../../../src/harness/clusters/traced/arch/index.ts");
    const { close } = await import("../../../../src/harness/clusters/traced/linux/files.ts");
    const ptrace = await import("../../../../src/harness/clusters/traced/linux/ptrace.ts");
    const spawn = await import("../../../../src/harness/clusters/traced/linux/spawn.ts");
    const trees = await import("../../../../src/harness/clusters/traced/process-tree.ts");
    const { InputPipe } = await import("../../../../src/harness/clusters/traced/stdio.ts");
    const timers = await import("../../../../src/harness/clusters/traced/timer-table.ts");

    using cleanup = new DisposableStack();
    const stdin = cleanup.adopt(new InputPipe(), (pipe) => pipe.close());
    cleanup.defer(() => close(stdin.childFd));
    const pid = spawn.spawnTraced({
      command: ["/bin/sh", "-c", "read -r line & wait"],
      directory: "/",
      environment: {},
      stdio: [stdin.childFd],
      input: stdin.fd,
      syscalls: [],
    });
    const tree = new trees.ProcessTree(pid, new timers.TimerTable());
    const thread = tree.threads[0]!;
    for (;;) {
      ptrace.resume(pid);
      const status = ptrace.waitUninterrupted(pid);
      expect(ptrace.isStopped(status)).toBe(true);
      if (ptrace.stopEvent(status) === ptrace.EVENT_FORK) break;
      if (ptrace.stopEvent(status) === ptrace.EVENT_EXEC) thread.process.reopenMemory();
      else skipCycleCounterRead(thread, ARCH.cycleCounter!);
    }
    const childPath = `/proc/${ptrace.createdThreadId(pid)}`;
    expect(existsSync(childPath)).toBe(true);

    process.kill(pid, "SIGKILL");
    expect(tree.addCreatedBy(thread)).toBeUndefined();
    tree.killAll();
    expect(ptrace.pollThread(-pid)).toBe(ptrace.NO_SUCH_THREAD);
  });
});
