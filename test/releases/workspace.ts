/**
 * Sets up a temporary directory with the recorded files of every past release. Commands and
 * programs that run there use the current version of eddy.
 */

import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { executable } from "../support/executable.ts";

const ROOT = join(import.meta.dir, "../..");

/** Matches the releases that are named after a version rather than a commit. */
const VERSION = /^\d+\.\d+\.\d+$/u;

/**
 * The contents of a data directory's `kept.json`: the values that are stored in the directory, and
 * how to start a node that uses the directory.
 */
export interface StoredValues {
  /** Alternative argument strings. With each string, the node must recover every value. */
  readonly args: readonly string[];
  /** The `--run-id` with which the values were stored. */
  readonly run: string;
  readonly nodes: readonly string[];
  /** The JSON text of each value. */
  readonly values: readonly string[];
}

/** A line of `runs.jsonl`: a stored run's name, and the run's JSON files, keyed by file name. */
interface Run {
  readonly name: string;
  readonly [file: string]: unknown;
}

interface CommandResult {
  readonly exitCode: number;
  readonly output: string;
  readonly errors: string;
}

/** Creates the temporary directory and returns its path. */
export function unpackReleases(): string {
  const directory = mkdtempSync(join(realpathSync(tmpdir()), "eddy-releases-"));
  cpSync(import.meta.dir, directory, { recursive: true });
  for (const file of find(directory, "runs.jsonl")) unpack(directory, dirname(file));
  mkdirSync(join(directory, "node_modules"));
  symlinkSync(ROOT, join(directory, "node_modules/eddy"));
  mkdirSync(join(directory, "bin"));
  // The recorded command lines call `bun`, but the running binary may be named bun.exe. This link
  // makes the binary available under the expected name.
  symlinkSync(process.execPath, join(directory, "bin/bun"));
  return directory;
}

/** True if `release` would inherit a program with this name and exactly this text. */
export function isInherited(release: string, name: string, text: string): boolean {
  const paths = inheritedPrograms(release).map((source) => join(source, name));
  const inherited = paths.find(existsSync);
  return inherited !== undefined && readFileSync(inherited, "utf8") === text;
}

/**
 * The directories from which a release takes the programs that it does not store, in order of
 * precedence: those of earlier versions, newest first, and then common/.
 */
function inheritedPrograms(release: string): readonly string[] {
  const versions = readdirSync(import.meta.dir).filter((name) => VERSION.test(name));
  const earlier = VERSION.test(release)
    ? versions.filter((version) => Bun.semver.order(version, release) < 0)
    : [];
  return [...earlier.toSorted(Bun.semver.order).toReversed(), "common"]
    .map((name) => join(import.meta.dir, name, "programs"))
    .filter(existsSync);
}

/** Copies the files that a release shares with others, and writes the JSON files of each run. */
function unpack(directory: string, release: string): void {
  const copyMissing = (source: string, path: string): void =>
    cpSync(source, join(directory, release, path), { recursive: true, force: false });
  const copyCommon = (path: string): void => copyMissing(join(directory, "common", path), path);
  for (const source of inheritedPrograms(release)) copyMissing(source, "programs");
  copyCommon("data");
  for (const line of readLines(join(directory, release, "runs.jsonl"))) {
    const { name, ...files }: Run = JSON.parse(line);
    copyCommon(`store/${name}`);
    for (const [file, content] of Object.entries(files)) {
      const path = join(directory, release, "store", name, file);
      writeFileSync(path, `${JSON.stringify(content, null, 2)}\n`);
    }
  }
}

/**
 * Finds the files that match a glob in any release. The returned paths are relative to `directory`,
 * so each path starts with the name of a release.
 */
export function find(directory: string, pattern: string): readonly string[] {
  const files = [...new Bun.Glob(`*/${pattern}`).scanSync(directory)];
  return files.filter((file) => !file.startsWith("common/")).toSorted();
}

export function readLines(path: string): readonly string[] {
  return readFileSync(path, "utf8").trimEnd().split("\n");
}

/** Runs a shell command line in a release's directory. */
export async function runLine(directory: string, line: string): Promise<CommandResult> {
  const searchPath = [dirname(executable()), join(directory, "../bin"), process.env["PATH"]];
  const child = Bun.spawn(["sh", "-c", line], {
    cwd: directory,
    env: { ...process.env, PATH: searchPath.join(":") },
    stdin: "ignore",
    stdout: "pipe",
    stderr: "pipe",
  });
  const [output, errors] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  return { exitCode: await child.exited, output, errors };
}
