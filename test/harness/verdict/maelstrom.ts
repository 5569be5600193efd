/**
 * A differential test against Maelstrom's own checkers, including Elle and Knossos. The test runs
 * eddy's checkers on small random histories of every workload, and compares the results with the
 * verdicts that Maelstrom gave for the same histories. Both the histories and Maelstrom's verdicts
 * are read from a recording. The histories were generated so as to contain many anomalies.
 */

import { readFileSync } from "node:fs";
import { HistoryError } from "../../../src/harness/history/history.ts";
import { WORKLOAD_NAMES } from "../../../src/harness/workloads/index.ts";
import { checkWorkload, parseShorthand } from "./histories.ts";

const PATH = `${import.meta.dir}/../../recorded/maelstrom/drawn.txt.zst`;

/**
 * The consistency models. A transactional history has one recorded verdict per model, in this
 * order. A history of any other workload has a single verdict.
 */
const MODELS = [
  "read-uncommitted",
  "read-committed",
  "snapshot-isolation",
  "serializable",
  "strong-serializable",
];

interface Comparison {
  /** The number of verdicts compared. */
  readonly count: number;
  /** A description of each verdict that differs, with its history. */
  readonly mismatches: readonly string[];
}

/** Compares the verdicts for one in every `stride` histories. */
export function compareWithMaelstrom(stride = 1): Comparison {
  const histories = Bun.zstdDecompressSync(readFileSync(PATH)).toString().trim().split("\n\n");
  const mismatches: string[] = [];
  let count = 0;
  for (const text of histories.filter((_, index) => index % stride === 0)) {
    const [header = "", ...lines] = text.split("\n");
    const [workload = "", ...recorded] = header.split(" ");
    for (const [index, expected] of recorded.entries()) {
      count++;
      const actual = predictValidity(workload, lines.join("\n"), MODELS.slice(index, index + 1));
      if (actual !== expected) {
        mismatches.push(`expected ${expected} under ${MODELS[index]}, got ${actual}: ${text}`);
      }
    }
  }
  return { count, mismatches };
}

/**
 * Uses eddy's checkers to predict Maelstrom's verdict. That verdict is "unknown" if Maelstrom's
 * checker would crash, or if a read's value is not a list.
 */
function predictValidity(
  name: string,
  lines: string,
  consistencyModels: readonly string[],
): string {
  const workload = WORKLOAD_NAMES.find((known) => known === name);
  if (workload === undefined) throw new Error(`Unknown workload: ${name}`);
  try {
    const workloadVerdict = checkWorkload(workload, parseShorthand(lines), { consistencyModels });
    return workloadVerdict.maelstromCrash === undefined
      ? `${workloadVerdict.maelstromValidity ?? workloadVerdict.validity}`
      : "unknown";
  } catch (error) {
    if (error instanceof HistoryError) return "unknown";
    throw error;
  }
}
