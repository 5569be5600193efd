/** What all commands share: options and help, and what they say where they fail. */

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { codeOf } from "../node/errors.ts";
import { BrokenInput, CannotStart, explainLimit } from "../tester/system.ts";
import { ExitCode } from "./exit.ts";
import { parseOptions, type Option } from "./options.ts";
import { printErr, printOut } from "./terminal.ts";
import { UsageError } from "./option-values.ts";

/** Does what the arguments behind its name ask for, and returns the exit code. */
export type Command = (args: readonly string[]) => Promise<number>;

type CommandName = "check" | "compare" | "play" | "report" | "shrink" | "test";

/** A command that `run` carries out, with the settings that were given and the arguments that are no options. */
export function makeCommand<Settings extends object>(
  name: CommandName,
  help: string,
  options: readonly Option<Partial<Settings>>[],
  run: (settings: Partial<Settings>, positionals: readonly string[]) => Promise<number>,
): Command {
  return async (args) => {
    try {
      const settings: Partial<Settings> = {};
      const positionals = parseOptions(args, options, settings);
      if (positionals !== undefined) return await run(settings, positionals);
      printOut(help);
      return ExitCode.valid;
    } catch (error) {
      return reportFailure(name, error);
    }
  };
}

/** Tells what went wrong and returns the exit code. */
export function reportFailure(command: CommandName, error: unknown): number {
  if (error instanceof UsageError) {
    printErr(`eddy ${command}: ${error.message}\nTry: eddy ${command} --help`);
    return ExitCode.usage;
  }
  const text = `eddy ${command}: ${describeFailure(error)}`;
  if (text !== lastMessage) printErr(text);
  lastMessage = text;
  return ExitCode.failed;
}

/** A full disk fails all that a test still tries to write. */
let lastMessage: string | undefined;

/** An error of the system becomes a sentence. Anything else is a mistake in this program. */
export function describeFailure(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const missing = findMissingPath(error) ?? findMissingPath(error.cause);
  if (missing !== undefined) return `${missing} does not exist`;
  const isKnown =
    error instanceof BrokenInput || error instanceof CannotStart || "syscall" in error;
  return isKnown ? (explainLimit(error) ?? error.message) : (error.stack ?? error.message);
}

/** The file that the system did not find, or the folder of it, if that is what went wrong. */
function findMissingPath(error: unknown): string | undefined {
  const isMissing = error instanceof Error && codeOf(error) === "ENOENT";
  if (!isMissing || !("path" in error) || typeof error.path !== "string") return undefined;
  // A file that should be written can only lack its folder.
  return [dirname(error.path), error.path].find((path) => !existsSync(path));
}
