/**
 * The workload-independent checkers, ported from Maelstrom: completion counts, availability,
 * exceptions and message counts. Also groups operation errors for the summary.
 */

import {
  EdnMap,
  Keyword,
  ednMap,
  singleFloat,
  EdnList,
  getItems,
  toMapKey,
  type Edn,
  isVector,
  writeEdn,
} from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { validityToEdn, type Validity } from "../checkers/validity.ts";
import {
  compareNodes,
  isCompleted,
  toTaggedOperation,
  type Call,
  type NodeName,
  hasTimedOut,
} from "../history/calls.ts";
import { type MessageCounts, type NetCounts } from "../run/network.ts";
import { type Requests } from "../workloads/requests.ts";

/**
 * `:stats` in results.edn: the number of completed operations, by operation name (`:f`) and
 * outcome. Follows jepsen.checker/stats.
 */
export interface Stats {
  readonly validity: Validity;
  readonly all: Tally;
  /** Sorted by operation name. */
  readonly byF: readonly (readonly [f: string, tally: Tally])[];
  /**
   * The `:f` of the operation that deliberately crashes a client, if the workload has one. This
   * operation never succeeds (see `stats-checker` in jepsen.tests.kafka).
   */
  readonly crashF: string | undefined;
}

type Tally = Record<Call["type"], number>;

/**
 * Counts the completed operations, ignoring those still pending. The check fails if some kind of
 * operation never succeeded.
 */
export function checkStats(calls: readonly Call[], roles: Requests["roles"] = {}): Stats {
  const crashF = Object.keys(roles).find((f) => roles[f] === "local");
  const completed = calls.filter(isCompleted);
  const byF = [...Map.groupBy(completed, ({ invocation }) => invocation.f)]
    .map(([f, group]) => [f, countOutcomes(group)] as const)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  return {
    validity: operationsWithoutSuccess({ byF, crashF }).length === 0,
    all: countOutcomes(completed),
    byF,
    crashF,
  };
}

function countOutcomes(calls: readonly Call[]): Tally {
  const tally: Tally = { ok: 0, fail: 0, info: 0 };
  for (const { type } of calls) tally[type]++;
  return tally;
}

/** Names of the operations that never succeeded, not counting deliberate client crashes. */
export function operationsWithoutSuccess({ byF, crashF }: Pick<Stats, "byF" | "crashF">): string[] {
  return byF.filter(([f, { ok }]) => ok === 0 && f !== crashF).map(([f]) => f);
}

export function statsToEdn({ validity, all, byF }: Stats): EdnMap {
  const parts = byF.map(([f, tally]) => [Keyword.of(f), tallyToEdn(tally, tally.ok > 0)] as const);
  const totals = tallyToEdn(all, validity);
  return new EdnMap([...totals.entries, [Keyword.of("by-f"), new EdnMap(parts)]]);
}

function tallyToEdn({ ok, fail, info }: Tally, validity: Validity): EdnMap {
  return ednMap({
    "valid?": validityToEdn(validity),
    count: ok + fail + info,
    "ok-count": ok,
    "fail-count": fail,
    "info-count": info,
  });
}

/** Latencies of the successful calls, in whole milliseconds and ascending order. */
export function requestLatencies(calls: readonly Call[]): readonly number[] {
  return calls
    .filter(({ type }) => type === "ok")
    .map(({ invocation, completion }) => (completion.timeNs - invocation.timeNs) / 1e6)
    .map(Math.round)
    .toSorted((a, b) => a - b);
}

/** The minimum fraction of operations that must succeed, from 0 to 1. "total" means all of them. */
export type AvailabilityGoal = "total" | number;

/**
 * `:availability` in results.edn: the fraction of operations that succeeded. Follows
 * maelstrom.checker.
 */
export interface Availability {
  readonly validity: boolean;
  /** From 0 to 1, or undefined if no operation completed. */
  readonly okFraction: number | undefined;
}

/**
 * Checks the fraction of successful operations against the goal. Without a goal, the check always
 * passes.
 *
 * This differs slightly from Maelstrom, which rounds the fraction to a 32-bit float before
 * comparing. In Maelstrom, 9 successes out of 10 therefore miss a goal of 0.9 by 2e-8. Here they
 * meet the goal.
 */
export function checkAvailability(
  { all: { ok, fail, info } }: Stats,
  goal: AvailabilityGoal | undefined,
): Availability {
  const count = ok + fail + info;
  if (count === 0) return { validity: true, okFraction: undefined };
  return { validity: ok / count >= (goal === "total" ? 1 : (goal ?? 0)), okFraction: ok / count };
}

/**
 * Returns the earliest-invoked operation that completed without succeeding, and so counts against
 * availability.
 */
export function findFirstUnavailable(calls: readonly Call[]): Call | undefined {
  let first: Call | undefined;
  for (const call of calls) {
    if (call.type === "ok" || !isCompleted(call)) continue;
    if (first === undefined || call.invocation.index < first.invocation.index) first = call;
  }
  return first;
}

/** For an empty history, `:ok-fraction` is the integer 1 rather than 1.0, as in Maelstrom. */
export function availabilityToEdn({ validity, okFraction }: Availability): EdnMap {
  const fraction = okFraction === undefined ? 1 : singleFloat(okFraction);
  return ednMap({ "valid?": validity, "ok-fraction": fraction });
}

