/** Watches a user's source files and rebuilds their node. */

import { statSync, watch } from "node:fs";
import { basename, dirname } from "node:path";

/** Editors write a file in several steps, and may save several files in a row. */
const DEBOUNCE_MS = 200;

/**
 * Source file extensions. Files written by a running node or a build must not trigger another run.
 */
const SOURCE_FILE =
  /\.(?:py|[cm]?[jt]sx?|go|rs|rb|java|kts?|scala|clj[cs]?|groovy|cs|fs|c|h|cc|cpp|hpp|m|swift|zig|nim|cr|d|ex|exs|erl|hs|ml|lua|pl|php|sh|jl|r|dart|lisp|scm|rkt)$/iu;

const IGNORED_PATH =
  /(?:^|[/\\])(?:\.|(?:node_modules|__pycache__|store|target|dist|build|out|venv)[/\\])/u;

/** Calls `onSave`, debounced, when the file at `path` or a source file below it changes. */
export function watchSources(path: string, onSave: () => void): void {
  let timer: NodeJS.Timeout | undefined;
  const isDirectory = statSync(path).isDirectory();
  // Many editors save by replacing the file, so watch its directory rather than the file itself.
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

/**
 * Returns a function that runs the build command, if there is one, killing any build still in
 * progress. A failed build rejects with its output.
 */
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
    // The next run reports the failure. There may be no next run, so avoid an unhandled rejection.
    built.catch(() => {});
    return built;
  };
}
