/**
 * run.json: what eddy test knows of a run, and its history does not tell. With it eddy check and eddy
 * report say the same of a run as the test itself did. A real Maelstrom writes none.
 */

import { messageOf } from "../../node/errors.ts";
import { type Pace } from "../run/pace.ts";
import { type StoredRun } from "../verdict/judged-run.ts";
import { type StaleRead } from "../run/services.ts";
import { STOPPED } from "../verdict/summary.ts";
import { type Circumstances } from "../checkers/checker.ts";
import { UnreadableFile } from "./text-file.ts";

/** Grows with each change of what the file holds. */
const FORM = 2;

export function formatRun(run: StoredRun): string {
  return `${JSON.stringify({ form: FORM, ...run }, undefined, 2)}\n`;
}

/**
 * Throws an UnreadableFile for a text that was cut off, as by a full disk: nobody knows then whether the
 * test came to its end. `readResults` gives the results.json beside it, which the first form needs.
 */
export function parseRun(text: string, readResults = (): string => "{}"): StoredRun {
  try {
    JSON.parse(text, (key, value) => {
      if (value === null) throw new Error(`${key} is null`);
      return value;
    });
    const run: StoredRun = JSON.parse(text);
    if (run.end !== "complete" && !Object.hasOwn(STOPPED, run.end)) {
      throw new Error(`unknown end ${JSON.stringify(run.end)}`);
    }
    return "exit-code" in run ? fromFirstForm(text, readResults()) : run;
  } catch (error) {
    throw new UnreadableFile(
      `run.json is corrupt (${messageOf(error)}), so the test may not have finished. ` +
        "To check the history anyway, copy history.edn to another directory",
    );
  }
}

/** The part of results.json that the first form needs; missing if the test was cut off. */
interface FirstResults {
  readonly challenge?: { readonly name: string };
  readonly eddy?: {
    readonly durable?: boolean;
    readonly load?: Pace;
    readonly nemesis?: { readonly droppedCount: number; readonly doubledCount: number };
    readonly staleReads?: readonly StaleRead[];
  };
}

/** Half of what a verdict needs stood in results.json then, and all had names like `late-fraction`. */
function fromFirstForm(run: string, results: string): StoredRun {
  const first: Omit<StoredRun, "judgedWith"> & Circumstances = JSON.parse(withNewNames(run));
  const { nodes, concurrency, consistencyModels, ...others } = first;
  const { challenge, eddy = {} }: FirstResults = JSON.parse(withNewNames(results));
  const { nemesis, staleReads } = eddy;
  return {
    ...others,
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

/** Turns the names `late-fraction` into lateFraction, and `durable?` into durable. */
function withNewNames(json: string): string {
  return json.replaceAll(/"[a-z-]+\??"(?=:)/gu, (name) =>
    name.replace("?", "").replaceAll(/-(.)/gu, (_, letter: string) => letter.toUpperCase()),
  );
}
