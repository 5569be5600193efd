/** Turns the value of `--command` into a node's argv. */

import { SpecError } from "../../spec.ts";

/** A comment, a separator, or a word with its quotes and escapes. Only a word is captured. */
const SHELL_TOKEN = /#.*|[;&]|((?:\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"|[^\s;&])+)/gu;

/**
 * Returns an argv that runs `line` in `directory`, with `nodeArgs` added to its last command.
 * Throws a SpecError if that command would run in the background.
 */
export function shellArgv(
  line: string,
  nodeArgs: readonly string[],
  directory: string,
): readonly [string, ...string[]] {
  const tokens = [...line.matchAll(SHELL_TOKEN)].filter(([text]) => !text.startsWith("#"));
  if (tokens.at(-1)?.[0] === "&") {
    throw new SpecError(
      "--command ends in &, so the shell would exit at once and the node would get no stdin. " +
        "Remove the &",
    );
  }
  // After a final semicolon or newline, the arguments would run as a command. After a comment, they
  // would be lost. An empty "$@" is left out, because it is a syntax error after `done` or `}`.
  const last = tokens.findLast(([, word]) => word !== undefined);
  const script =
    last === undefined || nodeArgs.length === 0
      ? line
      : `${line.slice(0, last.index + last[0].length)} "$@"`;
  // With `cd … &&`, an & in the script would take the `cd` into the background with it.
  return ["/bin/sh", "-c", `cd "$0" || exit; ${script}`, directory, ...nodeArgs];
}
