/**
 * The platforms that `make dist` builds for, and executables for them out of Bun's own, which the npm
 * registry has. There is one executable for all x64 processors: Bun's needs SSE4.2 and looks at run time
 * for more, and the registry's `-baseline` is the same file.
 */

import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import packageJson from "../../package.json";

const ROOT = join(import.meta.dir, "../..");

export interface Target {
  /** As in the archive's name. */
  readonly name: string;
  /** The package of Bun for it, in the registry's scope @oven. */
  readonly runtime: string;
  /** As npm names them. */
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
 * Installs Bun for all platforms within `folder` and returns the folder of the packages. Bun checks
 * what it downloads against the hashes of the lock file.
 */
export function installRuntimes(directory: string): string {
  mkdirSync(directory, { recursive: true });
  for (const file of ["package.json", "bun.lock"]) {
    cpSync(join(import.meta.dir, "runtimes", file), join(directory, file));
  }
  runBun(["install", "--frozen-lockfile", "--os=*", "--cpu=*", "--libc=*"], directory);
  return join(directory, "node_modules/@oven");
}

/** Compiles eddy for `target` into `folder` and returns the executable's path. */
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

/** Runs Bun with these arguments. Throws with its words if it fails. */
function runBun(args: readonly string[], directory: string): void {
  const { exitCode, stderr, stdout } = Bun.spawnSync([process.execPath, ...args], {
    cwd: directory,
  });
  if (exitCode === 0) return;
  throw new Error(`bun ${args.join(" ")} failed:\n${stdout.toString()}${stderr.toString()}`);
}
