/**
 * The jobs that the playground can request for a user's node: run a test, or shrink a failed one.
 */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type ServerUpdate } from "../../play/own-node.ts";
import { failuresIn, formatList, toRunRecord, type CheckedRun } from "../../tester/tester.ts";
import { makeJournal } from "../../tester/system.ts";
import { openPool } from "../search/pool.ts";
import { shrinkRun } from "../shrink/shrink-run.ts";
import { checkOutcome, makeInstance } from "../test/instance.ts";
import { makeRunner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { type Send } from "./server.ts";

export interface FinishedRun {
  readonly command: TestCommand;
  readonly checked: CheckedRun;
}

const PROGRESS_INTERVAL_MS = 100;

/**
 * Runs a test and streams it as JSON lines: journal events, progress updates, and finally the
 * record.
 */
export async function streamRun(
  makeCommand: () => Promise<TestCommand>,
  name: string,
  send: Send,
  signal: AbortSignal,
): Promise<FinishedRun> {
  let lines = "";
  const add = (line: string): void => {
    lines += `${line}\n`;
  };
  const addUpdate = (update: ServerUpdate): void => add(JSON.stringify(update));
  const flush = (): void => {
    if (lines !== "") send(lines);
    lines = "";
  };
  const file = { add, flush };
  const journal = makeJournal(file, file);
  const startMs = performance.now();
  let loadStartMs = Infinity;
  /** Nodes that have not replied to `init` yet. Undefined while the build is running. */
  let awaitingInit: Set<string> | undefined;
  const timer = setInterval(() => {
    const elapsedMs = performance.now() - startMs;
    addUpdate({
      reachedMs: Math.max(0, elapsedMs - loadStartMs),
      waits: describeWait(awaitingInit, elapsedMs),
    });
    flush();
  }, PROGRESS_INTERVAL_MS);
  try {
    const command = await makeCommand();
    awaitingInit = new Set(command.nodes);
    using directory = mkdtempDisposableSync(join(tmpdir(), "eddy-play-"));
    const runner = await makeRunner(command);
    const outcome = await runner.run(command, {
      directory: directory.path,
      signal,
      logged: journal.log,
      observer: {
        phase(phase, timeMs) {
          if (phase === "load") loadStartMs = timeMs;
        },
        network(event, packet, timeMs) {
          if (packet.content["type"] === "init_ok") awaitingInit?.delete(packet.src);
          journal.recordEvent(event, packet, timeMs);
        },
      },
    });
    journal.recordViolations(outcome.violations);
    journal.close();
    const checked = checkOutcome(makeInstance(command, 1), outcome);
    const record = JSON.stringify({ record: toRunRecord(name, checked) });
    add(stripLogPaths(record, directory.path, command.nodes));
    return { command, checked };
  } finally {
    clearInterval(timer);
    flush();
  }
}

/** Removes each " (PATH)" that names a node's log, which is deleted with the temporary directory. */
function stripLogPaths(json: string, directory: string, nodes: readonly string[]): string {
  return nodes.reduce((text, node) => {
    const escapedPath = JSON.stringify(resolve(directory, "node-logs", `${node}.log`)).slice(1, -1);
    return text.replaceAll(` (${escapedPath})`, "");
  }, json);
}

/** Time budget for shrinking, during which the user is waiting. */
const SHRINK_SECONDS = 40;

/**
 * Shrinks a failed run, streaming progress and then the minimal run's link and the cause of its
 * failure.
 */
export async function streamShrink(
  { command, checked }: FinishedRun,
  toAddress: (command: TestCommand) => string,
  send: Send,
  signal: AbortSignal,
): Promise<void> {
  const sendUpdate = (update: ServerUpdate): void => send(`${JSON.stringify(update)}\n`);
  const progress = (waits: string): void => sendUpdate({ reachedMs: 0, waits });
  const pool = await openPool(command);
  const found = await shrinkRun(
    { command, checked, failures: failuresIn(checked) },
    { pool, seconds: SHRINK_SECONDS, signal, progress },
  ).finally(() => pool.close());
  if (!("plan" in found)) return sendUpdate({ problem: found.text });
  sendUpdate({ smallest: { address: toAddress(found.command), cause: found.cause } });
}

/** Describes what is delaying the start of the run, if anything. */
function describeWait(
  awaitingInit: ReadonlySet<string> | undefined,
  elapsedMs: number,
): string | undefined {
  const seconds = Math.floor(elapsedMs / 1000);
  if (awaitingInit === undefined) return `Building (${seconds} s)`;
  if (awaitingInit.size === 0 || seconds === 0) return undefined;
  const have = awaitingInit.size === 1 ? "has" : "have";
  return `${formatList([...awaitingInit])} ${have} not replied to init after ${seconds} s`;
}
