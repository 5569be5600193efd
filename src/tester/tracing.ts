/**
 * Loads the tracer, which runs executables in virtual time. It is loaded on demand for two reasons:
 * commands that do not need it start faster, and only Linux can load it.
 */

import { type runTraced as RunTraced } from "./traced.ts";

export { TracerLimit } from "./run/nodes/traced/limit.ts";

const SUPPORTED_ARCHITECTURES: ReadonlySet<string> = new Set(["x64", "arm64"]);

const SYSTEM_NAMES: Partial<Record<NodeJS.Platform, string>> = {
  darwin: "macOS",
  win32: "Windows",
};

/**
 * Returns undefined if tracing works on this system. Otherwise returns a clause that says why it
 * does not, such as "tracing needs Linux, and this is macOS".
 */
export async function checkTracing(
  platform: NodeJS.Platform = process.platform,
  architecture: string = process.arch,
): Promise<string | undefined> {
  if (platform !== "linux") {
    return `tracing needs Linux, and this is ${SYSTEM_NAMES[platform] ?? platform}`;
  }
  if (!SUPPORTED_ARCHITECTURES.has(architecture)) {
    return `tracing needs an x86-64 or arm64 processor, and this one is ${architecture}`;
  }
  try {
    const { findTracingProblem } = await import("./traced.ts");
    return findTracingProblem();
  } catch (error) {
    return `tracing needs glibc, which could not be loaded (${String(error)})`;
  }
}

/** Loads the tracer, and calls `runTraced` in traced.ts. Call `checkTracing` first. */
export const runTraced: typeof RunTraced = async (...args) => {
  const traced = await import("./traced.ts");
  return traced.runTraced(...args);
};
