/** The command line: a command by its name, or a node with options. */

import { description } from "../../package.json";
import { type Command } from "./command.ts";
import { ExitCode, runInThread } from "./exit.ts";
import { NODE_OPTIONS, parseNodeArgs } from "./node.ts";
import { helpOn } from "./options.ts";
import { serve } from "./serve.ts";
import { note, say } from "./terminal.ts";
import { wrap } from "./text.ts";
import { UsageError } from "./option-values.ts";
import { VERSION } from "./version.ts";

/** Commands by name, each loaded only when it is asked for: a node needs none. */
const COMMANDS: ReadonlyMap<string, Command> = new Map([
  ["test", async (args) => (await import("./test.ts")).testCommand(args)],
  ["check", async (args) => (await import("./check.ts")).checkCommand(args)],
  ["report", async (args) => (await import("./report.ts")).reportCommand(args)],
  ["shrink", async (args) => (await import("./shrink.ts")).shrinkCommand(args)],
  ["play", async (args) => (await import("./play.ts")).playCommand(args)],
  ["compare", async (args) => (await import("./compare.ts")).compareCommand(args)],
]);

/** Does what `args`, the arguments after the executable's name, ask for, and ends the process. */
export async function main(args: readonly string[]): Promise<never> {
  const [name = "", ...rest] = args;
  if (name === "help") return main([...rest.slice(0, 1), "--help"]);
  const command = COMMANDS.get(name);
  if (command !== undefined) {
    const hasProgram = rest.includes("--virtual") && rest.some((arg) => /^--bin\b/u.test(arg));
    const runsPrograms = name === "shrink" || (name === "test" && hasProgram);
    process.exit(await (runsPrograms && Bun.isMainThread ? runInThread() : command(rest)));
  }
  try {
    if (/^[^-]/u.test(name)) refuseCommand(name);
    const asked = parseNodeArgs(args);
    if (asked !== undefined && !asked.isVersion) {
      return await serve(asked.node, asked.logLevel, asked.data);
    }
    say(asked === undefined ? help() : VERSION);
    process.exit(ExitCode.valid);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    note(`eddy: ${error.message}\nTry: eddy --help`);
    process.exit(ExitCode.usage);
  }
}

/** Maelstrom's commands other than `test`, and what to do instead. */
const MAELSTROM_COMMANDS: ReadonlyMap<string, string> = new Map([
  [
    "serve",
    "open a run's report.html instead. Results are plain files in store/, and store/latest " +
      "links to the most recent run",
  ],
  ["analyze", "use eddy check store/latest, or pass eddy check a history.edn from Maelstrom"],
  [
    "demo",
    "use eddy compare, which runs every strategy with the settings from Maelstrom's broadcast " +
      "tutorial, or eddy test --challenge 3d",
  ],
  [
    "doc",
    "see eddy --help and eddy test --help for the options, and doc/ in " +
      "https://github.com/jepsen-io/maelstrom for the protocol",
  ],
]);

function refuseCommand(name: string): never {
  const instead = MAELSTROM_COMMANDS.get(name);
  if (instead === undefined) throw new UsageError(`unknown command ${name}`);
  throw new UsageError(`${name} is a Maelstrom command that eddy does not have; ${instead}`);
}

function help(): string {
  return `eddy ${VERSION}
${wrap(description)}

usage: eddy [options]     run a node on stdin and stdout
       eddy test          test any node, as Maelstrom does
       eddy check FILE    check a recorded history
       eddy report DIR    write an HTML report for a recorded run
       eddy shrink        reduce a failing run to a minimal one
       eddy play          explore your node, or eddy's, in the browser
       eddy compare       compare the broadcast strategies

Run eddy COMMAND --help for the options of a command.

node options:
${helpOn(NODE_OPTIONS, 19)}

exit codes: 0 end of input or a signal, 3 I/O or storage failure, 64 usage error`;
}
