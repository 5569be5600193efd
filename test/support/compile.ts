/** Compiles fixtures outside the tests that use them. */

import { beforeAll } from "bun:test";

/** With an empty cache, Go first compiles its standard library, in competition with other tests. */
const COMPILE_TIMEOUT_MS = 600_000;

/** Calls `compile` before the tests of the enclosing file or `describe` block. */
export function compileBeforeAll(compile: () => void): void {
  beforeAll(compile, COMPILE_TIMEOUT_MS);
}

/** Runs a build command and returns its stdout. If the command fails, throws with its stderr. */
export function runBuild(...words: readonly string[]): string {
  const { success, stdout, stderr } = Bun.spawnSync([...words]);
  if (!success) throw new Error(`${words.join(" ")} failed:\n${stderr.toString()}`);
  return stdout.toString();
}
