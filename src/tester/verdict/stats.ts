/**
 * What is counted in the history of any workload, after Maelstrom's checkers: how operations completed,
 * how many were ok, what failed and with which errors, and how many messages there were.
 */

import {
  EdnMap,
  Keyword,
  ednMap,
  singleFloat,
  EdnList,
  itemsOf,
  keyOf,
  type Edn,
  isVector,
  writeEdn,
} from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { validityToEdn, type Validity } from "../checkers/validity.ts";
import {
  compareNodes,
  isEnded,
  toTaggedOperation,
  type Call,
  type NodeName,
} from "../history/calls.ts";
import { type MessageCounts, type NetCounts } from "../run/network.ts";

/** `:stats`: how many operations of each kind completed, and how. After jepsen.checker/stats. */
export interface Stats {
  readonly validity: Validity;
  readonly all: Tally;
  /** By the name of the operation, sorted. */
  readonly byF: readonly (readonly [f: string, tally: Tally])[];
}

type Tally = Record<Call["type"], number>;

/** What clients do that crash on purpose: never ok (jepsen.tests.kafka, `stats-checker`). */
export const CRASH = "crash";

/** Invalid if no operation of some `:f` was ever ok. Nobody knows how what never ended went. */
export function judgeStats(calls: readonly Call[]): Stats {
  const ended = calls.filter(isEnded);
  const byF = [...Map.groupBy(ended, ({ invocation }) => invocation.f)]
    .map(([f, ofF]) => [f, tallyOf(ofF)] as const)
    .toSorted(([left], [right]) => (left < right ? -1 : 1));
  return { validity: neverOk(byF).length === 0, all: tallyOf(ended), byF };
}

function tallyOf(calls: readonly Call[]): Tally {
  const tally: Tally = { ok: 0, fail: 0, info: 0 };
  for (const { type } of calls) tally[type]++;
  return tally;
}

/** The kinds of operation of which none succeeded although it should. */
export function neverOk(byF: Stats["byF"]): string[] {
  return byF.filter(([f, { ok }]) => ok === 0 && f !== CRASH).map(([f]) => f);
}

