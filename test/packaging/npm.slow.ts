/**
 * The cases of npm.test.ts that take too long for `make test`. `make soak` runs them.
 *
 *     bun test ./test/packaging/npm.slow.ts
 */

import { beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import packageJson from "../../package.json";
import { sharedDirectory } from "../support/directory.ts";
import { INVALID } from "../support/expected-text.ts";
import { hasNpm, installPackages, OFFLINE, run } from "./npm-install.ts";

describe.skipIf(!hasNpm)("once installed by npm", () => {
  const directory = sharedDirectory();
  beforeAll(() => installPackages(directory));

  test("npx eddy forwards arguments and the exit code", () => {
    const args = [
      "test",
      "--virtual",
      "--seed",
      "1",
      "--time-limit",
      "2",
      "--",
      "--strategy",
      "local",
    ];
    const command = ["npx", "--offline", "--cache", "cache", "eddy", ...args];
    const { stdout, exitCode } = Bun.spawnSync(command, { cwd: directory });
    const output = stdout.toString();
    expect(output).toContain("Seed 1\n");
    expect(output).toContain(`\n${INVALID}`);
    expect(exitCode).toBe(1);
  });

  test("npm ci reinstalls the packages without needing a registry", () => {
    run(directory, "npm", "ci", ...OFFLINE);
    expect(run(directory, join(directory, "node_modules/.bin/eddy"), "--version")).toStartWith(
      packageJson.version,
    );
  });
});
