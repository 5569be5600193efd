import { hasPassed } from "../execute.ts";
import { reproduce, type Reproduction } from "../shrink/reproduce.ts";
import { type Conclusion } from "./conclude.ts";

/** Returns the test that reproduces the finding. */
export function reproductionOf(conclusion: Conclusion): Reproduction {
  const { finding, shrunk } = conclusion;
  if (shrunk !== undefined && !reproducesOriginal(conclusion)) return shrunk.reproduction;
  return reproduce(finding.trial, finding.failure);
}

/**
 * If a shrunk run fails in less than this fraction of its reruns, reproducing the bug takes minutes
 * of repeats.
 */
const MIN_FAILURE_RATE = 0.4;

/**
 * True if the original run reproduces the finding better than the shrunk run. That is the case if
 * the original failed every time, but the shrunk run fails only rarely in real time.
 */
export function reproducesOriginal({ finding, shrunk }: Conclusion): boolean {
  if (shrunk?.trial.spec.clock !== "real" || finding.isReliable !== true) return false;
  const isRare = shrunk.failedCount < MIN_FAILURE_RATE * shrunk.rerunCount;
  return isRare && !hasPassed(finding.trial);
}
