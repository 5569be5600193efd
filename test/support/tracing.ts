/**
 * Checks the prerequisites of the tracer's tests, and prints a warning for each prerequisite that
 * is missing.
 */

import { checkTracing } from "../../src/harness/clusters/traced/support.ts";
import { runBuild } from "./compile.ts";
import { hasTools } from "./tools.ts";

const unavailableReason = await checkTracing();
if (unavailableReason !== undefined) console.warn(`Tracer tests skipped: ${unavailableReason}.`);

export const canTrace: boolean = unavailableReason === undefined;

/** True if `command` can be used. `neededFor` names the tests that are skipped without it. */
export function isInstalled(command: string, neededFor: string): boolean {
  if (!hasTools([command], neededFor)) return false;
  if (!lacksToolchain(command)) return true;
  console.warn(`Skipped ${neededFor}: ${command} has no toolchain.`);
  return false;
}

/** rustup's `rustc` is only a proxy for a toolchain in the home directory, which may be empty. */
function lacksToolchain(command: string): boolean {
  return command === "rustc" && !Bun.spawnSync([command, "--version"]).success;
}

export function compileC(source: string, output: string): void {
  runBuild("cc", "-w", "-pthread", "-o", output, source, "-lrt");
}
