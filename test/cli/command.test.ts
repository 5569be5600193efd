import { expect, test } from "bun:test";
import { readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { executable } from "../support/executable.ts";
import { sharedDirectory } from "../support/directory.ts";

const CLI = `${import.meta.dir}/../../src/cli`;

const directory = sharedDirectory();

/**
 * Runs a shell script and then `eddy test` in the same shell, and returns stderr. In the script, $0
 * is the temporary directory. `wrapper` is an optional command, such as unshare, that runs the
 * shell.
 */
function failureAfter(script: string, ...wrapper: readonly string[]): string {
  const line = `${script} && exec "$1" test --node-count 50 --time-limit 1 --store "$0" --bin "$0/node"`;
  const { stderr } = Bun.spawnSync([...wrapper, "sh", "-c", line, directory, executable()]);
  return stderr.toString();
}

// Starting a node takes several steps that open file descriptors. Consecutive limits make the
// descriptors run out at different steps.
test.each([60, 61, 62, 63, 64, 65])(
  "eddy test suggests a fix and cleans up when it hits a limit of %i open files",
  (count) => {
    const limit = `ulimit -n ${count}`;
    const problem = failureAfter(`cp /bin/cat "$0/node" && export TMPDIR="$0" && ${limit}`);
    expect(problem).toBe(
      "eddy test: too many open files; try: ulimit -n 65536, or a lower --node-count\n",
    );
    expect(readdirSync(directory).filter((name) => name.startsWith("eddy-"))).toEqual([]);
  },
);

const NAMESPACE = ["unshare", "-rm"];
const canMount =
  Bun.which("unshare") !== null &&
  Bun.spawnSync([...NAMESPACE, "mount", "-t", "tmpfs", "none", tmpdir()]).success;

test.skipIf(!canMount)("eddy test explains that the node's executable is on a noexec mount", () => {
  const script = 'mount -t tmpfs -o noexec none "$0" && cp /bin/cat "$0/node"';
  const problem = failureAfter(script, ...NAMESPACE);
  expect(problem).toContain("/node cannot be executed: its file system is mounted noexec");
});

test.each([
  ["check", () => [`${CLI}/../../test/recorded/grid-5`]],
  ["compare", () => ["--strategies", "local"]],
] as const)("on a crash, eddy %s prints the error and exits with 3", async (name, args) => {
  const entry = `${directory}/broken-${name}.ts`;
  writeFileSync(
    entry,
    `const { ${name}Command } = await import(${JSON.stringify(`${CLI}/${name}.ts`)});
Int32Array.prototype.fill = Map.prototype.set = () => { throw new TypeError("injected bug"); };
process.exit(await ${name}Command(process.argv.slice(2)));`,
  );
  const child = Bun.spawn([process.execPath, entry, ...args()], { stdout: "pipe", stderr: "pipe" });
  expect(await child.exited).toBe(3);
  expect(await child.stderr.text()).toStartWith(`eddy ${name}: TypeError: injected bug\n`);
});
