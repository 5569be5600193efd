/** Handles stray words: arguments before `--` that are neither options nor their values. */

import { shellQuote } from "../../harness/history/text.ts";
import { UsageError } from "../option-values.ts";
import { POSITIONAL, type Option, type Token } from "../options.ts";
import { formatCommandLine } from "../self.ts";

export interface SortedArgs {
  readonly nodeArgs: readonly string[];
  readonly notes: readonly string[];
}

/**
 * With `--bin`, moves stray words to the node's arguments, as Maelstrom does. Throws a UsageError
 * with a corrected command if there is no `--bin`, or if a word looks like one of `options`.
 */
export function moveStrayWords(
  subcommand: string,
  options: readonly Option<never>[],
  allTokens: readonly Token[],
  nodeArgs: readonly string[],
): SortedArgs {
  const tokens = allTokens.filter(({ name }) => name !== POSITIONAL);
  const words = allTokens.filter(({ name }) => name === POSITIONAL).map(({ value }) => value);
  if (words.length === 0) return { nodeArgs, notes: [] };

  const shown = words.map(shellQuote).join(" ");
  const hasBin = tokens.some(({ name }) => name === "bin");
  const intended = options.find(({ name }) => words.some((word) => resembles(word, name)));
  if (hasBin && intended === undefined) {
    const note = `passing ${shown} to the node, as Maelstrom does; node arguments belong after --`;
    return { nodeArgs: [...words, ...nodeArgs], notes: [note] };
  }

  const hasNode = hasBin || tokens.some(({ name }) => name === "command");
  const program = words.length === 1 ? ["--bin", ...words] : ["--command", words.join(" ")];
  const passed = hasNode ? [...words, ...nodeArgs] : nodeArgs;
  const command = [subcommand, ...tokens.flatMap(({ args }) => args), ...(hasNode ? [] : program)];
  if (passed.length > 0) command.push("--", ...passed);
  // Without a node, the word "node" in `node main.js` is more likely a program than an option.
  const question = hasNode && intended ? `Did you mean --${intended.name}? ` : "";
  throw new UsageError(
    `unexpected argument before --: ${shown}. ${question}` +
      `To ${hasNode ? "pass it to the node" : "test that program"}:\n    ${formatCommandLine(command)}`,
  );
}

/** For the option `time-limit`, true for words such as `time-limit`, `time_limit=5` and `timeLimit`. */
function resembles(word: string, name: string): boolean {
  return word.toLowerCase().replaceAll(/[-_]|=.*/gu, "") === name.replaceAll("-", "");
}
