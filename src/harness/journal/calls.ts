/** Links the operations in a run's history to its journal. */

import { hasTimedOut, pairCalls, type Call } from "../history/calls.ts";
import { type Trial } from "../pool/pool.ts";
import { getWorkload } from "../workloads/index.ts";
import { type Exchange, type Message } from "./exchanges.ts";

export interface LinkedCalls {
  /** The calls that sent a request, in invocation order. */
  readonly calls: readonly Call[];
  readonly requests: ReadonlyMap<Call, Exchange>;
  /** For each call that timed out, the request that did. That is its last, if it sent several. */
  readonly timedOut: ReadonlyMap<Call, Exchange>;
}

export function linkCalls(trial: Trial, exchanges: readonly Exchange[]): LinkedCalls {
  const { workload, nodes, concurrency } = trial.spec;
  const { sendsNoRequest } = getWorkload(workload);
  const calls = pairCalls(trial.history, nodes, concurrency)
    .filter(({ invocation }) => !sendsNoRequest?.(invocation))
    .toSorted((a, b) => a.invocation.index - b.invocation.index);
  const own = exchanges.filter(({ isFromClient }) => isFromClient);
  const requests = findRequests(trial, calls, own);
  const byClient = Map.groupBy(own, ({ request }) => request.src);
  const timedOut = new Map<Call, Exchange>();
  for (const [call, first] of requests.entries().filter(([one]) => hasTimedOut(one))) {
    const last = byClient
      .get(first.request.src)
      ?.findLast(({ request }) => historyTimeNs(trial, request.timeMs) < call.completion.timeNs);
    // A journal that is cut off may end with an earlier request, whose reply came in time.
    const isTimely = last?.reply !== undefined && !isAfterTimeout(trial, call, last.reply);
    if (last && !(isTimely && trial.recording.omittedEvents > 0)) timedOut.set(call, last);
  }
  return { calls, requests, timedOut };
}

/** Converts a time in the journal to one in the history, rounding it as the history does. */
export function historyTimeNs({ outcome }: Trial, timeMs: number): number {
  return Math.round((timeMs - outcome.originMs) * 1e6);
}

/** A call that timed out may still have had a timely reply, if it sends several requests. */
export function isAfterTimeout(trial: Trial, call: Call, reply: Message): boolean {
  return hasTimedOut(call) && historyTimeNs(trial, reply.timeMs) >= call.completion.timeNs;
}

/**
 * Maps each call to its first request, if that was recorded. A client sends the request as soon as
 * the call is invoked, so the requests are in the same order as `calls`, which is invocation order.
 */
function findRequests(
  trial: Trial,
  calls: readonly Call[],
  exchanges: readonly Exchange[],
): ReadonlyMap<Call, Exchange> {
  const { messageTypes } = getWorkload(trial.spec.workload).requests;
  const stacks = Map.groupBy(
    exchanges.toReversed(),
    ({ request }) => `${request.dest} ${request.content["type"]}`,
  );
  const requests = new Map<Call, Exchange>();
  for (const call of calls) {
    const { f, timeNs } = call.invocation;
    const stack = stacks.get(`${call.node} ${messageTypes?.[f]?.[0] ?? f}`) ?? [];
    let next = stack.pop();
    while (next && historyTimeNs(trial, next.request.timeMs) < timeNs) next = stack.pop();
    if (next !== undefined) requests.set(call, next);
  }
  return requests;
}