/**
 * `:exceptions` in results.edn: operations during which Maelstrom threw an exception, for example
 * because a reply was malformed. The exceptions are grouped by class, most frequent first, with one
 * example each. They never make a run invalid. Follows jepsen.checker/unhandled-exceptions.
 */
export function checkExceptions(history: readonly Operation[]): EdnMap {
  const thrown = history.filter(({ type, exception }) => type === "info" && exception);
  const byClass = Map.groupBy(thrown, ({ exception }) => toMapKey(exceptionClass(exception)));
  const exceptions = [...byClass.values()]
    .toSorted((a, b) => b.length - a.length)
    .flatMap((group) => {
      const [example] = group;
      if (example === undefined) return [];
      return ednMap({
        count: group.length,
        class: exceptionClass(example.exception),
        example: toTaggedOperation(example),
      });
    });
  const list = exceptions.length === 0 ? undefined : new EdnList(exceptions);
  return ednMap({ "valid?": true, exceptions: list });
}

/** The class of the outermost exception, which is the `:type` of the first entry in `:via`. */
function exceptionClass(exception: Edn | undefined): Edn {
  const via = exception instanceof EdnMap ? exception.get("via") : undefined;
  const [first] = getItems(via ?? null) ?? [];
  return first instanceof EdnMap ? (first.get("type") ?? null) : null;
}

/**
 * A group of errors that come from the same kind of operation and have the same text, apart from
 * any numbers in it. Errors do not affect the verdict, but they explain why operations failed.
 */
export interface ErrorCount {
  /** The operation that failed, such as "broadcast". */
  readonly f: string;
  /** The first error in the group, such as `txn-conflict "CAS failed"` or `timeout`. */
  readonly text: string;
  /** True if the others do not all have exactly that text. */
  readonly isVaried: boolean;
  readonly isTimeout: boolean;
  readonly count: number;
  /** The nodes that the failed requests were sent to. */
  readonly nodes: readonly NodeName[];
}

const NET_TIMEOUT = Keyword.of("net-timeout");

/** Groups the errors of all calls, most frequent first. */
export function groupErrors(calls: readonly Call[]): readonly ErrorCount[] {
  const failed = calls.filter(({ completion }) => completion.error !== undefined);
  const groups = Map.groupBy(failed, ({ completion: { f, error = null } }) =>
    `${f} ${formatError(error)}`.replaceAll(/\d+/gu, "0"),
  );
  return [...groups.values()]
    .toSorted((a, b) => b.length - a.length)
    .flatMap((group) => {
      const { f, error } = group[0]?.completion ?? {};
      if (f === undefined || error === undefined) return [];
      const nodes = [...new Set(group.map(({ node }) => node))].toSorted(compareNodes);
      const isTimeout = group.every(hasTimedOut);
      const text = formatError(error);
      const isVaried = group.some(
        ({ completion }) => formatError(completion.error ?? null) !== text,
      );
      return [{ f, text, isVaried, isTimeout, count: group.length, nodes }];
    });
}

export function totalErrorCount(errors: readonly ErrorCount[]): number {
  return errors.reduce((sum, { count }) => sum + count, 0);
}

/** Formats an operation's `:error`: a keyword, an exception message, or a node's `[code text]`. */
export function formatError(error: Edn): string {
  if (error === NET_TIMEOUT) return "timeout";
  if (typeof error === "string") {
    const defect = findMalformation(error);
    return defect === undefined ? error : `malformed reply: ${defect}`;
  }
  return (isVector(error) ? error : [error])
    .filter((item) => item !== null)
    .map((item) => (item instanceof Keyword ? item.name : writeEdn(item)))
    .join(" ");
}

/** What was wrong with the reply, if an operation's `:error` is about a malformed one. */
export function findMalformation(error: Edn): string | undefined {
  if (typeof error !== "string") return undefined;
  // Maelstrom's message has the request and the whole schema before the cause.
  return (
    /This is malformed because:\s*([^]*?)\s*See doc\//u.exec(error)?.[1] ||
    /^indeterminate: Malformed RPC response[:.] ([^]*)/u.exec(error)?.[1]
  );
}

/**
 * `:net` in results.edn: message counts. Follows maelstrom.net.checker. `operationCount` is the
 * divisor for `:msgs-per-op`. It counts every operation that clients invoked, including reads and
 * final reads.
 */
export function netToEdn({ all, clients, servers }: NetCounts, operationCount: number): EdnMap {
  return ednMap({
    all: countsToEdn(all, operationCount),
    clients: countsToEdn(clients),
    servers: countsToEdn(servers, operationCount),
    "valid?": true,
  });
}

function countsToEdn({ sent, received, messages }: MessageCounts, operationCount = 0): EdnMap {
  return ednMap({
    "send-count": sent,
    "recv-count": received,
    "msg-count": messages,
    "msgs-per-op": operationCount === 0 ? undefined : singleFloat(messages / operationCount),
  });
}

/** Reads the `:net` map of a results.edn. Returns undefined if any count is missing. */
export function parseNetCounts(net: EdnMap): NetCounts | undefined {
  const [all, clients, servers] = ["all", "clients", "servers"].map((name) => {
    const keys = ["send-count", "recv-count", "msg-count"];
    const [sent, received, messages] = keys.map((key) => net.mapAt(name)?.get(key));
    if (typeof sent !== "number" || typeof received !== "number") return undefined;
    return typeof messages === "number" ? { sent, received, messages } : undefined;
  });
  return all && clients && servers ? { all, clients, servers } : undefined;
}
