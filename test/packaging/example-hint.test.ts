/**
 * If the built-in node does not support a workload, eddy suggests an example node. These tests
 * check that eddy finds the examples in each kind of installation.
 */

import { expect, test } from "bun:test";
import { copyFileSync, linkSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { emptyDirectory } from "../support/directory.ts";
import { executable } from "../support/executable.ts";

const directory = emptyDirectory();

/**
 * Installs the executable at `program` and an empty example file at `example`. Then asks eddy to
 * test a workload that the built-in node does not support, and returns the hint from stderr.
 */
function hintAfterInstall(program: string, example?: string, cwd = "."): string {
  for (const path of [program, example ?? program]) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
  }
  if (example !== undefined) writeFileSync(join(directory, example), "");
  // Use a hard link. With a symlink, eddy would look for the examples beside the symlink's target.
  try {
    linkSync(executable(), join(directory, program));
  } catch {
    // Hard links cannot cross file systems.
    copyFileSync(executable(), join(directory, program));
  }
  const command = [join(directory, program), "test", "--challenge", "2"];
  return Bun.spawnSync(command, { cwd: join(directory, cwd) }).stderr.toString();
}

test.each([
  ["an archive", "eddy-1.0/eddy", "eddy-1.0/examples"],
  ["git", "node_modules/eddy/dist/eddy", "node_modules/eddy/src/examples"],
  ["the npm tarballs", "node_modules/eddy-linux-x64/eddy", "node_modules/eddy/examples"],
])("suggests the example's path when eddy was installed from %s", (_, program, examples) => {
  const example = `${examples}/unique-ids.ts`;
  expect(hintAfterInstall(program, example)).toContain(` --virtual --bin ${example}\n`);
});

test("uses an absolute path if the example is outside the working directory", () => {
  mkdirSync(`${directory}/project`);
  const hint = hintAfterInstall("opt/eddy", "opt/examples/unique-ids.ts", "project");
  expect(hint).toContain(` --bin ${directory}/opt/examples/unique-ids.ts\n`);
});

test("suggests no command if no examples are installed", () => {
  const hint = hintAfterInstall("bin/eddy");
  expect(hint).toContain("src/examples/unique-ids.ts in eddy's source");
  expect(hint).not.toContain("--virtual --bin");
});
