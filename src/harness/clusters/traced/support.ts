/**
 * Finds out whether this system supports the tracer. The tracer is loaded on demand, because only
 * Linux can load it and because commands that do not need it start faster.
 */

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
    const { findTracingProblem } = await import("./probe.ts");
    return findTracingProblem();
  } catch (error) {
    return `tracing needs glibc, which could not be loaded (${String(error)})`;
  }
}
