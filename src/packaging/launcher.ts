#!/usr/bin/env node
/**
 * The npm package's `eddy` command, which runs under Node.js. The real executable is in a separate
 * package for each platform, and this script launches it with the same arguments and stdio. Where
 * execve is available, the executable replaces this process. Otherwise it runs as a child.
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

/**
 * Node.js has no direct way to detect musl. This function assumes musl if the process's diagnostic
 * report lists no glibc version.
 */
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
 * Runs the executable as a child process, forwards signals to it, and exits with the same status.
 * On Unix, Ctrl+C reaches the child twice: once from the terminal and once from this script. The
 * child ignores the duplicate (see `abortOnSignal` in src/cli/exit.ts).
 */
function runAsChild(path: string, args: readonly string[]): void {
  const child = spawn(path, args, { stdio: "inherit" });
  for (const signal of SIGNALS) {
    process.on(signal, () => {
      // Do not forward on Windows, where `kill` would terminate the child at once. The child gets
      // Ctrl+C from the console anyway.
      if (process.platform !== "win32") child.kill(signal);
    });
  }
  child.on("error", (error) => {
    console.error(`eddy: cannot run ${path}: ${error.message}`);
    process.exit(3);
  });
  child.on("exit", (code, signal) => {
    if (signal === "SIGINT") {
      // Re-raise SIGINT. If this command runs in a shell loop, Ctrl+C aborts the loop only if the
      // command dies of SIGINT.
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
