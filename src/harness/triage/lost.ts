/** Tells a request that a node has lost from one that it is late with. */

import { isClient } from "../../node/message.ts";
import { hasTimedOut, pairCalls, type Call } from "../history/calls.ts";
import { historyTimeNs } from "../journal/calls.ts";
import { type Timeout } from "../journal/replies.ts";
import { type Trial } from "../pool/pool.ts";
import { isDownDuring } from "../verdict/final-reads.ts";
import { type TestOptions } from "../workloads/test-options.ts";
import { lacksVoters } from "./mild.ts";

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
  const answered = pairCalls(history, spec.nodes, spec.concurrency)
    .filter((call) => !hasTimedOut(call))
    .map((call) => ({ call, replyNs: call.completion.timeNs }));
  const slowestNs = [...answered, ...timeouts].reduce(
    (slowest, { call, replyNs = 0 }) => Math.max(slowest, replyNs - call.invocation.timeNs),
    0,
  );
  const last = history.at(-1);
  return timeouts.flatMap(({ call, replyNs }) => {
    const rest = { ...call, completion: last ?? call.completion };
    const wasDown = verdict.faults.some((fault) => isDownDuring(fault, rest));
    const wasBehind = call.invocation.timeNs + slowestNs >= halfwayNs(call);
    return replyNs === undefined && !wasDown && !wasBehind ? call : [];
  });
}

/** Messages that the nodes still send this close to the end of an overtime are periodic. */
const IDLE_MS = 15_000;

/**
 * Leaves out the calls that the nodes may still have been working on, in a run with overtime. The
 * sign of that is a type of message that they sent late in the client's wait, but not once idle.
 */
export function withoutBusy(trial: Trial, calls: readonly Call[]): readonly Call[] {
  const { recording, outcome } = trial;
  const events = recording.events.filter(({ src, dest }) => !isClient(src) && !isClient(dest));
  const idle = events.filter(({ timeMs }) => timeMs > outcome.durationMs - IDLE_MS);
  const periodic = new Set(idle.map(({ content }) => content["type"]));
  const busyNs = events
    .filter(({ content }) => !periodic.has(content["type"]))
    .map(({ timeMs }) => historyTimeNs(trial, timeMs));
  return calls.filter(
    (call) => !busyNs.some((ns) => halfwayNs(call) <= ns && ns <= call.completion.timeNs),
  );
}

function halfwayNs({ invocation, completion }: Call): number {
  return (invocation.timeNs + completion.timeNs) / 2;
}
