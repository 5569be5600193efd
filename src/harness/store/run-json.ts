/**
 * run.json holds the facts about a run that its history does not record, so that `eddy check` and
 * `eddy report` reach the same verdict as `eddy test` did. Maelstrom does not write this file.
 */

import { getErrorMessage } from "../../node/errors.ts";
import { type Pace } from "../run/pace.ts";
import { type StoredRun } from "../verdict/checked-run.ts";
import { type StaleRead } from "../run/services.ts";
import { NO_VERDICT_HEADLINES } from "../verdict/summary.ts";
import { type RunContext } from "../checkers/checker.ts";
import { UnreadableFile } from "./text-file.ts";

/** The version of the format, stored under the key `form`. Increment it when the format changes. */
const FORMAT_VERSION = 2;

export function formatRun(run: StoredRun): string {
  return `${JSON.stringify({ form: FORMAT_VERSION, ...run }, undefined, 2)}\n`;
}

/**
 * Parses run.json. Throws UnreadableFile if the text is corrupt or truncated, as it can be after
 * the disk fills up. Such a file cannot simply be ignored, because run.json is what records whether
 * the test finished.
 *
 * `readResults` returns the text of the run's results.json. That text is needed only for format
 * version 1.
 */
export function parseRun(text: string, readResults = (): string => "{}"): StoredRun {
  try {
    rejectNewerFormat(JSON.parse(text));
    JSON.parse(text, rejectNull);
    const run: StoredRun = JSON.parse(text);
    if (run.end !== "complete" && !Object.hasOwn(NO_VERDICT_HEADLINES, run.end)) {
      throw new Error(`unknown end ${JSON.stringify(run.end)}`);
    }
    // Only format version 1 has the key "exit-code".
    return "exit-code" in run ? migrateVersion1(text, readResults()) : run;
  } catch (error) {
    if (error instanceof UnreadableFile) throw error;
    throw new UnreadableFile(
      `run.json is corrupt (${getErrorMessage(error)}), so the test may not have finished. ` +
        "To check the history anyway, copy history.edn to another directory",
    );
  }
}

/** A newer format may have fields that change the verdict, so it is not read at all. */
function rejectNewerFormat(run: { readonly form?: unknown } | null): void {
  const form = run?.form;
  if (typeof form !== "number" || form <= FORMAT_VERSION) return;
  throw new UnreadableFile(
    `a newer eddy recorded this run (run.json has format ${form}, and this eddy reads formats ` +
      `up to ${FORMAT_VERSION}). Upgrade eddy`,
  );
}

/** A JSON reviver that throws on null, because no field of run.json is nullable. */
function rejectNull(key: string, value: unknown): unknown {
  if (value === null) throw new Error(`${key} is null`);
  return value;
}

/**
 * The fields of results.json that format version 1 relies on. They are all absent if the test did
 * not finish.
 */
interface Version1Results {
  readonly challenge?: { readonly name: string };
  readonly eddy?: {
    readonly durable?: boolean;
    readonly load?: Pace;
    readonly nemesis?: { readonly droppedCount: number; readonly doubledCount: number };
    readonly staleReads?: readonly StaleRead[];
  };
}

/**
 * Converts a run.json of format version 1 to the current format. Version 1 uses kebab-case keys,
 * and keeps some of the checkers' options in results.json.
 */
function migrateVersion1(run: string, results: string): StoredRun {
  const old: Omit<StoredRun, "judgedWith"> & RunContext = JSON.parse(camelCaseKeys(run));
  const { nodes, concurrency, consistencyModels, ...rest } = old;
  const { challenge, eddy = {} }: Version1Results = JSON.parse(camelCaseKeys(results));
  const { nemesis, staleReads } = eddy;
  return {
    ...rest,
    judgedWith: {
      nodes,
      concurrency,
      consistencyModels,
      isDurable: eddy.durable,
      pace: eddy.load,
      faultCounts: nemesis && { dropped: nemesis.droppedCount, doubled: nemesis.doubledCount },
      staleReads: staleReads?.map((read) => ({ ...read, key: JSON.stringify(read.key) })),
    },
    challenge: challenge?.name,
  };
}

/**
 * Renames keys in JSON text: `late-fraction` becomes `lateFraction`, and `durable?` becomes
 * `durable`.
 */
function camelCaseKeys(json: string): string {
  return json.replaceAll(/"[a-z-]+\??"(?=:)/gu, (key) =>
    key.replace("?", "").replaceAll(/-(.)/gu, (_, letter: string) => letter.toUpperCase()),
  );
}
