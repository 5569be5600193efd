/** The hidden subcommand `search-worker`, which a pool starts for its runs in virtual time. */

import { runWorker } from "../harness/pool/worker.ts";
import { type Command } from "./command.ts";
import { ExitCode } from "./exit.ts";
import { LIBRARY } from "./library.ts";
import { printErr } from "./terminal.ts";

export const workerCommand: Command = async () => {
  if (process.send === undefined) {
    printErr("eddy: this command is internal to eddy fuzz, eddy shrink and eddy play");
    return ExitCode.usage;
  }
  await runWorker(LIBRARY);
  return ExitCode.valid;
};
