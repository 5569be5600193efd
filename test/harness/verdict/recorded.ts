/**
 * Loads histories together with the results that Maelstrom's own checkers gave for them. Some
 * histories come from real Maelstrom runs, and others were constructed as minimal cases. Each
 * workload has one file. Each line of a file is a map with the keys `:name`, `:history` and
 * `:result`.
 */

import { readFileSync } from "node:fs";
import {
  EdnMap,
  getItems,
  readAllEdn,
  writeEdn,
  type Edn,
} from "../../../src/harness/history/edn.ts";
import { type Operation } from "../../../src/harness/history/history.ts";
import { readHistory } from "./histories.ts";

export interface Recorded {
  readonly name: string;
  readonly history: readonly Operation[];
  readonly result: EdnMap;
}

export function readRecorded(workload: string): readonly Recorded[] {
  const path = `${import.meta.dir}/../../recorded/maelstrom/${workload}.edn.zst`;
  return [...readAllEdn(Bun.zstdDecompressSync(readFileSync(path)).toString())].map((form) => {
    if (!(form instanceof EdnMap)) throw new Error(`Not a recorded history: ${writeEdn(form)}`);
    const name = form.get("name");
    const result = form.mapAt("result");
    if (typeof name !== "string" || result === undefined) throw new Error("Missing name or result");
    const lines = (getItems(form.get("history") ?? null) ?? []).map((entry: Edn) =>
      writeEdn(entry),
    );
    return { name, history: readHistory(lines.join("\n")), result };
  });
}
