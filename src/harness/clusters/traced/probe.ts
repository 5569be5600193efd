/** Checks that the kernel, and the container if there is one, let eddy trace child processes. */

import { explainLimit } from "../process/failures.ts";
import { SYS } from "./arch/index.ts";
import { close } from "./linux/files.ts";
import { SyscallError } from "./linux/libc.ts";
import { spawnTraced } from "./linux/spawn.ts";
import { ProcessTree } from "./process-tree.ts";
import { InputPipe } from "./stdio.ts";
import { TimerTable } from "./timer-table.ts";

const CONTAINER_HINT = "In a container, add --cap-add SYS_PTRACE to docker run";

/**
 * Starts a short-lived child process under ptrace, and tries each kernel feature that the tracer
 * needs. Returns a description of the problem if tracing does not work here, or undefined if
 * tracing works.
 */
export function findTracingProblem(): string | undefined {
  using cleanup = new DisposableStack();
  const stdin = cleanup.adopt(new InputPipe(), (pipe) => pipe.close());
  cleanup.defer(() => close(stdin.childFd));
  try {
    const pid = spawnTraced({
      command: ["true"],
      directory: "/",
      environment: {},
      stdio: [stdin.childFd],
      input: stdin.fd,
      syscalls: [SYS.futex],
    });
    const tree = cleanup.adopt(new ProcessTree(pid, new TimerTable()), (each) => each.killAll());
    for (const process of tree.processes) close(process.copyFile(0)!);
    return undefined;
  } catch (error) {
    return describeProblem(error);
  }
}

function describeProblem(error: unknown): string {
  const limit = explainLimit(error);
  if (limit !== undefined) return limit;
  if (!(error instanceof SyscallError)) {
    return `this system does not let eddy inspect its children (${String(error)}). ${CONTAINER_HINT}`;
  }
  if (error.code === "ENOSYS") {
    return `this kernel lacks the ${error.syscall} system call. Linux 5.6 or later has it. ${CONTAINER_HINT}`;
  }
  const yama = error.syscall === "ptrace" ? "; on a host, set kernel.yama.ptrace_scope to 1" : "";
  return `this system denies the ${error.syscall} system call. ${CONTAINER_HINT}${yama}`;
}
