/**
 * Loads the recorded transaction histories, with Maelstrom's verdict on each history under many
 * consistency models. Some histories come from Maelstrom's own runs, and are stored without their
 * timestamps. The rest are small, and were either written as test cases or generated at random.
 */

import {
  EdnMap,
  Keyword,
  getItems,
  readAllEdn,
  type Edn,
} from "../../../../src/harness/history/edn.ts";
import { toOperation, type Operation } from "../../../../src/harness/history/history.ts";

export type TransactionWorkload = "txn-list-append" | "txn-rw-register";

const DIRECTORY = `${import.meta.dir}/../../../recorded/transactions`;

async function read(name: string): Promise<readonly Edn[]> {
  const compressed = await Bun.file(`${DIRECTORY}/${name}.edn.zst`).bytes();
  return [...readAllEdn(new TextDecoder().decode(Bun.zstdDecompressSync(compressed)))];
}

export interface RecordedCase {
  readonly name: string;
  readonly history: readonly Operation[];
  /** Maelstrom's verdict under each model. */
  readonly verdicts: readonly (readonly [model: string, verdict: EdnMap])[];
}

/**
 * Loads Maelstrom's own runs. Each verdict has `:valid?`, `:anomaly-types`, `:counts`, `:not` and
 * `:also-not`.
 */
export async function recordedRuns(workload: TransactionWorkload): Promise<RecordedCase[]> {
  const [verdicts] = await read(`${workload}-verdicts`);
  const [histories] = await read(`${workload}-histories`);
  if (!(verdicts instanceof EdnMap && histories instanceof EdnMap)) {
    throw new Error("Expected maps of verdicts and histories");
  }
  return histories.entries.map(([name, operations]) => {
    const [, models] = verdicts.entries.find(([other]) => other === name) ?? [];
    return parseCase(name, operations, models);
  });
}

/**
 * Loads the small histories. The "handmade" ones were written as test cases. The "drawn" ones were
 * generated at random, with deliberate errors. The verdicts on the "drawn" histories come only from
 * Elle, Maelstrom's transaction checker, and not from Maelstrom's other checkers.
 */
export async function smallHistories(
  workload: TransactionWorkload,
  origin: "handmade" | "drawn",
): Promise<RecordedCase[]> {
  const cases = (await read(`${workload}-${origin}`)).flatMap((form) => getItems(form) ?? [form]);
  return cases.map((form) => {
    if (!(form instanceof EdnMap)) throw new Error("Expected each case to be a map");
    const models = form.mapAt("models") ?? form.mapAt("result")?.mapAt("models");
    return parseCase(form.get("name"), form.get("history"), models);
  });
}

function parseCase(name: Edn = null, operations: Edn = null, models: Edn = null): RecordedCase {
  if (typeof name !== "string" || !(models instanceof EdnMap)) {
    throw new Error("Expected a case with a name and verdicts");
  }
  const verdicts = models.entries.map(([model, verdict]) => {
    if (!(model instanceof Keyword && verdict instanceof EdnMap)) {
      throw new Error(`Malformed verdict in case ${name}`);
    }
    return [model.name, verdict] as const;
  });
  return { name, history: (getItems(operations) ?? []).map(toOperation), verdicts };
}
