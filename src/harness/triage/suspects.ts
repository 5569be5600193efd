/** Decides which failures of a run are suspects, meaning that they are worth confirming. */

import { isClient } from "../../node/message.ts";
import { FAILED_CHECK } from "../custom/workload.ts";
import { pairCalls, type Call, hasTimedOut } from "../history/calls.ts";
import { type Operation } from "../history/history.ts";
import { findTimeouts, makeRequestNamer, type Timeout } from "../journal/replies.ts";
import { type Trial } from "../pool/pool.ts";
import { failuresIn, isTimeout, toUnavailability } from "./classify.ts";
import { FAILED_FINAL_READ, type Failure } from "../workloads/failure.ts";
import { getWorkload } from "../workloads/index.ts";
import { type TestOptions } from "../workloads/test-options.ts";
import { isAbout, tellingCalls } from "./hangs.ts";
import { findUnanswered } from "./lost.ts";
import { isMild } from "./mild.ts";
import { findMissingPeer } from "./missing-peers.ts";
import { FULL_RECOVERY_SECONDS } from "./recovery.ts";
import { describeStormCause } from "./storms.ts";

/**
 * Returns the failures that neither slowness nor the harshness of the run explains, followed by any
 * request that may be lost, and last by any slow final read, which must not hide a bug. `base` is
 * the test that the user specified, and `maxRate` is its rate if that was explicit.
 */
export function suspectsIn(
  trial: Trial,
  base: TestOptions,
  maxRate: number = Infinity,
  failures: readonly Failure[] = failuresIn(trial),
): readonly Failure[] {
  const { outcome, spec } = trial;
  if (failures.length === 0 || findMissingPeer(trial, base) !== undefined) return [];
  const calls = pairCalls(outcome.history, spec.nodes, spec.concurrency);
  const timeouts = failures.some(isTimeout) ? findTimeouts(trial) : [];
  const isDueToSlowness = (failure: Failure): boolean => {
    // A node that puts a deadline on its RPCs may reject every request if the latency is higher.
    if (failure.type === FAILED_FINAL_READ && spec.latencyMs > base.latencyMs) return true;
    if (failure.kind === "safety" || failure.kind === "missing") {
      return getWorkload(spec.workload).isDueToSlowness?.(failure, calls) ?? false;
    }
    if (!isTimeout(failure) || failure.type === "endless-loop") return false;
    // The nodes themselves cause the overload in a storm.
    if (describeStormCause(outcome.storm, calls) !== undefined) return false;
    // Confirmation finds out whether a silence lasts.
    if (failure.type === "no-reply" && isSilent(spec, calls, timeouts, failure)) return false;
    if (failure.silence !== undefined) return true;
    if (failure.type === "unanswered" && mayHaveMissedLeader(spec, calls)) return true;
    return !isMild(trial, base, maxRate);
  };
  const nameRequest = makeRequestNamer(spec.workload, trial);
  const [lost] = spec.availability === "total" ? findUnanswered(trial, timeouts, base) : [];
  return [
    ...failures.filter((failure) => !isDueToSlowness(failure)),
    ...(lost === undefined ? [] : [{ ...toUnavailability(lost, nameRequest), isLost: true }]),
  ].toSorted((a, b) => Number(a.isLate === true) - Number(b.isLate === true));
}

/** Equal for two failures that are confirmed in the same way, although perhaps at other nodes. */
export function variantOf({ kind, type, silence, isLost, isLate = false }: Failure): string {
  return JSON.stringify([kind, type, silence && [silence.f], isLost, isLate]);
}

/** True for a timeout that counts in any run, but only if it outlasts a longer wait. */
export function mustOutlastWait({ type, isLost }: Failure): boolean {
  return type === "no-reply" || isLost === true;
}

/**
 * True if the failure could be caused by a busy machine, or by the overhead of tracing the nodes in
 * virtual time. Such a failure has to be confirmed by a rerun on the real clock.
 */
export function dependsOnSpeed(failure: Failure): boolean {
  return isTimeout(failure) || failure.type === "no-start" || failure.type === "overload";
}

/** True if the final operations found the nodes behind: they lack a write, or fail a user's check. */
export function isAboutConvergence(failure: Failure, history: readonly Operation[]): boolean {
  return failure.type === FAILED_CHECK ? citesFinal(failure, history) : failure.kind === "missing";
}

export function citesFinal({ atFault, proof }: Failure, history: readonly Operation[]): boolean {
  const cited = new Set([...atFault, ...proof]);
  return history.some(({ index, isFinal }) => isFinal && cited.has(index));
}

