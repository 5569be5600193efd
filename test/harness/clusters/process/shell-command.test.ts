import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { shellArgv } from "../../../../src/harness/clusters/process/shell-command.ts";
import { emptyDirectory } from "../../../support/directory.ts";

const directory = emptyDirectory();

/** Returns what `line` prints. The script `show`, in the working directory, prints its arguments. */
function run(line: string, nodeArgs: readonly string[]): string {
  writeFileSync(join(directory, "show"), 'IFS=,; printf "[%s]" "$*"');
  return Bun.spawnSync([...shellArgv(line, nodeArgs, directory)], { cwd: "/" }).stdout.toString();
}

test.each([
  "sh show",
  "true & sh show",
  "false || sh show 2>&1",
  "sh show;",
  "sh show\n",
  "sh show # it's the node &",
  "# first\nsh show; # last\n",
])("%j runs in the given directory and receives the node's arguments", (line) => {
  expect(run(line, [])).toBe("[]");
  expect(run(line, ["a b", "$c"])).toBe("[a b,$c]");
});

test("a quoted or escaped #, ; or & belongs to its word", () => {
  expect(run(String.raw`sh show ' #' "\" #" a#b \; \&`, ["x"])).toBe('[ #," #,a#b,;,&,x]');
});

test("the line may end in a compound command", () => {
  expect(run("(sh show 1)", [])).toBe("[1]");
  expect(run("for n in 1 2; do sh show $n; done", [])).toBe("[1][2]");
});

test.each(["./node &", "./node& # comment"])("%j is refused", (line) => {
  expect(() => shellArgv(line, [], directory)).toThrow("--command ends in &");
});
