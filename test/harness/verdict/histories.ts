/** Helpers for checker tests: a shorthand for histories, and accessors for verdicts. */

import { verdictToEdn } from "../../../src/harness/store/results.ts";
import {
  checkHistory,
  type CheckOptions,
  type Verdict,
} from "../../../src/harness/verdict/verdict.ts";
import {
  EdnMap,
  getItems,
  Keyword,
  readAllEdn,
  writeEdn,
} from "../../../src/harness/history/edn.ts";
import { type WorkloadVerdict } from "../../../src/harness/checkers/checker.ts";
import { type WorkloadName } from "../../../src/harness/workloads/index.ts";
import { toOperation, type Operation } from "../../../src/harness/history/history.ts";

/**
 * Parses a shorthand history with one `process type f value` entry per line.
 *
 * - The process `n` is the nemesis.
 * - A line may start with a time in milliseconds, as in `@12`. The default is the entry's index.
 * - Anything after a `|` is added to the entry's map, as in `0 ok read [] |:final? true`.
 * - `0 does broadcast 1` and `0 does read [1]` each expand to an invocation and an :ok completion.
 */
export function parseShorthand(lines: string): readonly Operation[] {
  const operations = lines
    .replaceAll(/^\s*(\d+) does (read|generate) (.*)$/gmu, "$1 invoke $2 nil\n$1 ok $2 $3")
    .replaceAll(/^\s*(\d+) does (.*)$/gmu, "$1 invoke $2\n$1 ok $2")
    .split("\n")
    .filter((line) => line.trim() !== "");
  const maps = operations.map((line, index) => {
    const match = /^\s*(?:@([\d.]+) )?(\S+) (\S+) (\S+) ([^|]*)(?:\|(.*))?$/u.exec(line);
    const [, timeMs = index, process = "", type = "", f = "", value = "nil", extra = ""] =
      match ?? [];
    const name = process === "n" ? ":nemesis" : process;
    const time = `:index ${index} :time ${Math.round(Number(timeMs) * 1e6)}`;
    return `{${time} :process ${name} :type :${type} :f :${f} :value ${value} ${extra}}`;
  });
  return readHistory(maps.join("\n"));
}

export function checkBroadcast(lines: string, options: Partial<CheckOptions> = {}): Verdict {
  return checkHistory(parseShorthand(lines), { workload: "broadcast", ...options });
}

/** Runs a workload's checker on a history, by default with three nodes and a concurrency of six. */
export function checkWorkload(
  workload: WorkloadName,
  history: readonly Operation[],
  options: Partial<CheckOptions> = {},
): WorkloadVerdict {
  return checkHistory(history, { workload, nodes: ["n0", "n1", "n2"], concurrency: 6, ...options })
    .workloadVerdict;
}

export function reasonTexts({ reasons }: Pick<WorkloadVerdict, "reasons">): string[] {
  return reasons.map(({ text }) => text);
}

/** Parses a history.edn, which holds either a sequence of operation maps or one vector of maps. */
export function readHistory(source: string | Uint8Array): readonly Operation[] {
  const forms = [...readAllEdn(Buffer.from(source).toString())].flatMap(
    (form) => getItems(form) ?? [form],
  );
  return forms.map(toOperation);
}

/** The `:workload` section of results.edn. */
export function workloadResults(verdict: WorkloadVerdict): EdnMap {
  return verdict.toEdn();
}

/** The anomaly types that a verdict reports. */
export function anomalyTypes(verdict: WorkloadVerdict): string[] {
  const result = workloadResults(verdict);
  const types = getItems(result.get("anomaly-types") ?? result.get("error-types") ?? null) ?? [];
  return types.map((type) => (type instanceof Keyword ? type.name : writeEdn(type)));
}

/** Returns one field of a section of results.edn, as EDN text. */
export function resultField(verdict: Verdict, section: string, key: string): string {
  const map = verdictToEdn(verdict).get(section);
  return map instanceof EdnMap ? writeEdn(map.get(key) ?? null) : "no such section";
}
