/**
 * Where a run leaves what it found: `store/<workload>/<time>/`, laid out as Maelstrom's, with the
 * links `store/<workload>/latest` and `store/latest`.
 */

import { lstatSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { codeOf, messageOf } from "../../node/errors.ts";
import { toEdnLine, toTextLine, type Operation } from "../history/history.ts";
import { type TestOptions } from "../workloads/test-options.ts";
import { makeCompactWriter } from "../history/reads.ts";
import { WORKLOADS } from "../workloads/index.ts";
import { makeJournal, type EventJournal } from "./journal.ts";
import { type Results } from "./results.ts";
import { type StoredRun } from "../verdict/judged-run.ts";
import { formatRun } from "./run-json.ts";
import { replaceFile, replaceText, TextFile, writeText } from "./text-file.ts";

/**
 * How much of the history is stored. In full its files are Maelstrom's; in the compact form a read of
 * a set is kept as what is new in it (../history/reads.ts).
 */
export const HISTORY_FORMS = ["full", "compact", "none"] as const;
export type HistoryForm = (typeof HISTORY_FORMS)[number];

export class Store {
  readonly path: string;
  /** What clients and nemesis did. */
  readonly history: HistoryFiles;
  readonly journal: EventJournal;
  /** What could not be done, for the person who waits for the results. */
  readonly notes: readonly string[];

  /** Makes the folder in `root`, which need not exist, and sets the links to it, if it can. */
  constructor(root: string, workload: string, startedAt: Date, form: HistoryForm = "full") {
    const group = join(root, workload);
    mkdirSync(group, { recursive: true });
    const name = makeFolder(group, startedAt);
    this.path = join(group, name);
    this.history = openHistory(this.path, form);
    this.journal = makeJournal(
      new TextFile(join(this.path, "journal.jsonl")),
      new TextFile(join(this.path, "logs.jsonl")),
    );
    this.notes = [
      ...link(name, join(group, "latest")),
      ...link(join(workload, name), join(root, "latest")),
    ];
  }

  writeResults({ edn, json }: Results): void {
    writeText(join(this.path, "results.edn"), `${edn}\n`);
    writeText(join(this.path, "results.json"), `${JSON.stringify(json, undefined, 2)}\n`);
  }

  /** On a full disk the one from the start stays. */
  writeRun(run: StoredRun): void {
    replaceText(join(this.path, "run.json"), formatRun(run));
  }
}

/** `20261121T103755.768Z`, or the next millisecond that no other run has taken. */
function makeFolder(group: string, startedAt: Date): string {
  for (let timeMs = startedAt.getTime(); ; timeMs++) {
    const name = new Date(timeMs).toISOString().replaceAll(/[-:]/gu, "");
    try {
      mkdirSync(join(group, name));
      return name;
    } catch (error) {
      if (codeOf(error) !== "EEXIST") throw error;
    }
  }
}

/**
 * Replaces a link in one step, so that nobody ever finds it missing. On Windows there are none: most
 * users there may not make them. A run is worth having without: a store out of an archive has a
 * folder in the place of the link, and some file systems have no links. Returns what to say of that.
 */
function link(target: string, path: string): string[] {
  if (process.platform === "win32") return [];
  const next = `${path}.${process.pid}`;
  try {
    symlinkSync(target, next);
    renameSync(next, path);
    return [];
  } catch (error) {
    rmSync(next, { force: true });
    if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) {
      return [
        `Cannot link ${path} to this run: it is a directory, perhaps a copy of an older run. Remove it`,
      ];
    }
    return [`Cannot link ${path} to this run: ${messageOf(error)}`];
  }
}

/** history.edn and history.txt, written as the operations come. */
interface HistoryFiles {
  /** Notes an operation, with its value in full and as the tester keeps it. */
  note(operation: Operation, kept: Operation): void;
  close(): void;
}

export function openHistory(folder: string, form: HistoryForm): HistoryFiles {
  if (form === "none") return { note() {}, close() {} };
  const edn = new TextFile(join(folder, "history.edn"));
  const text = new TextFile(join(folder, "history.txt"));
  const compact = makeCompactWriter();
  return {
    note(operation, { read }) {
      const isShort = form === "compact" && read !== undefined;
      const written = isShort ? { ...operation, value: compact(read, operation.index) } : operation;
      edn.add(toEdnLine(written));
      text.add(toTextLine(written));
    },
    close() {
      edn.flush();
      text.flush();
    },
  };
}

/** Writes a history.edn in full. Of a read that was kept in short it shows each value once. */
export function writeHistory(path: string, operations: readonly Operation[]): void {
  replaceFile(path, (next) => {
    const file = new TextFile(next);
    for (const operation of operations) file.add(toEdnLine(operation));
    file.flush();
  });
}

const NOTED_BYTES = 1e9;

/** Warns, before it begins, of a run that will write more than 1 GB of history. */
export function noteOnSize(form: HistoryForm, test: TestOptions): string[] {
  const { workload, rate, timeLimitSeconds } = test;
  if (form !== "full" || WORKLOADS[workload].adds === undefined) return [];
  // Half of the operations are reads, which show half of the other half on average, in two files.
  const values = (rate * timeLimitSeconds) / 2;
  const bytes = values * values * (1 + Math.ceil(Math.log10(values + 1)));
  if (bytes <= NOTED_BYTES) return [];
  const size = (bytes / 1e9).toFixed(1);
  return [
    `This test will write about ${size} GB of history, because every read is stored in full. ` +
      "Use --history compact to store only the changes between reads.",
  ];
}
