/**
 * Cross-compiles eddy for each release platform, using the Bun runtimes published on npm. There is
 * no separate x64 build for older CPUs, because Bun requires only SSE4.2 and detects newer
 * extensions at run time. Bun's `-baseline` package, which is meant for older CPUs, contains the
 * same binary as the regular package.
 */

import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import packageJson from "../../package.json";

const ROOT = join(import.meta.dir, "../..");

export interface Target {
  /** The platform suffix in archive and package names. */
  readonly name: string;
  /** The name of Bun's package for this platform, in the @oven scope. */
  readonly runtime: string;
  /** `os`, `cpu` and `libc` take the same values as the package.json fields with those names. */
  readonly os: "darwin" | "linux" | "win32";
  readonly cpu: "arm64" | "x64";
  readonly libc?: "glibc" | "musl";
}

export const TARGETS: readonly Target[] = [
  { name: "linux-x64", runtime: "bun-linux-x64", os: "linux", cpu: "x64", libc: "glibc" },
  { name: "linux-x64-musl", runtime: "bun-linux-x64-musl", os: "linux", cpu: "x64", libc: "musl" },
  { name: "linux-arm64", runtime: "bun-linux-aarch64", os: "linux", cpu: "arm64", libc: "glibc" },
  { name: "darwin-arm64", runtime: "bun-darwin-aarch64", os: "darwin", cpu: "arm64" },
  { name: "darwin-x64", runtime: "bun-darwin-x64", os: "darwin", cpu: "x64" },
  { name: "windows-x64", runtime: "bun-windows-x64", os: "win32", cpu: "x64" },
];

export function executableName({ os }: Target): string {
  return os === "win32" ? "eddy.exe" : "eddy";
}

/**
 * Installs the Bun runtime for every platform under `directory`, and returns the directory that
 * holds the packages. Downloads are verified against the hashes in the lock file.
 */
export function installRuntimes(directory: string): string {
  mkdirSync(directory, { recursive: true });
  for (const file of ["package.json", "bun.lock"]) {
    cpSync(join(import.meta.dir, "runtimes", file), join(directory, file));
  }
  runBun(["install", "--frozen-lockfile", "--os=*", "--cpu=*", "--libc=*"], directory);
  return join(directory, "node_modules/@oven");
}

/**
 * Compiles eddy for `target` into `directory` and returns the executable's path. `runtimes` is the
 * directory that `installRuntimes` returned.
 */
export function compile(target: Target, runtimes: string, directory: string): string {
  const name = executableName(target);
  const path = join(directory, name);
  const runtime = join(runtimes, target.runtime, "bin", target.os === "win32" ? "bun.exe" : "bun");
  mkdirSync(directory, { recursive: true });
  const [, ...options] = packageJson.scripts.compile.split(" ");
  const crossOptions = [`--target=bun-${target.name}`, `--compile-executable-path=${runtime}`];
  runBun([...options, ...crossOptions, "--outfile", path], ROOT);
  return path;
}

/** Runs Bun, and throws with its output if it fails. */
function runBun(args: readonly string[], directory: string): void {
  const { exitCode, stderr, stdout } = Bun.spawnSync([process.execPath, ...args], {
    cwd: directory,
  });
  if (exitCode === 0) return;
  throw new Error(`bun ${args.join(" ")} failed:\n${stdout.toString()}${stderr.toString()}`);
}
