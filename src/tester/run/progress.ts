/**
 * What a person sees while a test runs: what they asked to have logged, line by line, or else, on a
 * terminal, one line that is drawn again and again.
 */

import { faultsIn } from "./faults/fault-book.ts";
import { isByClient, toTextLine, type Operation } from "../history/history.ts";
import { wireLine } from "./wire.ts";
import { type Phase, type RunObserver } from "./run-test.ts";

export interface ProgressOptions {
  /** Elapsed is what the test's clock says; it stands still when nothing happens. */
  readonly isVirtual: boolean;
  /** Logs each operation. */
  readonly isVerbose: boolean;
  readonly logsNetSend: boolean;
  readonly logsNetRecv: boolean;
  /** Draws the line. */
  readonly isTerminal: boolean;
}

/** Where it writes. */
interface Screen {
  /** Prints a line. */
  note(line: string): void;
  /** Writes in place of what stands on the last line, as far as it fits; the empty text clears it. */
  redraw(text: string): void;
}

const REDRAW_MS = 200;

const PHASES: Readonly<Record<Phase, string>> = {
  start: "starting nodes",
  topology: "topology",
  load: "load",
  heal: "healing",
  recover: "recovery",
  read: "final reads",
  end: "end",
};

export interface Progress extends Required<Omit<RunObserver, "operation">> {
  operation(operation: Operation): void;
  /** Prints a line above the progress line. */
  log(line: string): void;
  close(): void;
}

export function makeProgress(options: ProgressOptions, { note, redraw }: Screen): Progress {
  const startMs = performance.now();
  const timer = options.isTerminal ? setInterval(draw, REDRAW_MS) : undefined;
  /** What nemesis and scenario noted. */
  const noted: Operation[] = [];
  let now: Phase = "start";
  let [operationCount, messageCount] = [0, 0];
  /** When the last thing happened. */
  let lastMs = 0;
  let isDrawn = false;

  function draw(): void {
    const elapsedMs = options.isVirtual ? lastMs : performance.now() - startMs;
    const faults = faultsIn(noted)
      .filter(({ endMs }) => endMs === null)
      .map(({ kind, detail }) => (detail ? `${kind} (${detail})` : kind));
    const counts = `${operationCount} operations  ${messageCount} messages`;
    const seconds = (elapsedMs / 1000).toFixed(1);
    redraw(`${seconds} s  ${PHASES[now]}  ${counts}  ${faults.join(", ") || "no faults"}`);
    isDrawn = true;
  }

  function clear(): void {
    if (isDrawn) redraw("");
    isDrawn = false;
  }

  function log(line: string): void {
    clear();
    note(line);
  }

  return {
    phase(phase, timeMs) {
      [now, lastMs] = [phase, timeMs];
    },
    operation(operation) {
      if (!isByClient(operation)) noted.push(operation);
      else if (operation.type === "invoke") operationCount++;
      if (!options.isVerbose) return;
      log(`${(operation.timeNs / 1e9).toFixed(3)} s\t${toTextLine(operation)}`);
    },
    network(event, { id, src, dest, body }, timeMs) {
      lastMs = timeMs;
      if (event === "send") messageCount++;
      if (event === "send" ? !options.logsNetSend : !options.logsNetRecv) return;
      log(`${(timeMs / 1000).toFixed(3)} s\t${event}\t${wireLine(src, dest, body, id)}`);
    },
    log,
    close() {
      clearInterval(timer);
      clear();
    },
  };
}
