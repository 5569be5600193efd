/** Plumbing shared by all commands: option parsing, `--help` and error reporting. */

import { WorkloadError } from "../harness/custom/user-code.ts";
import { describeFailure } from "../harness/errors.ts";
import { SpecError } from "../harness/spec.ts";
import { ExitCode } from "./exit.ts";
import { parseOptions, type Option } from "./options.ts";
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
  if (error instanceof UsageError || error instanceof SpecError) {
    printErr(`eddy ${command}: ${error.message}\nTry: eddy ${command} --help`);
    return ExitCode.usage;
  }
  const text = `eddy ${command}: ${describeFailure(error)}`;
  if (text !== lastMessage) printErr(text);
  lastMessage = text;
  return error instanceof WorkloadError ? ExitCode.usage : ExitCode.failed;
}

/**
 * The last failure message that was printed, kept so that the same message is not printed twice in
 * a row. On a full disk, for example, all of a test's remaining writes fail with the same error.
 */
let lastMessage: string | undefined;
