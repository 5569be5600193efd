#!/usr/bin/env node
/**
 * The npm package's `eddy` command, which runs under Node.js. It launches the platform package's
 * executable with the same arguments and stdio, replacing itself through execve if it can.
 */

import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { constants } from "node:os";

const PLATFORM_PACKAGE = platformPackageName();
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

function platformPackageName(): string {
  const { platform, arch } = process;
  const os = platform === "win32" ? "windows" : platform;
  return `eddy-${os}-${arch}${platform === "linux" && isMusl() ? "-musl" : ""}`;
}

/** Node.js reports its glibc version but nothing about musl, so infer musl from the absence. */
function isMusl(): boolean {
  const report: unknown = process.report.getReport();
  return !JSON.stringify(report).includes('"glibcVersionRuntime"');
}

function executablePath(): string {
  const file = process.platform === "win32" ? "eddy.exe" : "eddy";
  try {
    return createRequire(import.meta.url).resolve(`${PLATFORM_PACKAGE}/${file}`);
  } catch {
    console.error(
      `eddy: the platform package ${PLATFORM_PACKAGE} is not installed. Install its tarball too, if one ` +
        "exists for this platform.",
    );
    process.exit(3);
  }
}

/**
 * Forwards signals to the child and exits as it does. Ctrl+C reaches the child directly as well, and
 * the child ignores the forwarded copy (see `abortOnSignal`).
 */
function runAsChild(path: string, args: readonly string[]): void {
  const child = spawn(path, args, { stdio: "inherit" });
  for (const signal of SIGNALS) {
    process.on(signal, () => {
      // On Windows, `kill` would terminate the child, which shares the console's events anyway.
      if (process.platform !== "win32") child.kill(signal);
    });
  }
  child.on("error", (error) => {
    console.error(`eddy: cannot run ${path}: ${error.message}`);
    process.exit(3);
  });
  child.on("exit", (code, signal) => {
    if (signal === "SIGINT") {
      // A shell aborts a loop only if its child died of the signal.
      process.removeAllListeners(signal);
      process.kill(process.pid, signal);
    }
    process.exit(code ?? 128 + (signal === null ? 0 : constants.signals[signal]));
  });
}

const path = executablePath();
const args = process.argv.slice(2);
// process.execve was added in Node.js 23.11 and is unavailable on Windows.
if (typeof process.execve === "function" && process.platform !== "win32") {
  process.execve(path, [path, ...args], process.env);
} else {
  runAsChild(path, args);
}
