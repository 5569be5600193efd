/**
 * Runs `eddy test` as a child process, either from source or from the compiled executable. The
 * executable is the default, because it starts three times as fast.
 */

import { writeFileSync } from "node:fs";
import { executable } from "./executable.ts";

const MODULE = `${import.meta.dir}/../../src/cli/test.ts`;

/** A script that runs `eddy test` from source. A test can prepend its own set-up code. */
export const SCRIPT: string = `const { testCommand } = await import(${JSON.stringify(MODULE)});
process.exit(await testCommand(process.argv.slice(2)));`;

export interface Run {
  readonly process: Bun.Subprocess<"ignore", "pipe", "pipe">;
  readonly ended: Promise<{ exitCode: number; output: string; errors: string }>;
}

/** Starts `eddy test`, or `script` if one is given. The results are stored in `directory`/store. */
export function startIn(directory: string, args: readonly string[], script?: string): Run {
  const [testArgs, nodeArgs] = args.includes("--")
    ? [args.slice(0, args.indexOf("--")), args.slice(args.indexOf("--"))]
    : [args, []];
  const command = script === undefined ? [executable(), "test"] : scriptIn(directory, script);
  const child = Bun.spawn([...command, ...testArgs, "--store", `${directory}/store`, ...nodeArgs], {
    stdin: "ignore",
    stdout: "pipe",
    stderr: "pipe",
  });
  const ended = Promise.all([child.exited, child.stdout.text(), child.stderr.text()]).then(
    ([exitCode, output, errors]) => ({ exitCode, output, errors }),
  );
  return { process: child, ended };
}

function scriptIn(directory: string, script: string): string[] {
  const entry = `${directory}/entry.ts`;
  writeFileSync(entry, script);
  return [process.execPath, entry];
}
