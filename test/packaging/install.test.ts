import { expect, test } from "bun:test";
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { executable } from "../support/executable.ts";
import { emptyDirectory } from "../support/directory.ts";

const directory = emptyDirectory();

/** Runs make without rebuilding the executable, even if the sources are newer. */
function make(...args: readonly string[]): void {
  const { exitCode, stderr } = Bun.spawnSync(["make", "--old-file=dist/eddy", ...args], {
    cwd: join(import.meta.dir, "../.."),
    env: { ...process.env, HOME: directory },
  });
  if (exitCode !== 0) throw new Error(stderr.toString());
}

test.each([
  ["PREFIX/bin", ["PREFIX=/a b", `DESTDIR=${directory}`], "a b/bin/eddy"],
  ["the home directory if PREFIX has an unexpanded tilde", ["PREFIX=~/.local"], ".local/bin/eddy"],
])("`make install` and `make uninstall` both use %s", (_, variables, path) => {
  const bytes = statSync(executable()).size;
  make("install", ...variables);
  const installed = join(directory, path);
  expect(statSync(installed).size).toBe(bytes);
  expect(statSync(installed).mode & 0o777).toBe(0o755);
  make("uninstall", ...variables);
  expect(existsSync(installed)).toBe(false);
});
