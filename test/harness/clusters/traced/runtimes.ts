/**
 * The language runtimes that the tracer is tested with. Each runtime runs a broadcast node that
 * resends unacknowledged messages. The directory nodes/ has one version of that node per language.
 */

import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { shellQuote } from "../../../../src/harness/history/text.ts";
import { runBuild } from "../../../support/compile.ts";

export interface Runtime {
  readonly name: string;
  /** The command that must be installed. */
  readonly tool: string;
  /**
   * Builds the node in `directory` if necessary. Returns the `eddy test` arguments that run the
   * node.
   */
  prepare(directory: string): readonly string[];
}

const source = (name: string): string => join(import.meta.dir, "nodes", name);

export const RUNTIMES: readonly Runtime[] = [
  compiled("Go", (output) => ["go", "build", "-o", output, source("retry.go")], "go"),
  compiled(
    "Rust",
    (output) => ["rustc", "--edition=2021", "-o", output, source("retry.rs")],
    "rustc",
  ),
  {
    name: "Python",
    tool: "python3",
    prepare() {
      // Find the real interpreter, because a version manager's shim can take longer to start than
      // the whole test takes to run.
      const python = runBuild("python3", "-c", "import sys; print(sys.executable)").trim();
      return command(python, source("retry.py"));
    },
  },
  { name: "Node.js", tool: "node", prepare: () => command("node", source("retry.mjs")) },
  {
    name: "Bun",
    tool: process.execPath,
    prepare: () => command(process.execPath, source("retry.mjs")),
  },
  { name: "Ruby", tool: "ruby", prepare: () => command("ruby", source("retry.rb")) },
  {
    name: "Java",
    tool: "javac",
    prepare(directory) {
      // Under the C locale, javac cannot open a path with an accent, which the clone's may have.
      const copy = join(directory, "Retry.java");
      copyFileSync(source("Retry.java"), copy);
      runBuild("javac", "-J-XX:TieredStopAtLevel=1", "-d", directory, copy);
      return command("java", "-cp", directory, "Retry");
    },
  },
];

function compiled(name: string, build: (output: string) => string[], tool: string): Runtime {
  return {
    name,
    tool,
    prepare(directory) {
      const output = join(directory, name);
      runBuild(...build(output));
      return ["--bin", output];
    },
  };
}

function command(...words: readonly string[]): readonly string[] {
  return ["--command", words.map(shellQuote).join(" ")];
}