export function statsToEdn({ validity, all, byF }: Stats): EdnMap {
  const parts = byF.map(([f, tally]) => [Keyword.of(f), tallyToEdn(tally, tally.ok > 0)] as const);
  const whole = tallyToEdn(all, validity);
  return new EdnMap([...whole.entries, [Keyword.of("by-f"), new EdnMap(parts)]]);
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

/** From request to answer, of the calls that were ok, in whole ms; sorted. */
export function answerTimesIn(calls: readonly Call[]): readonly number[] {
  return calls
    .filter(({ type }) => type === "ok")
    .map(({ invocation, completion }) => (completion.timeNs - invocation.timeNs) / 1e6)
    .map(Math.round)
    .toSorted((one, other) => one - other);
}

/** "total": every operation must be ok. A number from 0 to 1: at least that part of them. */
export type AvailabilityGoal = "total" | number;

/** `:availability`: the part of the invoked operations that were ok. After maelstrom.checker. */
export interface Availability {
  readonly validity: boolean;
  /** From 0 to 1; undefined if nothing was invoked. */
  readonly okFraction: number | undefined;
}

/**
 * Valid without a goal. One difference to Maelstrom: it compares a goal with the fraction as a
 * 32-bit float, so that 9 of 10 miss a goal of 0.9 by 2 in 10⁸; here they meet it.
 */
export function judgeAvailability(
  { all: { ok, fail, info } }: Stats,
  goal: AvailabilityGoal | undefined,
): Availability {
  const count = ok + fail + info;
  if (count === 0) return { validity: true, okFraction: undefined };
  return { validity: ok / count >= (goal === "total" ? 1 : (goal ?? 0)), okFraction: ok / count };
}

/** As in results.edn. Clojure's 1 is an integer where there was nothing to divide. */
export function availabilityToEdn({ validity, okFraction }: Availability): EdnMap {
  const fraction = okFraction === undefined ? 1 : singleFloat(okFraction);
  return ednMap({ "valid?": validity, "ok-fraction": fraction });
}

/**
 * `:exceptions`: the operations that ended in an exception of Maelstrom's, such as a malformed
 * answer, by class, the commonest first, each with an example. They make no run invalid. After
 * jepsen.checker/unhandled-exceptions.
 */
export function exceptionsIn(history: readonly Operation[]): EdnMap {
  const thrown = history.filter(({ type, exception }) => type === "info" && exception);
  const byClass = Map.groupBy(thrown, ({ exception }) => keyOf(classOf(exception)));
  const exceptions = [...byClass.values()]
    .toSorted((left, right) => right.length - left.length)
    .flatMap(([example, ...others]) => {
      if (example === undefined) return [];
      const [count, name] = [others.length + 1, classOf(example.exception)];
      return [ednMap({ count, class: name, example: toTaggedOperation(example) })];
    });
  const listed = exceptions.length === 0 ? undefined : new EdnList(exceptions);
  return ednMap({ "valid?": true, exceptions: listed });
}

/** The class of the outermost exception: the `:type` of the first in `:via`. */
function classOf(exception: Edn | undefined): Edn {
  const via = exception instanceof EdnMap ? exception.get("via") : undefined;
  const [first] = itemsOf(via ?? null) ?? [];
  return first instanceof EdnMap ? (first.get("type") ?? null) : null;
}

/**
 * An error that operations of one kind ended in, in which only numbers differ. No checker looks at errors,
 * though they say why nothing was ok.
 */
export interface ErrorCount {
  /** What was asked: "broadcast". */
  readonly f: string;
  /** The first such error: `txn-conflict "CAS failed"`, or `no answer in time`. */
  readonly text: string;
  readonly isTimeout: boolean;
  readonly count: number;
  /** Who answered so. */
  readonly nodes: readonly NodeName[];
}

/** The commonest first. */
export function errorsIn(calls: readonly Call[]): readonly ErrorCount[] {
  const failed = calls.filter(({ completion }) => completion.error !== undefined);
  const alike = Map.groupBy(failed, ({ completion: { f, error = null } }) =>
    `${f} ${textOf(error)}`.replaceAll(/\d+/gu, "0"),
  );
  return [...alike.values()]
    .toSorted((left, right) => right.length - left.length)
    .flatMap((same) => {
      const { f, error } = same[0]?.completion ?? {};
      if (f === undefined || error === undefined) return [];
      const nodes = [...new Set(same.map(({ node }) => node))].toSorted(compareNodes);
      const isTimeout = error === NET_TIMEOUT;
      return [{ f, text: textOf(error), isTimeout, count: same.length, nodes }];
    });
}

/** How many operations ended in these errors. */
export function countOf(errors: readonly ErrorCount[]): number {
  return errors.reduce((sum, { count }) => sum + count, 0);
}

const NET_TIMEOUT = Keyword.of("net-timeout");

/** `[:txn-conflict "CAS failed"]` is the code that a node answered with, and its text. */
function textOf(error: Edn): string {
  if (error === NET_TIMEOUT) return "timeout";
  if (typeof error === "string") {
    // Maelstrom repeats the request and the whole schema before it says what is wrong.
    const [, why = ""] = /This is malformed because:\s*([^]*?)\s*See doc\//u.exec(error) ?? [];
    if (why !== "") return `malformed reply: ${why}`;
    return error.replace(/^indeterminate: Malformed RPC response/u, "malformed reply");
  }
  return (isVector(error) ? error : [error])
    .filter((item) => item !== null)
    .map((item) => (item instanceof Keyword ? item.name : writeEdn(item)))
    .join(" ");
}

/**
 * `:net`: how many messages were sent and received, after maelstrom.net.checker. `operationCount`:
 * the operations that clients invoked, reads and final reads included.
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

/** The counts in the `:net` map of a results.edn; undefined if they are not all there. */
export function netCountsOf(net: EdnMap): NetCounts | undefined {
  const [all, clients, servers] = ["all", "clients", "servers"].map((name) => {
    const keys = ["send-count", "recv-count", "msg-count"];
    const [sent, received, messages] = keys.map((key) => net.mapAt(name)?.get(key));
    if (typeof sent !== "number" || typeof received !== "number") return undefined;
    return typeof messages === "number" ? { sent, received, messages } : undefined;
  });
  return all && clients && servers ? { all, clients, servers } : undefined;
}
