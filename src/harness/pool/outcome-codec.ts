/**
 * Converts a run's outcome to plain data and back, so that a worker process can send the outcome to
 * the parent process.
 */

import { makeNodeResolver } from "../history/calls.ts";
import { readEdn } from "../history/edn.ts";
import { compactOperation, toEdnLine, toOperation } from "../history/history.ts";
import { ReadStore } from "../history/reads.ts";
import { type Outcome } from "../run/outcome.ts";
import { getWorkload } from "../workloads/index.ts";
import { type TestOptions } from "../workloads/test-options.ts";

export interface EncodedOutcome extends Omit<Outcome, "history"> {
  /**
   * The history, as one line of EDN per operation. It is sent as text because a structured clone
   * would turn class instances, such as keywords, into plain objects.
   */
  readonly history: readonly string[];
}

export function encodeOutcome(outcome: Outcome): EncodedOutcome {
  return { ...outcome, history: outcome.history.map(toEdnLine) };
}

export function decodeOutcome(encoded: EncodedOutcome, options: TestOptions): Outcome {
  const isSetWorkload = getWorkload(options.workload).adds !== undefined;
  const resolveNode = makeNodeResolver(options.nodes, options.concurrency);
  const reads = new ReadStore();
  const history = encoded.history.map((line, index) => {
    const operation = toOperation(readEdn(line), index);
    const { process } = operation;
    if (!isSetWorkload || typeof process !== "number") return operation;
    return compactOperation(operation, resolveNode(process), reads);
  });
  return { ...encoded, history };
}
