/** How this executable is run: as a node by the tester, and again by a person. */

import { basename, relative, resolve } from "node:path";
import { quoted } from "../tester/tester.ts";

/** The command that makes a node of eddy itself: the executable, or Bun with the script. */
export function nodeCommand(): readonly [path: string, ...args: string[]] {
  return Bun.isStandaloneExecutable ? [process.execPath] : [process.execPath, Bun.main];
}

/** A line that a person can paste into a shell to run eddy with these arguments. */
export function formatCommandLine(args: readonly string[]): string {
  const self = Bun.isStandaloneExecutable
    ? [shortestInvocation(process.execPath)]
    : ["bun", relative(".", Bun.main)];
  const words = [...self, ...args].map(quoted);
  if (process.platform !== "win32") return words.join(" ");
  // PowerShell has both quotes, cmd only these.
  return words.map((word) => word.replace(/^'([^'"]*)'$/u, '"$1"')).join(" ");
}

/** The shortest command that runs the executable at this path. */
function shortestInvocation(path: string): string {
  const name = basename(path);
  const found = Bun.which(name);
  if (found !== null && resolve(found) === path) return name;
  const relativePath = relative(".", path);
  if (relativePath.startsWith("..")) return path;
  return relativePath === name ? `./${name}` : relativePath;
}
