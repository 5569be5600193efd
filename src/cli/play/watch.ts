/** Watches a user's source files for changes. */

import { readFileSync, statSync, watch, type FSWatcher } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { UsageError } from "../option-values.ts";

/**
 * A change is reported only after this long without another change, because editors write a file
 * in several steps and may save several files in a row.
 */
const DEBOUNCE_MS = 200;

/**
 * Matches the extensions of source files. Changes to other files are ignored. Otherwise, a file
 * written by the node or by a build would trigger another run.
 */
const SOURCE_FILE =
  /\.(?:py|[cm]?[jt]sx?|go|rs|rb|java|kts?|scala|clj[cs]?|groovy|cs|fs|c|h|cc|cpp|hpp|m|swift|zig|nim|cr|d|ex|exs|erl|hs|ml|lua|pl|php|sh|jl|r|dart|lisp|scm|rkt)$/iu;

/** Matches hidden paths, and directories that hold dependencies or generated files. */
const IGNORED_PATH =
  /(?:^|[/\\])(?:\.|(?:node_modules|__pycache__|store|target|dist|build|out|venv)[/\\])/u;

export interface WatchTarget {
  readonly path: string;
  readonly isDirectory: boolean;
  /** True if `path` is a compiled program, which changes on a rebuild rather than on a save. */
  readonly isBinary: boolean;
}

/** Decides what to watch. Throws a UsageError if an explicit `watchPath` does not exist. */
export function findWatchTarget(
  { watchPath, build }: { readonly watchPath?: string; readonly build?: string },
  bin: string | undefined,
): WatchTarget {
  // If there is a build command, `bin` is its output. Watch the sources in the current directory.
  const path = resolve(watchPath ?? (build === undefined ? bin : undefined) ?? ".");
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined && watchPath !== undefined) {
    throw new UsageError(`--watch: ${watchPath} does not exist`);
  }
  const isBinary = stats?.isFile() === true && readFileSync(path).includes(0);
  return { path, isDirectory: stats?.isDirectory() === true, isBinary };
}

interface WatchListener {
  /** Called once a burst of changes has ended, with the name of the file that changed last. */
  onSave(name: string): void;
  /** Called at most once, with a warning that some files cannot be watched. */
  onWarning(text: string): void;
}

/** Watches the file at `path`. If `path` is a directory, watches the source files below it. */
export function watchSources(path: string, { onSave, onWarning }: WatchListener): FSWatcher {
  let timer: NodeJS.Timeout | undefined;
  let hasWarned = false;
  const isDirectory = statSync(path).isDirectory();
  // Many editors save by replacing the file, so watch its directory rather than the file itself.
  const watcher = watch(isDirectory ? path : dirname(path), { recursive: isDirectory });
  watcher.on("change", (_, name) => {
    if (typeof name !== "string") return;
    const isRelevant = isDirectory
      ? SOURCE_FILE.test(name) && !IGNORED_PATH.test(name)
      : name === basename(path);
    if (!isRelevant) return;
    clearTimeout(timer);
    timer = setTimeout(() => onSave(basename(name)), DEBOUNCE_MS);
  });
  // The watcher emits an error for an unreadable subdirectory, but keeps watching the rest of the
  // tree.
  watcher.on("error", (error) => {
    if (!hasWarned) onWarning(`some files cannot be watched (${error.message})`);
    hasWarned = true;
  });
  return watcher;
}
