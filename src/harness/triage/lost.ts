/** Tells a request that a node has lost from one that it is late with. */

import { isClient } from "../../node/message.ts";
import { hasTimedOut, pairCalls, type Call } from "../history/calls.ts";
import { historyTimeNs } from "../journal/calls.ts";
import { type Timeout } from "../journal/replies.ts";
import { type Trial } from "../pool/pool.ts";
import { isDownDuring } from "../verdict/final-reads.ts";
import { type TestOptions } from "../workloads/test-options.ts";
import { lacksVoters, peakCount } from "./mild.ts";

/**
 * Returns the timeouts that had no reply by the end of the run, and no excuse for that. A node that
 * is behind may withhold its reply once the client has left. If it takes requests in turn, then
 * another reply has taken at least half as long as the client waited.
 */
export function findUnanswered(
  trial: Trial,
  timeouts: readonly Timeout[],
  base: TestOptions,
): readonly Call[] {
  const { spec, history, verdict, recording } = trial;
  if (verdict === undefined || recording.omittedEvents > 0 || lacksVoters(spec, base)) return [];
  const [first] = timeouts;
  if (first === undefined) return [];
  const answered = pairCalls(history, spec.nodes, spec.concurrency).filter(
    (call) => !hasTimedOut(call),
  );
  const lastSlowNs = [
    ...answered.map((call) => ({ call, replyNs: call.completion.timeNs })),
    ...timeouts,
  ]
    .filter(({ call, replyNs = 0 }) => replyNs - call.invocation.timeNs >= halfWaitNs(first.call))
    .reduce((last, { replyNs = 0 }) => Math.max(last, replyNs), -Infinity);
  return timeouts.flatMap(({ call, replyNs }) => {
    const { node, invocation } = call;
    const rest = { ...call, completion: history.at(-1) ?? call.completion };
    if (replyNs !== undefined || verdict.faults.some((fault) => isDownDuring(fault, rest)))
      return [];
    // The node had caught up if it answered such a request after the last slow reply.
    const previous = answered.findLast(
      (other) =>
        other.completion.index < invocation.index &&
        other.node === node &&
        other.completion.f === invocation.f,
    );
    return lastSlowNs < (previous?.completion.timeNs ?? 0) ? call : [];
  });
}

/** The nodes count as idle for this last part of an overtime. */
const IDLE_MS = 15_000;

/**
 * Leaves out the calls that the nodes may still have been working on, in a run with overtime. In the
 * second half of such a client's wait, they sent more messages of some type than they ever do when idle.
 */
export function withoutBusy(trial: Trial, calls: readonly Call[]): readonly Call[] {
  const { recording, outcome } = trial;
  const [first] = calls;
  if (first === undefined) return [];
  const windowNs = halfWaitNs(first);
  const idleNs = historyTimeNs(trial, outcome.durationMs - IDLE_MS);
  const sent = recording.events.filter(
    ({ type, src, dest }) => type === "send" && !isClient(src) && !isClient(dest),
  );
  const byType = Map.groupBy(sent, ({ content }) => content["type"]);
  const streams = [...byType.values()].map((events) => {
    const timesNs = events.map(({ timeMs }) => historyTimeNs(trial, timeMs));
    const idle = timesNs.filter((ns) => ns > idleNs);
    return { timesNs, idleCount: peakCount(idle, windowNs) };
  });
  return calls.filter(({ completion: { timeNs: endNs } }) =>
    streams.every(
      ({ timesNs, idleCount }) =>
        timesNs.filter((ns) => endNs - windowNs < ns && ns <= endNs).length <= idleCount,
    ),
  );
}

function halfWaitNs({ invocation, completion }: Call): number {
  return (completion.timeNs - invocation.timeNs) / 2;
}
