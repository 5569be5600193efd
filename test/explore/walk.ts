/** Samples random schedules, for depths that are too large to explore exhaustively. */

import { Random } from "../../src/tester/run/random.ts";
import { type Deviation } from "./deviations.ts";
import { type Failure, allowedDeviations } from "./explorer.ts";
import { runSchedule } from "./schedule.ts";
import { type Scenario } from "./scenarios.ts";

export interface WalkResult {
  readonly schedules: number;
  readonly failures: readonly Failure[];
}

/**
 * Builds schedules by appending one random deviation at a time, up to `deviations`. Starts over for as long as
 * `shouldContinue` returns true, and stops at the first failure.
 */
export function walk(
  scenario: Scenario,
  deviations: number,
  seed: number,
  shouldContinue: () => boolean,
): WalkResult {
  const random = new Random(seed, `walk ${scenario.name}`);
  const kinds = allowedDeviations(scenario);
  let schedules = 0;
  while (shouldContinue()) {
    let chosen: readonly Deviation[] = [];
    for (;;) {
      const { failure, choices: all } = runSchedule(scenario, chosen);
      const choices = all.filter(({ kind }) => kinds[kind].length > 0);
      schedules++;
      if (failure !== undefined) {
        return { schedules, failures: [{ scenario, deviations: chosen, text: failure }] };
      }
      if (chosen.length === deviations || choices.length === 0) break;
      const { step, kind } = random.pick(choices);
      chosen = [...chosen, { step, kind: random.pick(kinds[kind]) }];
    }
  }
  return { schedules, failures: [] };
}
