/**
 * Checks the prerequisites of the tracer's tests, and prints a warning for each prerequisite that
 * is missing.
 */

import { checkTracing } from "../../src/tester/system.ts";

const unavailableReason = await checkTracing();
if (unavailableReason !== undefined) console.warn(`Tracer tests skipped: ${unavailableReason}.`);

export const canTrace: boolean = unavailableReason === undefined;

/** True if `command` is on PATH. `neededFor` names the tests that are skipped without it. */
export function isInstalled(command: string, neededFor: string): boolean {
  if (Bun.which(command) !== null) return true;
  if (canTrace) console.warn(`Skipped ${neededFor}: ${command} is not installed.`);
  return false;
}

export function compileC(source: string, output: string): void {
  const { success, stderr } = Bun.spawnSync(["cc", "-w", "-pthread", "-o", output, source, "-lrt"]);
  if (!success) throw new Error(`Cannot compile ${source}:\n${stderr.toString()}`);
}
