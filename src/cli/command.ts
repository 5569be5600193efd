/** Plumbing shared by all commands: option parsing, `--help` and error reporting. */

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { getErrorCode } from "../node/errors.ts";
import { BrokenInput, SpawnError, explainLimit, TracerLimit } from "../tester/system.ts";
import { ExitCode } from "./exit.ts";
import { parseOptions, type Option } from "./options.ts";
import { VirtualTimeFailure } from "./search/lane.ts";
import { printErr, printOut } from "./terminal.ts";
import { UsageError } from "./option-values.ts";

/** Runs a command with the arguments that follow its name, and returns the exit code. */
export type Command = (args: readonly string[]) => Promise<number>;

type CommandName = "check" | "compare" | "fuzz" | "play" | "report" | "serve" | "shrink" | "test";

/** Builds a command that parses its options, handles `--help`, and reports any error from `run`. */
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

/** Prints the error to stderr and returns the matching exit code. */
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

/**
 * The last failure message that was printed, kept so that the same message is not printed twice in
 * a row. On a full disk, for example, all of a test's remaining writes fail with the same error.
 */
let lastMessage: string | undefined;

/**
 * Returns the text to print for an error. For an expected error, such as bad input or a failed
 * system call, the text is a short message. Any other error is a bug in eddy, so the text is the
 * error's stack trace.
 */
export function describeFailure(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const missing = findMissingPath(error) ?? findMissingPath(error.cause);
  if (missing !== undefined) return `${missing} does not exist`;
  const isKnown =
    [BrokenInput, SpawnError, TracerLimit, VirtualTimeFailure].some(
      (type) => error instanceof type,
    ) || "syscall" in error;
  return isKnown ? (explainLimit(error) ?? error.message) : (error.stack ?? error.message);
}

/**
 * For an ENOENT error, returns the path that is missing. That is the file's parent directory if the
 * directory does not exist, and otherwise the file itself.
 */
function findMissingPath(error: unknown): string | undefined {
  const isMissing = error instanceof Error && getErrorCode(error) === "ENOENT";
  if (!isMissing || !("path" in error) || typeof error.path !== "string") return undefined;
  // Check the directory first. A write creates a missing file, so it fails with ENOENT only if the
  // directory is missing.
  return [dirname(error.path), error.path].find((path) => !existsSync(path));
}
