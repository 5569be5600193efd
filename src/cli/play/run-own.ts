/** A run of somebody's own node for its page: that of `eddy test`, told while it happens. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type OwnNews } from "../../play/own.ts";
import { listed, recordOf, type JudgedRun } from "../../tester/tester.ts";
import { makeJournal } from "../../tester/system.ts";
import { shrinkTest } from "../shrink/smallest.ts";
import { judgedRunOf, oneTest } from "../test/one-test.ts";
import { makeRunner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { type Send } from "./server.ts";

export interface Judged {
  readonly command: TestCommand;
  readonly judged: JudgedRun;
}

/** How often the page hears how far the run is. */
const TELL_MS = 100;

/** Sends lines of text: the journal, how far it is, and the record. Returns what came of it. */
export async function runForPage(
  makeCommand: () => Promise<TestCommand>,
  name: string,
  send: Send,
  signal: AbortSignal,
): Promise<Judged> {
  let lines = "";
  const add = (line: string): void => void (lines += `${line}\n`);
  const addNews = (news: OwnNews): void => add(JSON.stringify(news));
  const flush = (): void => {
    if (lines !== "") send(lines);
    lines = "";
  };
  const file = { add, flush };
  const journal = makeJournal(file, file);
  const startMs = performance.now();
  let loadMs = Infinity;
  /** The nodes that have not answered `init` yet; undefined while they are built. */
  let silent: Set<string> | undefined;
  const timer = setInterval(() => {
    const passedMs = performance.now() - startMs;
    addNews({ reachedMs: Math.max(0, passedMs - loadMs), waits: whatFor(silent, passedMs) });
    flush();
  }, TELL_MS);
  try {
    const command = await makeCommand();
    silent = new Set(command.nodes);
    using folder = mkdtempDisposableSync(join(tmpdir(), "eddy-play-"));
    const runner = await makeRunner(command);
    const outcome = await runner.run(command, {
      folder: folder.path,
      signal,
      logged: journal.log,
      observer: {
        phase: (phase, timeMs) => void (phase === "load" && (loadMs = timeMs)),
        network(event, packet, timeMs) {
          if (packet.content["type"] === "init_ok") silent?.delete(packet.src);
          journal.note(event, packet, timeMs);
        },
      },
    });
    journal.blame(outcome.violations);
    journal.close();
    const judged = judgedRunOf(oneTest(command, 1), outcome);
    const record = JSON.stringify({ record: recordOf(name, judged) });
    // The logs are gone with their folder.
    add(record.replaceAll(/, [^,]*\/node-logs\/\w+\.log/gu, ""));
    return { command, judged };
  } finally {
    clearInterval(timer);
    flush();
  }
}

/** How long a person waits for the smallest run. */
const SHRINK_SECONDS = 40;

/** Sends the address of the smallest run that fails as this one, and what `eddy shrink` says is its cause. */
export async function shrinkForPage(
  { command, judged }: Judged,
  addressOf: (command: TestCommand) => string,
  send: Send,
  signal: AbortSignal,
): Promise<void> {
  const tell = (news: OwnNews): void => send(`${JSON.stringify(news)}\n`);
  const progress = (waits: string): void => tell({ reachedMs: 0, waits });
  const found = await shrinkTest(command, judged, SHRINK_SECONDS, signal, progress);
  if (typeof found === "string") return tell({ problem: found });
  tell({ smallest: { address: addressOf(found.command), cause: found.cause } });
}

/** What a run waits for, if that takes longer than it usually does. */
function whatFor(silent: ReadonlySet<string> | undefined, passedMs: number): string | undefined {
  const seconds = Math.floor(passedMs / 1000);
  if (silent === undefined) return `Building (${seconds} s)`;
  if (silent.size === 0 || seconds === 0) return undefined;
  const have = silent.size === 1 ? "has" : "have";
  return `${listed([...silent])} ${have} not replied to init after ${seconds} s`;
}
