/** Helpers for waiting on other processes. */

import { readFileSync } from "node:fs";

const TIMEOUT_MS = 30_000;

/** Polls until the condition holds. Throws on timeout. */
export async function until(isDone: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + TIMEOUT_MS;
  while (!isDone()) {
    if (performance.now() > deadlineMs) throw new Error(`Timed out waiting for ${isDone}`);
    await Bun.sleep(5);
  }
}

/**
 * True if the process is running. A zombie counts as dead, because a process that has exited can
 * stay a zombie for seconds before it is reaped.
 */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return process.platform !== "linux" || !isZombie(pid);
  } catch {
    return false;
  }
}

/**
 * Reads the process state from /proc. The state comes after the parenthesised program name. That
 * name can itself contain a ")", so this function searches for the last one.
 */
function isZombie(pid: number): boolean {
  const status = readFileSync(`/proc/${pid}/stat`, "utf8");
  return status.slice(status.lastIndexOf(")")).startsWith(") Z");
}
