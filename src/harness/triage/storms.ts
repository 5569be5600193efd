/** Classifies the storms that stayed under the budget. run/storm-traffic.ts defines them. */

import { formatSeconds, hasTimedOut, type Call } from "../history/calls.ts";
import {
  describeEcho,
  describeReplyLoop,
  type StormMessage,
  type StormTraffic,
} from "../run/storm-traffic.ts";
import { cite, type Failure } from "../workloads/failure.ts";

/**
 * Amends a run's failures with what its traffic shows. A reply loop is the same failure as a storm
 * that exceeds the budget, and comes before the failures that it may have caused. An echo is only
 * mentioned beside timeouts.
 */
export function withStorm(
  failures: readonly Failure[],
  storm: StormTraffic | undefined,
  calls: readonly Call[],
): readonly Failure[] {
  if (storm === undefined || failures.some(({ type }) => type === "overload")) return failures;
  const crashes = failures.filter(({ kind }) => kind === "crash");
  const loops = storm.replyLoop === undefined ? [] : [loopFailure(storm.replyLoop, calls)];
  const cause = describeStormCause(storm, calls);
  const others = failures
    .filter(({ kind }) => kind !== "crash")
    .map((failure) => (cause === undefined ? failure : withCause(failure, cause)));
  return [...crashes, ...loops, ...others];
}

/** An echo that was last seen this long before a timeout may have died down by then. */
const ECHO_MARGIN_MS = 2500;

/** Returns undefined if there was no echo, or if it may have died down before the first timeout. */
export function describeStormCause(
  storm: StormTraffic | undefined,
  calls: readonly Call[],
): string | undefined {
  const first = calls.find(hasTimedOut);
  if (storm?.echo === undefined || first === undefined) return undefined;
  const { body, timeMs } = storm.echo;
  const timeoutNs = first.completion.timeNs;
  if (timeMs < timeoutNs / 1e6 - ECHO_MARGIN_MS) return undefined;
  return (
    `${describeEcho(storm.echo)} The first request timed out at ${formatSeconds(timeoutNs)} s, ` +
    `and this copy was sent at ${formatSeconds(timeMs * 1e6)} s:\n    ${body}`
  );
}

function withCause(failure: Failure, cause: string): Failure {
  const isUnanswered = failure.kind === "hang" || failure.type === "timeout";
  return isUnanswered ? { ...failure, text: `${failure.text}\n${cause}` } : failure;
}

function loopFailure(loop: StormMessage, calls: readonly Call[]): Failure {
  const text = `${describeReplyLoop(loop)}\nOne of them, from ${loop.src}:\n    ${loop.body}`;
  // A loop can bear on the verdict only by making requests time out.
  const isOverlooked = !calls.some(hasTimedOut);
  return {
    kind: "crash",
    type: "overload",
    title: "message storm",
    text,
    ...cite([]),
    isOverlooked,
  };
}
