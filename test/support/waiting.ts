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

/** True if the process is running. A zombie counts as dead, since it can linger for seconds. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return process.platform !== "linux" || !isZombie(pid);
  } catch {
    return false;
  }
}

/** The state field follows the program name, which is parenthesized and may contain anything. */
function isZombie(pid: number): boolean {
  const status = readFileSync(`/proc/${pid}/stat`, "utf8");
  return status.slice(status.lastIndexOf(")")).startsWith(") Z");
}
