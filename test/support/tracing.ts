/** Prerequisites of the tests that trace processes. Each missing one is named once per test file. */

import { checkTracing } from "../../src/tester/system.ts";

const obstacle = await checkTracing();
if (obstacle !== undefined) console.warn(`Tracer tests skipped: ${obstacle}.`);

export const canTrace: boolean = obstacle === undefined;

export function isInstalled(command: string, neededFor: string): boolean {
  if (Bun.which(command) !== null) return true;
  if (canTrace) console.warn(`Skipped ${neededFor}: ${command} is not installed.`);
  return false;
}

export function compileC(source: string, output: string): void {
  const { success, stderr } = Bun.spawnSync(["cc", "-w", "-pthread", "-o", output, source, "-lrt"]);
  if (!success) throw new Error(`Cannot compile ${source}:\n${stderr.toString()}`);
}
