/**
 * Decides whether a replay may pass although it has seen its saved failure. A rerun without the
 * symptom is not enough, because a race need not recur.
 */

import { findTimeouts, slowestReplyMs } from "../journal/replies.ts";
import { failuresIn, isSameFailure, isTimeout } from "./classify.ts";
import { awaitReplies, keepAsking } from "./extend.ts";
import { isMild } from "./mild.ts";
import { type RerunContext, type Sighting } from "./rerun.ts";
import { citesFinal, hasRepliedSince, SLOW_REPLY_MS } from "./suspects.ts";

/** How many real-time reruns it takes to clear a failure, or to give up on seeing it again. */
const RERUN_COUNT = 3;

export async function isCleared(sighting: Sighting, context: RerunContext): Promise<boolean> {
  return (await getsReply(sighting, context)) || isDueToSlowMachine(sighting, context);
}

/** True if a timeout is followed by a reply, in its own run or in a rerun that also times out. */
async function getsReply(sighting: Sighting, context: RerunContext): Promise<boolean> {
  const { trial, failure } = sighting;
  const isHang = failure.kind === "hang";
  // In a mild run, a late reply is itself what breaks an availability goal.
  if (!isTimeout(failure) || (!isHang && isMild(trial, context.base))) return false;
  const timeouts = findTimeouts(trial);
  const hasReply = isHang
    ? hasRepliedSince(timeouts, failure)
    : timeouts.every(({ replyNs }) => replyNs !== undefined);
  if (hasReply) return true;
  const extend = isHang && !citesFinal(failure, trial.history) ? keepAsking : awaitReplies;
  const isRealTime = trial.spec.clock === "real";
  const options = { isRealTime, isExclusive: trial.mayHaveSharedFiles === true };
  for (let count = isRealTime ? RERUN_COUNT : 1; count > 0; count--) {
    const wait = await extend(sighting, context, options);
    if (wait !== "absent") return wait === "recovered";
  }
  return false;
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
    if (failuresIn(alone).some((other) => isSameFailure(failure, other))) return false;
  }
  return true;
}
