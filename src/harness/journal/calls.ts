/** Links the operations in a run's history to its journal. */

import { hasTimedOut, pairCalls, type Call } from "../history/calls.ts";
import { type Trial } from "../pool/pool.ts";
import { type NetworkEvent } from "../run/recording.ts";
import { getWorkload } from "../workloads/index.ts";
import { type Exchange } from "./exchanges.ts";

export interface LinkedCalls {
  /** The calls that sent a request, in invocation order. */
  readonly calls: readonly Call[];
  readonly requests: ReadonlyMap<Call, Exchange>;
  /** The last request of each call that did not succeed, unless the journal is cut off before. */
  readonly failed: ReadonlyMap<Call, Exchange>;
}

export function linkCalls(trial: Trial, exchanges: readonly Exchange[]): LinkedCalls {
  const { workload, nodes, concurrency } = trial.spec;
  const { sendsNoRequest } = getWorkload(workload);
  const calls = pairCalls(trial.history, nodes, concurrency)
    .filter(({ invocation }) => !sendsNoRequest?.(invocation))
    .toSorted((a, b) => a.invocation.index - b.invocation.index);
  const own = exchanges.filter(({ isFromClient }) => isFromClient);
  const requests = findRequests(trial, calls, own);
  return { calls, requests, failed: findFailed(trial, requests, own) };
}

/** Converts a time in the journal to one in the history, rounding it as the history does. */
export function historyTimeNs({ outcome }: Trial, timeMs: number): number {
  return Math.round((timeMs - outcome.originMs) * 1e6);
}

/** A call that timed out may still have had a timely reply, if it sends several requests. */
export function isAfterTimeout(trial: Trial, call: Call, reply: NetworkEvent): boolean {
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

/** A call's later requests are its client's next ones, for as long as they have the expected types. */
function findFailed(
  trial: Trial,
  requests: LinkedCalls["requests"],
  exchanges: readonly Exchange[],
): LinkedCalls["failed"] {
  const { messageTypes } = getWorkload(trial.spec.workload).requests;
  const { events, omittedEvents } = trial.recording;
  const cutOffNs = omittedEvents > 0 ? historyTimeNs(trial, events.at(-1)?.timeMs ?? 0) : Infinity;
  const byClient = Map.groupBy(exchanges, ({ request }) => request.src);
  const successors = new Map(
    byClient.values().flatMap((own) => own.map((one, index) => [one, own[index + 1]] as const)),
  );
  const failed = new Map<Call, Exchange>();
  for (const [call, first] of requests) {
    if (call.type === "ok" || call.completion.timeNs >= cutOffNs) continue;
    let last = first;
    for (const type of messageTypes?.[call.invocation.f]?.slice(1) ?? []) {
      const next = successors.get(last);
      if (next?.request.content["type"] !== type) break;
      last = next;
    }
    failed.set(call, last);
  }
  return failed;
}
