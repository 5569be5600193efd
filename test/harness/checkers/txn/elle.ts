/** Compares eddy's verdicts with those of Elle 0.2.2, on runs that were recorded with Maelstrom. */

import { type EdnMap, writeEdn } from "../../../../src/harness/history/edn.ts";
import { parseModels } from "../../../../src/harness/checkers/txn/models.ts";
import { checkWorkload, workloadResults } from "../../verdict/histories.ts";
import { type RecordedCase, type TransactionWorkload } from "./recorded.ts";

export const WORKLOADS = ["txn-list-append", "txn-rw-register"] as const;

/**
 * True if Elle crashed. Elle crashes on a read of an element that was never appended, and on keys
 * of mixed types.
 */
export function elleCrashed(verdict: EdnMap): boolean {
  return (verdict.get("error") ?? null) !== null;
}

/**
 * The cases to skip, as `name model`. When reads of equal length conflict, Elle takes the version
 * order from whichever read comes last in a hash set. Under the weak models that allow such reads,
 * Elle's verdict therefore depends on the hash order.
 */
const HASH_ORDER_DEPENDENT: ReadonlySet<string> = new Set([
  "lamid-312 strong-read-uncommitted",
  "laodd-106 strong-read-uncommitted",
  "laodd-242 read-uncommitted",
]);

/** Returns eddy's and Elle's results. Each has a line `name model valid?` per history and model. */
export function compareWithElle(
  workload: TransactionWorkload,
  runs: readonly RecordedCase[],
  isSelected: (model: string, runIndex: number, modelIndex: number) => boolean = () => true,
): { readonly ours: readonly string[]; readonly theirs: readonly string[] } {
  const cases = runs.flatMap(({ name, history, verdicts }, runIndex) =>
    verdicts
      .filter(
        ([model, verdict], index) => isSelected(model, runIndex, index) && !elleCrashed(verdict),
      )
      .filter(([model]) => !HASH_ORDER_DEPENDENT.has(`${name} ${model}`))
      .map(([model, verdict]) => ({ name, history, model, verdict })),
  );
  return {
    ours: cases.map(({ name, history, model }) => {
      const ours = checkWorkload(workload, history, { consistencyModels: parseModels(model) });
      return formatValidity(name, model, workloadResults(ours));
    }),
    theirs: cases.map(({ name, model, verdict }) => formatValidity(name, model, verdict)),
  };
}

function formatValidity(name: string, model: string, verdict: EdnMap): string {
  return `${name} ${model} ${writeEdn(verdict.get("valid?") ?? null)}`;
}
