/** Hears when somebody saves their node, and builds it then. */

import { statSync, watch } from "node:fs";
import { basename, dirname } from "node:path";

/** Editors write a file in several steps, and save several files one after the other. */
const DEBOUNCE_MS = 200;

/** Texts of programs. What a node writes when it runs, or a build, has none of these endings. */
const SOURCE_FILE =
  /\.(?:py|[cm]?[jt]sx?|go|rs|rb|java|kts?|scala|clj[cs]?|groovy|cs|fs|c|h|cc|cpp|hpp|m|swift|zig|nim|cr|d|ex|exs|erl|hs|ml|lua|pl|php|sh|jl|r|dart|lisp|scm|rkt)$/iu;

const IGNORED_PATH =
  /(?:^|[/\\])(?:\.|(?:node_modules|__pycache__|store|target|dist|build|out|venv)[/\\])/u;

/** Calls `saved` a moment after the last change of a file, or of the sources in a folder. */
export function watchSources(path: string, onSave: () => void): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const isDirectory = statSync(path).isDirectory();
  // Many editors put a new file in the place of the old one, so a file is watched from its folder.
  watch(isDirectory ? path : dirname(path), { recursive: isDirectory }, (_, name) => {
    if (name === null) return;
    const isRelevant = isDirectory
      ? SOURCE_FILE.test(name) && !IGNORED_PATH.test(name)
      : name === basename(path);
    if (!isRelevant) return;
    clearTimeout(timer);
    timer = setTimeout(onSave, DEBOUNCE_MS);
  });
}

/** Returns what builds a node by a line for the shell, if there is one: it rejects with what that says if it fails. */
export function makeBuilder(command: string | undefined): () => Promise<void> {
  let previous: Bun.Subprocess | undefined;
  async function build(): Promise<void> {
    previous?.kill();
    if (command === undefined) return;
    const child = Bun.spawn(["/bin/sh", "-c", `exec 2>&1\n${command}`], { stdin: "ignore" });
    previous = child;
    const output = await child.stdout.text();
    if ((await child.exited) !== 0) throw new Error(`${command}\n${Bun.stripANSI(output).trim()}`);
  }
  return () => {
    const built = build();
    // Who runs the node hears of it, and nobody may do so.
    built.catch(() => {});
    return built;
  };
}
