/**
 * Shrinks a failing schedule. A schedule is given as a list of deviations from the fault-free run.
 * Each deviation injects a fault, or corrupts a node's state, at a numbered step of the run.
 */

import { type Deviation, type DeviationKind } from "./deviations.ts";
import { runSchedule } from "./schedule.ts";
import { type Scenario } from "./scenarios.ts";

/** The milder kinds that can replace each kind of deviation. deviations.ts describes the kinds. */
const MILDER: Partial<Record<DeviationKind, readonly DeviationKind[]>> = {
  part: ["cut", "drop"],
  cut: ["drop"],
  late: ["behind"],
  down: ["kill"],
  freeze: ["pause"],
};

/**
 * Removing a deviation can change how the steps after it are numbered. To compensate, the shrinker
 * tries adding each of these offsets to the step numbers of the later deviations.
 */
const SHIFTS = [0, -1, 1, -2, 2];

/** The maximum number of schedules to run while shrinking one failure. */
const MAX_RUNS = 2000;

/**
 * Repeatedly removes deviations, replaces them with milder ones or moves them earlier, as long as
 * the schedule still fails. The failure need not be the original one.
 */
export function shrink(scenario: Scenario, deviations: readonly Deviation[]): Deviation[] {
  let best = [...deviations];
  let runs = 0;
  const fails = (candidate: readonly Deviation[]): boolean =>
    ++runs <= MAX_RUNS && isGenuineFailure(scenario, candidate);
  for (;;) {
    const better = candidates(best).find(fails);
    if (better === undefined) return best;
    best = better;
  }
}

/**
 * True if the schedule fails and every deviation could be applied. Shrinking can move a deviation
 * to a step that it does not apply to, such as a `drop` to a step that fires a timer.
 */
function isGenuineFailure(scenario: Scenario, deviations: readonly Deviation[]): boolean {
  const { failure, isApplicable } = runSchedule(scenario, deviations);
  return failure !== undefined && isApplicable;
}

/** Yields simpler schedules, biggest simplification first. */
function* candidates(deviations: readonly Deviation[]): Generator<Deviation[]> {
  for (const index of deviations.keys()) {
    const rest = deviations.toSpliced(index, 1);
    for (const shift of index < rest.length ? SHIFTS : [0]) {
      yield rest.map((deviation, position) =>
        position < index ? deviation : { ...deviation, step: deviation.step + shift },
      );
    }
  }
  for (const [index, { step, kind }] of deviations.entries()) {
    for (const milder of MILDER[kind] ?? []) yield deviations.with(index, { step, kind: milder });
  }
  for (const [index, { step, kind }] of deviations.entries()) {
    const before = deviations[index - 1]?.step ?? -1;
    for (let earlier = before + 1; earlier < step; earlier++) {
      yield deviations.with(index, { step: earlier, kind });
    }
  }
}
