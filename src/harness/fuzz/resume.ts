/**
 * Up to release 0.7.2, every Kafka `assign` resumed from the committed offsets, and a finding may
 * depend on that. Since 0.7.5, a saved `assign` step says whether it resumes. For any other, a
 * replay may have to try both.
 */

import { isObject } from "../../node/json.ts";
import { isClient } from "../../node/message.ts";
import { isUncountedLoss } from "../explain/commit-cause.ts";
import { linkRun } from "../explain/operations.ts";
import { type Trial } from "../pool/pool.ts";
import { type RunSpec } from "../spec.ts";
import { type Failure } from "../workloads/failure.ts";

export const RESUMED_TEXT: string =
  "The steps passed as written. In this run, the assign steps resumed from the committed offsets, " +
  "as they did up to eddy 0.7.2. Maelstrom's client starts from 0 instead. To turn this " +
  'second run off, add "resume":false to each assign step in the file.';

/** Sets `resume` in each `assign` step that lacks a valid one. Returns `spec` itself if none does. */
export function withResume(spec: RunSpec, resume: boolean): RunSpec {
  if (spec.workload !== "kafka") return spec;
  const scenario = spec.scenario.map((step) =>
    step.action === "ask" &&
    step.body["type"] === "assign" &&
    typeof step.body["resume"] !== "boolean"
      ? { ...step, body: { ...step.body, resume } }
      : step,
  );
  const isChanged = scenario.some((step, index) => step !== spec.scenario[index]);
  return isChanged ? { ...spec, scenario } : spec;
}

/** False if no client was told of an offset above 0, so that resuming would give the same run. */
export function couldResume({ recording: { events, omittedEvents } }: Trial): boolean {
  return (
    omittedEvents > 0 ||
    events.some(
      ({ dest, content: { type, offsets } }) =>
        type === "list_committed_offsets_ok" &&
        isClient(dest) &&
        isObject(offsets) &&
        Object.values(offsets).some((offset) => typeof offset === "number" && offset > 0),
    )
  );
}

/**
 * A commit that times out keeps its poll out of the history, but may take effect. A client that
 * resumes then skips those messages, which makes a slow but correct node seem to lose them.
 */
export function mayBeDueToResume(trial: Trial, failure: Failure): boolean {
  return isUncountedLoss(linkRun(trial, failure));
}
