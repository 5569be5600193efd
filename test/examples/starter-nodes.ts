/**
 * Lists the starter nodes, which are the example broadcast nodes in four languages. Also defines a
 * test that runs the commands in a starter node's header comment.
 */

import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { tarGz } from "../../src/packaging/archive.ts";
import { examples } from "../../src/packaging/npm.ts";
import { compileBeforeAll, runBuild } from "../support/compile.ts";
import { sharedDirectory } from "../support/directory.ts";
import { executable } from "../support/executable.ts";
import { VALID } from "../support/expected-text.ts";
import { hasTools } from "../support/tools.ts";

interface StarterNode {
  readonly language: string;
  readonly file: string;
  readonly interpreters: readonly string[];
}

export const STARTER_NODES: readonly StarterNode[] = [
  { language: "Python", file: "broadcast.py", interpreters: ["python3"] },
  { language: "JavaScript", file: "broadcast.mjs", interpreters: ["node", "bun"] },
  { language: "Go", file: "broadcast.go", interpreters: ["go"] },
  { language: "Ruby", file: "broadcast.rb", interpreters: ["ruby"] },
];

/**
 * Returns the command that starts a node. If the node needs compiling, that happens before the
 * tests of the enclosing `describe` block.
 */
export function prepare({ file, interpreters: [interpreter = ""] }: StarterNode): string[] {
  const source = join(import.meta.dir, "../../src/examples", file);
  if (interpreter !== "go") return [interpreter, source];
  const program = join(sharedDirectory(), "node");
  compileBeforeAll(() => runBuild("go", "build", "-o", program, source));
  return [program];
}

/**
 * Registers a test that unpacks the examples into `directory` and runs the commands in the node's
 * header comment. `directory` must be empty when the test starts.
 */
export function testHeaderCommands(node: StarterNode, directory: string): void {
  const { language, file, interpreters } = node;
  const name = `the ${language} starter node's header comment`;
  describe.if(hasTools(interpreters, name))(name, () => {
    // Fill the compiler's cache, so that a build command in the comment only has to link.
    prepare(node);

    test("lists commands that succeed", async () => {
      writeFileSync(join(directory, "archive"), tarGz(examples()));
      Bun.spawnSync(["tar", "-xzf", "archive"], { cwd: directory });
      const cwd = join(directory, "examples");
      const source = await Bun.file(join(cwd, file)).text();
      const commands = source.match(/(?<=^[ \t/*#]*)(?:go build|eddy test|maelstrom test) .*$/gmu);
      // eddy accepts Maelstrom's options, so it can run the `maelstrom` commands too. Starting the
      // interpreters takes most of the time, so the cluster is reduced to three nodes, which is
      // still enough to require forwarding.
      const script = `
        eddy() { "$0" "$@" --node-count 3 --time-limit 1 --recovery 1 --seed 1; }
        maelstrom() { eddy "$@"; }
        ${commands?.join(" &&\n") ?? "false"}`;
      const child = Bun.spawn(["sh", "-c", script, executable()], { cwd });
      const lines = (await child.stdout.text()).split("\n");
      const valid = lines.filter((text) => text.startsWith(VALID));
      expect(valid.length).toBe(interpreters.length + 1);
      expect(await child.exited).toBe(0);
    });
  });
}
