/**
 * Builds the programs that the benchmark compares, and measures their resource usage. A baseline is
 * a simple node, kept in baselines/, against which eddy is compared.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import packageJson from "../../../package.json";
import { runBuild } from "../../support/compile.ts";

const BASELINES = join(import.meta.dir, "baselines");

export const TEMP_DIR: string = mkdtempSync(join(tmpdir(), "eddy-bench-"));

/** A program to measure, and the command that starts it. */
export interface Runner {
  readonly name: string;
  readonly command: readonly string[];
}

export interface Usage {
  /** User plus system CPU time. */
  readonly seconds: number;
  /** Peak resident memory. */
  readonly bytes: number;
}

export function removeTempDir(): void {
  rmSync(TEMP_DIR, { recursive: true });
}

/**
 * Returns two runners for an eddy executable: one with its default strategy, and one with `relay`,
 * which is the strategy that the baselines implement.
 */
export function eddyRunners(name: string, path: string): Runner[] {
  return [
    { name: `${name} default`, command: [path] },
    { name: `${name} relay`, command: [path, "--strategy", "relay"] },
  ];
}

/** The Bun baseline, and the Node.js baseline if `node` is installed. */
export function idiomaticRunners(): Runner[] {
  const bun = { name: "Bun", command: [process.execPath, join(BASELINES, "idiomatic-bun.ts")] };
  const node = { name: "Node.js", command: ["node", join(BASELINES, "idiomatic-node.mjs")] };
  return isInstalled("node") ? [bun, node] : [bun];
}

/** Compiles the baseline that is written in C. Returns undefined if there is no C compiler. */
export function compileReference(): Runner | undefined {
  if (!isInstalled("cc")) return undefined;
  const path = join(TEMP_DIR, "reference");
  runBuild("cc", "-O2", "-o", path, join(BASELINES, "reference.c"));
  return { name: "C", command: [path] };
}

/** Compiles a baseline with the same flags that are used to compile eddy. */
export function compileBaseline(name: "floor" | "smallest"): Runner {
  const path = join(TEMP_DIR, name);
  const replacements = new Map([
    ["src/main.ts", join(BASELINES, `${name}.ts`)],
    ["dist/eddy", path],
  ]);
  const args = packageJson.scripts.compile.split(" ").slice(1);
  runBuild(process.execPath, ...args.map((arg) => replacements.get(arg) ?? arg));
  return { name, command: [path] };
}

/** Runs a program on an input file, with pipes for stdin and stdout as in a real cluster. */
export async function measureUsage(runner: Runner, input: string): Promise<Usage> {
  const stdin = join(TEMP_DIR, "stdin");
  const stdout = join(TEMP_DIR, "stdout");
  runBuild("sh", "-c", `rm -f '${stdin}' '${stdout}'; mkfifo '${stdin}' '${stdout}'`);
  const feeder = Bun.spawn(["sh", "-c", `exec cat '${input}' > '${stdin}'`]);
  const reader = Bun.spawn(["sh", "-c", `exec cat < '${stdout}' > /dev/null`]);
  const child = Bun.spawn([...runner.command], {
    stdin: Bun.file(stdin),
    stdout: Bun.file(stdout),
    stderr: "ignore",
  });
  await Promise.all([child.exited, feeder.exited, reader.exited]);
  if (child.exitCode !== 0) throw new Error(`${runner.name} exited with code ${child.exitCode}`);
  const usage = child.resourceUsage();
  if (usage === undefined) throw new Error(`Cannot measure ${runner.name}`);
  return { seconds: Number(usage.cpuTime.total) / 1e6, bytes: usage.maxRSS };
}

function isInstalled(program: string): boolean {
  return Bun.which(program) !== null;
}
