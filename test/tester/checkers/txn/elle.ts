/**
 * Compares eddy's verdicts on Maelstrom's recorded runs with those of Elle 0.2.2. To check every run
 * under every model:
 *
 *     bun test/tester/checkers/txn/elle.ts
 *
 * Exits with status 1 if any verdict differs.
 */

import { type EdnMap, writeEdn } from "../../../../src/tester/history/edn.ts";
import { parseModels } from "../../../../src/tester/checkers/txn/models.ts";
import { checked, resultOf } from "../../verdict/histories.ts";
import { recordedRuns, type Judged, type TransactionWorkload } from "./recorded.ts";

export const WORKLOADS = ["txn-list-append", "txn-rw-register"] as const;

/** True if Elle crashed, either on an element that was never appended or on keys of mixed types. */
export function isBroken(verdict: EdnMap): boolean {
  return (verdict.get("error") ?? null) !== null;
}

/**
 * When reads of equal length conflict, Elle takes its version order from whichever comes last in a
 * hash set. That affects the verdict only under models that allow such reads, so skip those cases.
 */
const BY_HASH_ORDER: ReadonlySet<string> = new Set([
  "lamid-312 strong-read-uncommitted",
  "laodd-106 strong-read-uncommitted",
  "laodd-242 read-uncommitted",
]);

/** Returns both checkers' `:valid?` for each history and selected model, as `name model valid?`. */
export function validitiesOf(
  workload: TransactionWorkload,
  runs: readonly Judged[],
  isChosen: (model: string, runPlace: number, modelPlace: number) => boolean = () => true,
): { readonly ours: readonly string[]; readonly elles: readonly string[] } {
  const judged = runs.flatMap(({ name, history, verdicts }, runPlace) =>
    verdicts
      .filter(([model, verdict], place) => isChosen(model, runPlace, place) && !isBroken(verdict))
      .filter(([model]) => !BY_HASH_ORDER.has(`${name} ${model}`))
      .map(([model, verdict]) => ({ name, history, model, verdict })),
  );
  return {
    ours: judged.map(({ name, history, model }) => {
      const ours = checked(workload, history, { consistencyModels: parseModels(model) });
      return textOf(name, model, resultOf(ours));
    }),
    elles: judged.map(({ name, model, verdict }) => textOf(name, model, verdict)),
  };
}

function textOf(name: string, model: string, verdict: EdnMap): string {
  return `${name} ${model} ${writeEdn(verdict.get("valid?") ?? null)}`;
}

async function main(): Promise<void> {
  let count = 0;
  const wrong: string[] = [];
  for (const workload of WORKLOADS) {
    const { ours, elles } = validitiesOf(workload, await recordedRuns(workload));
    count += ours.length;
    wrong.push(...ours.filter((text, place) => text !== elles[place]));
  }
  for (const text of wrong) console.log("FAIL", text);
  console.log(`count: ${count} Elle verdicts`);
  process.exit(wrong.length > 0 ? 1 : 0);
}

if (import.meta.main) await main();
