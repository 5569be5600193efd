/** Detects that eddy was suspended during a test, as by Ctrl+Z. */

import { closeSync, openSync } from "node:fs";
import { engine } from "../../harness/run/engine.bun.ts";

/**
 * Returns a function that stops watching, and tells whether the process was stopped and continued
 * meanwhile. Only the SIGCONT can be observed, so this ignores the usual ones that follow no stop:
 * from `timeout`, which also aborts `signal`, and from a terminal that closes under nohup.
 */
export async function watchForSuspension(signal: AbortSignal): Promise<() => boolean> {
  // Discard a SIGCONT that is still queued, such as one from while the previous test was checked.
  await engine.eventLoopTurn();
  const hadTerminal = hasTerminal();
  let wasContinued = false;
  const onContinue = (): void => void (wasContinued ||= hasTerminal() === hadTerminal);
  process.on("SIGCONT", onContinue);
  return () => {
    process.off("SIGCONT", onContinue);
    return wasContinued && !signal.aborted;
  };
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}
