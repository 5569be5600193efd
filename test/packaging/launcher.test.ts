/**
 * Tests the npm launcher on a Node.js that lacks `process.execve`. The launcher then runs eddy as a
 * child process.
 */

import { beforeEach, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { emptyDirectory } from "../support/directory.ts";
import { hasTools } from "../support/tools.ts";
import { until } from "../support/waiting.ts";

const SOURCES = join(import.meta.dir, "../../src");
const directory = emptyDirectory();

/**
 * A stand-in for eddy. It handles signals as eddy does, and takes a moment to shut down. It finds Bun
 * through a link, because a shebang cannot hold a path with a space.
 */
const PROGRAM = `#!${directory}/bun
import { writeFileSync } from "node:fs";
import { abortOnSignal, reraiseSigintOnExit } from ${JSON.stringify(`${SOURCES}/cli/exit.ts`)};
const signal = abortOnSignal();
reraiseSigintOnExit();
writeFileSync("started", "");
while (!signal.aborted) await Bun.sleep(5);
writeFileSync("stopping", "");
await Bun.sleep(200);
console.log("shut down");
process.exit(signal.reason);
`;

describe.if(hasTools(["node"], "the tests of the launcher"))("the launcher", () => {
  beforeEach(async () => {
    symlinkSync(process.execPath, `${directory}/bun`);
    for (const libc of ["", "-musl"]) {
      const path = `${directory}/node_modules/eddy-${process.platform}-${process.arch}${libc}`;
      mkdirSync(path, { recursive: true });
      writeFileSync(`${path}/eddy`, PROGRAM, { mode: 0o755 });
    }
    await Bun.build({
      entrypoints: [`${SOURCES}/packaging/launcher.ts`],
      target: "node",
      outdir: directory,
      naming: "launcher.mjs",
    });
    writeFileSync(`${directory}/no-execve.cjs`, "process.execve = undefined;");
  });

  test.each([
    ["Ctrl+C, which signals the whole process group", "SIGINT", true, 130],
    ["a SIGINT to the launcher alone", "SIGINT", false, 130],
    ["a SIGTERM to the whole process group", "SIGTERM", true, 143],
  ] as const)("lets the executable shut down after %s", async (_, signal, isGroup, exitCode) => {
    const launcher = Bun.spawn(["node", "--require", "./no-execve.cjs", "launcher.mjs"], {
      cwd: directory,
      stdout: "pipe",
      detached: true,
    });
    await until(() => existsSync(`${directory}/started`));
    // A signal to the process group reaches the child twice: directly, and forwarded by the
    // launcher. The OS might merge the two, and then the child's handling of the duplicate would go
    // untested. So suspend the launcher until the child has handled the direct signal.
    launcher.kill("SIGSTOP");
    process.kill(isGroup ? -launcher.pid : launcher.pid, signal);
    if (isGroup) await until(() => existsSync(`${directory}/stopping`));
    launcher.kill("SIGCONT");
    expect(await launcher.stdout.text()).toBe("shut down\n");
    expect(await launcher.exited).toBe(exitCode);
    expect(launcher.signalCode).toBe(signal === "SIGINT" ? signal : null);
  });
});
