/** Runs the example tests in src/docs/library.md verbatim, as a reader would. */

import { beforeAll, expect, test } from "bun:test";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sharedDirectory } from "./support/directory.ts";

const ROOT = join(import.meta.dir, "..");
const manual = await Bun.file(join(ROOT, "src/docs/library.md")).text();
const programs = [...manual.matchAll(/```ts\n(import .* "bun:test";[^]*?)```/g)].map(
  ([, program = ""]) => program,
);

const directory = sharedDirectory();

beforeAll(() => {
  mkdirSync(join(directory, "node_modules"));
  symlinkSync(ROOT, join(directory, "node_modules/eddy"));
  // The example tests import this node.
  cpSync(join(ROOT, "src/examples/g-set.ts"), join(directory, "g-set.ts"));
});

test("the library's page contains a unit test and a simulation test", () => {
  expect(programs.length).toBe(2);
});

test.each(programs.map((program) => [/test\("([^"]*)"/.exec(program)?.[1], program]))(
  "the example '%s' passes",
  (_, program = "") => {
    writeFileSync(join(directory, "node.test.ts"), program);
    // The default timeout is too short on a busy machine.
    const command = [process.execPath, "test", "--timeout", "60000", "node.test.ts"];
    const { exitCode, stderr } = Bun.spawnSync(command, { cwd: directory });
    expect(stderr.toString()).toContain("\n 1 pass\n 0 fail\n");
    expect(exitCode).toBe(0);
  },
);
