/**
 * `eddy play --bin FILE`: runs a user's node in the playground, and reruns the node whenever its
 * source is saved.
 */

import { once } from "node:events";
import { playHtml } from "../../play/play-page.ts";
import { ExitCode, abortOnSignal } from "../exit.ts";
import { openPool } from "../../harness/pool/pool.ts";
import { openInBrowser, printErr, printOut } from "../terminal.ts";
import { parsePlayArgs, type PlayCommand } from "./arguments.ts";
import { Builder } from "./builder.ts";
import { Jobs } from "./jobs.ts";
import { startServer } from "./server.ts";
import { watchSources } from "./watch.ts";

/** Serves the playground until interrupted by a signal. */
export async function playUserNode(args: readonly string[], help: string): Promise<number> {
  const play = parsePlayArgs(args);
  if (play === undefined) {
    printOut(help);
    return ExitCode.valid;
  }
  play.notes.forEach(note);
  const { port = 0, opensBrowser, build } = play.settings;
  // Fail fast if the node cannot run. With --build, skip this check, as the node is not built yet.
  if (build === undefined) await checkNode(play);
  const signal = abortOnSignal();
  const builder = new Builder(build);
  const jobs = new Jobs(play, builder);
  const server = startServer({
    port,
    html: playHtml(play.node),
    jobs: new Map([
      ["run", jobs.run.bind(jobs)],
      ["shrink", jobs.shrink.bind(jobs)],
    ]),
  });
  watchSources(play.watched.path, {
    onSave(name) {
      builder.rebuild();
      server.notifySaved(`${name} ${play.watched.isBinary ? "rebuilt" : "saved"}`);
    },
    onWarning: note,
  });
  builder.rebuild();
  printOut(server.url);
  if (opensBrowser) openInBrowser(server.url);
  await once(signal, "abort");
  await Promise.all([builder.stop(), server.close()]);
  return signal.reason;
}

/** Rejects with a SpecError if the node can run neither in virtual time nor in real time. */
async function checkNode({ initial, node }: PlayCommand): Promise<void> {
  const options = { isRealTime: node.clock === "real", jobs: 1, onFallback: note, onWarning: note };
  const pool = await openPool(initial, options);
  await pool[Symbol.asyncDispose]();
}

function note(text: string): void {
  printErr(`eddy play: ${text}`);
}
