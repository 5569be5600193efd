/**
 * Tests eddy.sh, the `eddy` command of a package installed from git. The tests use a fake `make`.
 */

import { beforeEach, expect, test } from "bun:test";
import { chmodSync, cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory } from "../support/directory.ts";

const directory = emptyDirectory();
const BUILD_NOTICE = "eddy: building the executable (first run only)\n";

function writeProgram(path: string, text: string): void {
  writeFileSync(path, `#!/bin/sh\n${text}\n`);
  chmodSync(path, 0o755);
}

beforeEach(() => {
  mkdirSync(`${directory}/package/src/packaging`, { recursive: true });
  const command = join(import.meta.dir, "../../src/packaging/eddy.sh");
  cpSync(command, `${directory}/package/src/packaging/eddy.sh`);
  writeProgram(`${directory}/package/built`, 'echo "runs $1"');
  // Invoked as: make -s -C DIR dist/eddy
  writeProgram(`${directory}/make`, 'cp "$3/built" "$3/dist/eddy"');
});

function runScript(): readonly [exitCode: number, output: string, errors: string] {
  const { exitCode, stdout, stderr } = Bun.spawnSync(["package/src/packaging/eddy.sh", "test"], {
    cwd: directory,
    env: { PATH: `${directory}:/usr/bin:/bin` },
  });
  return [exitCode, stdout.toString(), stderr.toString()];
}

test("builds the executable on the first run only", () => {
  expect(runScript()).toEqual([0, "runs test\n", BUILD_NOTICE]);
  expect(runScript()).toEqual([0, "runs test\n", ""]);
});

test("a failed build exits with 3, not with a verdict's exit code", () => {
  writeProgram(`${directory}/make`, "echo 'no Bun' >&2; exit 2");
  expect(runScript()).toEqual([3, "", `${BUILD_NOTICE}no Bun\n`]);
});

test("if the package is not writable, skips the build and suggests sudo", () => {
  // Create a file named `dist`, so that the directory cannot be created. A read-only directory
  // would not do, because the root user could still write to it.
  writeFileSync(`${directory}/package/dist`, "");
  const [exitCode, output, errors] = runScript();
  expect([exitCode, output]).toEqual([3, ""]);
  expect(errors).toEndWith("/package is not writable.\nRun this once: sudo eddy --version\n");
});