/** True if a single occurrence of the failure proves a bug, even if no rerun reproduces it. */
export function isSelfEvident(
  { trial, failure }: { readonly trial: Trial; readonly failure: Failure },
  base: TestOptions,
): boolean {
  const { kind, type } = failure;
  if (!isAboutConvergence(failure, trial.history))
    return type === "early-exit" || kind === "safety";
  return type !== FAILED_FINAL_READ && hasNothingToWaitFor(trial, base);
}

/**
 * True if a single node had the usual time to recover. It has no peer to hear from, so it must have
 * every write that it acknowledged, unless a kill or the latency added to a service has held it up.
 */
function hasNothingToWaitFor({ spec, outcome, verdict }: Trial, base: TestOptions): boolean {
  const wasKilled = verdict?.faults.some(({ kind }) => kind === "kill") === true;
  const wasDelayed = spec.latencyMs > base.latencyMs && outcome.net.servers.messages > 0;
  const wasHurried = spec.recoverySeconds < Math.min(base.recoverySeconds, FULL_RECOVERY_SECONDS);
  return spec.nodes.length === 1 && (spec.isDurable || !wasKilled) && !wasDelayed && !wasHurried;
}

/** A reply from a healthy node on a healthy machine takes far less than this. */
export const SLOW_REPLY_MS = 1000;

/** What Go, Java and ThreadSanitizer print when they detect unsynchronised access to memory. */
const DATA_RACE_REPORT = /concurrent map |data race|ConcurrentModificationException/iu;

/** True if the failure may have been caused by another run's use of the same files. */
export function mayBeDueToSharedFiles(trial: Trial, failure: Failure): boolean {
  const isAboutContent = failure.kind === "safety" || failure.kind === "missing";
  const isCrash = failure.type === "early-exit" || failure.type === "no-start";
  if (trial.mayHaveSharedFiles !== true || !(isAboutContent || isCrash)) return false;
  const lines = isCrash ? trial.recording.logs.map(({ line }) => line) : [];
  return ![failure.text, ...lines].some((text) => DATA_RACE_REPORT.test(text));
}

/** True if the run ended before every node had replied to `init` and, if sent, to `topology`. */
export function failedAtStartup({ spec, outcome, recording }: Trial): boolean {
  if (outcome.end !== "violation" || outcome.history.length > 0) return false;
  const lastReply = getWorkload(spec.workload).hasTopology ? "topology_ok" : "init_ok";
  const replies = recording.events.filter(({ type, dest, content }) => {
    return type === "recv" && isClient(dest) && content["type"] === lastReply;
  });
  return new Set(replies.map(({ src }) => src)).size < spec.nodes.length;
}

/** True if the nodes may have a leader, and no type of request timed out on every node. */
function mayHaveMissedLeader(
  { workload, nodes, rate }: TestOptions,
  calls: readonly Call[],
): boolean {
  if (getWorkload(workload).mayElectLeader !== true || rate > 0) return false;
  const byType = Map.groupBy(calls.filter(hasTimedOut), ({ invocation }) => invocation.f);
  return byType
    .values()
    .every((group) => new Set(group.map(({ node }) => node)).size < nodes.length);
}

/** A node that replies late, or answers one of its final reads, is slow rather than silent. */
function isSilent(
  { workload }: TestOptions,
  calls: readonly Call[],
  timeouts: readonly Timeout[],
  hang: Failure,
): boolean {
  const finals = calls.filter(({ invocation, node }) => invocation.isFinal && node === hang.node);
  const answersFinal =
    hang.silence === undefined && !tellingCalls(workload, finals).every(hasTimedOut);
  return !answersFinal && !endsWithReply(timeouts, hang);
}

/** True if a late reply came after the hang had shown, and after the last request that it is about. */
export function endsWithReply(timeouts: readonly Timeout[], hang: Failure): boolean {
  const last = timeouts.findLast(({ call }) => isAbout(hang, call.node, call.invocation.f));
  const shownNs = citedTimeout(timeouts, hang)?.completion.timeNs ?? Infinity;
  return hasRepliedSince(timeouts, hang, Math.max(shownNs, last?.call.invocation.timeNs ?? 0));
}

/** True if a request that the hang is about had a late reply at or after `sinceNs`. */
export function hasRepliedSince(
  timeouts: readonly Timeout[],
  hang: Failure,
  sinceNs: number,
): boolean {
  return timeouts.some(
    ({ call, replyNs = -Infinity }) =>
      replyNs >= sinceNs && isAbout(hang, call.node, call.invocation.f),
  );
}

/** The last of the timeouts that are at fault. */
export function citedTimeout(timeouts: readonly Timeout[], { atFault }: Failure): Call | undefined {
  return timeouts.findLast(({ call }) => atFault.includes(call.invocation.index))?.call;
}
