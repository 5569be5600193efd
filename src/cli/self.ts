/** Formats command lines that invoke this executable, to be shown to the user. */

import { basename, relative, resolve } from "node:path";
import { shellQuote } from "../harness/history/text.ts";

/** Formats an eddy invocation that can be pasted into a shell. */
export function formatCommandLine(args: readonly string[]): string {
  const self = Bun.isStandaloneExecutable
    ? [shortestInvocation(process.execPath)]
    : ["bun", relative(".", Bun.main)];
  const words = [...self, ...args].map(shellQuote);
  if (process.platform !== "win32") return words.join(" ");
  // Replace single quotes with double quotes. PowerShell accepts both kinds, but cmd.exe does not.
  return words.map((word) => word.replace(/^'([^'"]*)'$/u, '"$1"')).join(" ");
}

/**
 * Returns a short way to invoke the executable at `path`:
 *
 * - its bare name, if a lookup on PATH finds this executable;
 * - otherwise a relative path, if the executable is below the working directory;
 * - otherwise its absolute path.
 */
function shortestInvocation(path: string): string {
  const name = basename(path);
  const found = Bun.which(name);
  if (found !== null && resolve(found) === path) return name;
  const relativePath = relative(".", path);
  if (relativePath.startsWith("..")) return path;
  return relativePath === name ? `./${name}` : relativePath;
}
