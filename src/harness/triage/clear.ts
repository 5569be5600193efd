/**
 * Decides whether a replay may pass although it has seen its saved failure. A rerun without the
 * symptom is not enough, because a race need not recur.
 */

import { findTimeouts, slowestReplyMs } from "../journal/replies.ts";
import { seedsFrom } from "../plan/plan.ts";
import { isTimeout, shows } from "./classify.ts";
import { awaitReplies, keepAsking } from "./extend.ts";
import { isMild, lacksVoters } from "./mild.ts";
import { type RerunContext, type Sighting, type WaitResult } from "./rerun.ts";
import { citesFinal, endsWithReply, SLOW_REPLY_MS } from "./suspects.ts";

/** How many reruns it takes to clear a failure, or to give up on seeing it again. */
const RERUN_COUNT = 3;

/** "persisted" means that a silence outlasted further requests, as its confirmation requires. */
export async function tryToClear(
  sighting: Sighting,
  context: RerunContext,
): Promise<"cleared" | "persisted" | "inconclusive"> {
  const wait = await waitForReply(sighting, context);
  if (wait === "recovered") return "cleared";
  if (wait === "persisted")
    return sighting.failure.silence && needsRequests(sighting) ? wait : "inconclusive";
  if (wait === "absent" && (await needsVoters(sighting, context))) return "cleared";
  return (await isDueToSlowMachine(sighting, context)) ? "cleared" : "inconclusive";
}

/** Looks for a reply after a timeout, in its own run or in a rerun that also times out. */
async function waitForReply(sighting: Sighting, context: RerunContext): Promise<WaitResult> {
  const { trial, failure } = sighting;
  const isHang = failure.kind === "hang";
  // In a mild run, a late reply is itself what breaks an availability goal.
  if (!isTimeout(failure) || (!isHang && isMild(trial, context.base))) return undefined;
  const timeouts = findTimeouts(trial);
  const hasReply = isHang
    ? endsWithReply(timeouts, failure)
    : timeouts.every(({ replyNs }) => replyNs !== undefined);
  if (hasReply) return "recovered";
  const extend = needsRequests(sighting) ? keepAsking : awaitReplies;
  const isRealTime = trial.spec.clock === "real";
  const options = { isRealTime, isExclusive: trial.mayHaveSharedFiles === true };
  for (let count = isRealTime ? RERUN_COUNT : 1; count > 0; count--) {
    const wait = await extend(sighting, context, options);
    if (wait !== "absent") return wait;
  }
  return "absent";
}

/** True if the rerun sends further requests, instead of only waiting for replies. */
function needsRequests({ trial, failure }: Sighting): boolean {
  return failure.kind === "hang" && !citesFinal(failure, trial.history);
}

/**
 * True if a cluster that may be too small for an election times out with every seed, which a race
 * would not. The same steps are also tried on enough nodes, where they have to get replies.
 */
async function needsVoters(
  { trial: { spec }, failure }: Sighting,
  { pool, signal, base }: RerunContext,
): Promise<boolean> {
  if (!lacksVoters(spec, base)) return false;
  for (const seed of seedsFrom(spec.seed, RERUN_COUNT + 1).slice(1)) {
    const again = await pool.run({ ...spec, seed }, signal, { isRealTime: spec.clock === "real" });
    if (again === undefined || !shows(again, failure)) return false;
  }
  return true;
}

/**
 * True if a real-time run had a slow reply, and reruns on their own neither fail nor are nearly as
 * slow. A timeout is no sign of a slow machine, since every hang has one.
 */
async function isDueToSlowMachine(
  { trial, failure }: Sighting,
  { pool, signal }: RerunContext,
): Promise<boolean> {
  const slowestMs = slowestReplyMs(trial);
  if (trial.spec.clock === "virtual" || slowestMs <= SLOW_REPLY_MS) return false;
  for (let count = 0; count < RERUN_COUNT; count++) {
    const alone = await pool.run(trial.spec, signal, { isRealTime: true, isExclusive: true });
    if (alone?.outcome.end !== "complete" || slowestReplyMs(alone) > slowestMs / 2) return false;
    if (shows(alone, failure)) return false;
  }
  return true;
}
