/**
 * Kills the nodes if the harness dies without cleaning up, even if it dies of SIGKILL. Most nodes
 * would exit anyway, on reading EOF from stdin. But without the watchdog, a node that is paused or
 * is not reading stdin would be orphaned.
 *
 * The watchdog is a detached shell that reads lists of process groups from a pipe. The OS closes
 * the pipe when the harness ends for any reason, and the shell then kills the groups in the last
 * list that it received. A node can still be orphaned if the harness is killed between spawning the
 * node and registering it here.
 */

import { existsSync } from "node:fs";

const SHELL = "/bin/sh";

const SCRIPT = `trap "" INT TERM HUP
while read -r line; do groups=$line; done
for group in $groups; do kill -KILL "-$group"; done`;

export interface Watchdog {
  /** Replaces the list of process groups. The watchdog kills these groups if the harness dies. */
  watch(groups: readonly number[]): void;
  /** Stops the watchdog without killing any group. */
  close(): void;
}

/**
 * On a system without a shell, the watchdog does nothing. The only children there are the workers
 * of a search in virtual time, which exit when their parent disconnects.
 */
export function startWatchdog(): Watchdog {
  if (process.platform === "win32" || !existsSync(SHELL)) return { watch() {}, close() {} };
  const shell = Bun.spawn([SHELL, "-c", SCRIPT], {
    cwd: "/",
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  shell.unref();
  return {
    watch(groups) {
      shell.stdin.write(`${groups.join(" ")}\n`);
      // No need to await: the list is far smaller than the pipe's buffer.
      void shell.stdin.flush();
    },
    close: () => shell.kill("SIGKILL"),
  };
}
