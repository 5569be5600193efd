/** `eddy serve`: serves a list of the stored runs, with their reports and files. */

import { once } from "node:events";
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { makeCommand, type Command } from "./command.ts";
import { abortOnSignal } from "./exit.ts";
import { integer, nonBlank, UsageError } from "./option-values.ts";
import {
  defineOption,
  enable,
  fieldSetter,
  formatOptions,
  rejectPositionals,
  type Option,
} from "./options.ts";
import { startStoreServer } from "./serve/server.ts";
import { openInBrowser, printErr, printOut } from "./terminal.ts";

interface ServeSettings {
  store?: string;
  host?: string;
  port?: number;
  opensBrowser?: boolean;
}

const DEFAULTS = { store: "store", host: "127.0.0.1", port: 8080 } as const;

const set = fieldSetter<ServeSettings>(DEFAULTS);

const OPTIONS: readonly Option<ServeSettings>[] = [
  defineOption(
    "--store DIR",
    "directory that holds the runs",
    set("store", nonBlank("a directory, such as store")),
  ),
  defineOption(
    "-p, --port N",
    "port to listen on, or 0 for any free port",
    set("port", integer(0, 65_535)),
  ),
  defineOption(
    "-b, --host HOST",
    "address to listen on, such as 0.0.0.0 in a container. Anyone who can reach the address " +
      "can read the store",
    set("host", nonBlank("an address, such as 0.0.0.0")),
  ),
  defineOption("--open", "open the list in the browser", set("opensBrowser", enable)),
];

const HELP = `usage: eddy serve [options]

Serves a list of the runs stored by eddy or Maelstrom, newest first, with links
to their reports and files. Prints the server's URL. Stop it with Ctrl+C.

${formatOptions(OPTIONS, 19)}

exit codes: 3 cannot start the server, 64 usage error,
            129, 130 or 143 interrupted by a signal
`;

export const serveCommand: Command = makeCommand("serve", HELP, OPTIONS, serve);

async function serve(settings: ServeSettings, positionals: readonly string[]): Promise<number> {
  rejectPositionals(positionals);
  const { store, host, port, opensBrowser } = { ...DEFAULTS, ...settings };
  const stats = statSync(store, { throwIfNoEntry: false });
  if (stats?.isDirectory() === false) throw new UsageError(`${store} is not a directory`);
  const signal = abortOnSignal();
  const server = startStoreServer({ store: resolve(store), host, port });
  if (stats === undefined) printErr(`eddy serve: ${store} does not exist yet`);
  printOut(server.url.href);
  if (opensBrowser) openInBrowser(server.url);
  await once(signal, "abort");
  await server.stop(true);
  return signal.reason;
}
