/**
 * A helper for the tests and benchmarks of the tracer, which runs executables in virtual time. The
 * helper runs `eddy test`, and returns the command's output and result files.
 */

import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../../support/process.ts";

export interface TestRun {
  readonly exitCode: number;
  /** stdout followed by stderr. */
  readonly output: string;
  /** The contents of journal.jsonl, which lists every message with its time. */
  readonly journal: string;
  /** The contents of results.json. */
  readonly results: string;
  readonly wallSeconds: number;
}

export async function runTest(...args: readonly string[]): Promise<TestRun> {
  using store = mkdtempDisposableSync(join(tmpdir(), "eddy-traced-"));
  const startMs = performance.now();
  const { exitCode, output, errors } = await runCommand("test", "--store", store.path, ...args);
  const wallSeconds = (performance.now() - startMs) / 1000;
  function read(name: string): string {
    const path = join(store.path, "latest", name);
    return Bun.file(path).size > 0 ? readFileSync(path, "utf8") : "";
  }
  const journal = read("journal.jsonl");
  return { exitCode, output: output + errors, journal, results: read("results.json"), wallSeconds };
}
