/** Builds eddy's npm packages and installs them into a directory, without using the network. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { tarGz } from "../../src/packaging/archive.ts";
import { mainPackage, platformPackage, type Package } from "../../src/packaging/npm.ts";
import { TARGETS } from "../../src/packaging/build.ts";
import { executable } from "../support/executable.ts";
import { hasTools } from "../support/tools.ts";

/** Under WSL, PATH often has Windows' npm but no `node`. */
export const hasNpm: boolean = hasTools(["npm", "node"], "the tests of the npm packages");

/** The build targets that match this machine. On Linux, there is one for glibc and one for musl. */
const HOST_TARGETS = TARGETS.filter(
  ({ os, cpu }) => os === process.platform && cpu === process.arch,
);

/** Arguments that keep npm off the network and give it a cache in the working directory. */
export const OFFLINE: readonly string[] = [
  "--offline",
  "--no-audit",
  "--no-fund",
  "--cache",
  "cache",
];

export async function installPackages(directory: string): Promise<void> {
  writeFileSync(join(directory, "package.json"), "{}");
  // In place of eddy's executable, pack a script that runs the executable. The script behaves the
  // same, and is much faster to pack.
  const script = Buffer.from(`#!/bin/sh\nexec '${executable()}' "$@"\n`);
  const targets = HOST_TARGETS.filter(({ libc }) => libc !== "musl");
  const packages = [
    await mainPackage([]),
    ...targets.map((target) => platformPackage(target, script, [])),
  ];
  const archives = packages.map((each) => write(directory, each));
  run(directory, "npm", "install", ...OFFLINE, ...archives);
}

function write(directory: string, { archive, files }: Package): string {
  writeFileSync(join(directory, archive), tarGz(files));
  return `./${archive}`;
}

/** Runs a command and returns its stdout. If the command fails, throws an error with its output. */
export function run(directory: string, ...command: readonly string[]): string {
  const { stdout, stderr, exitCode } = Bun.spawnSync([...command], { cwd: directory });
  if (exitCode === 0) return stdout.toString();
  throw new Error(`${command.join(" ")}: ${stdout.toString()}${stderr.toString()}`);
}
