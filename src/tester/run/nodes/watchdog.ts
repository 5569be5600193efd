/**
 * Kills the nodes if the harness dies without cleaning up, even by SIGKILL.
 *
 * A detached shell reads a pipe from this process. The OS closes the pipe however the process ends, and
 * the shell then kills the last list of process groups it received. Most nodes exit on EOF anyway, but
 * one that is paused or not reading stdin would be orphaned. That can still happen if the harness is
 * killed between spawning a node and registering it here.
 */

const SCRIPT = `trap "" INT TERM HUP
while read -r line; do groups=$line; done
for group in $groups; do kill -KILL "-$group"; done`;

export interface Watchdog {
  /** Replaces the list of process groups to kill when this process dies. */
  watch(groups: readonly number[]): void;
  /** Stops the watchdog without killing any group. */
  close(): void;
}

export function startWatchdog(): Watchdog {
  const shell = Bun.spawn(["/bin/sh", "-c", SCRIPT], {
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
