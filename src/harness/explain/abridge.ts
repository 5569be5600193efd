/** Chooses the rows of a timeline that is too long to show in full. */

import { isService } from "../../node/services.ts";
import { type Call } from "../history/calls.ts";
import { requestKeys, roleOf, toRequest } from "../plan/requests.ts";
import { getWorkload } from "../workloads/index.ts";
import {
  findAccesses,
  findOrigins,
  keyOf,
  latestByKey,
  readsDuring,
  type Access,
} from "./accesses.ts";
import { historyTimeNs } from "../journal/calls.ts";
import { isSentDuring, payloadOf, type Exchange } from "../journal/exchanges.ts";
import { type LinkedRun } from "./operations.ts";
import { carries } from "./set-cause.ts";

/** A possible row: a fault's `text`, identical exchanges, or a call whose request is unrecorded. */
export interface Entry {
  readonly timeNs: number;
  /** A position in the history, which orders simultaneous entries. */
  readonly index: number;
  readonly text?: string;
  readonly call?: Call | undefined;
  /** True for a later request of a final operation, if that request has no `call`. */
  readonly isFinal?: boolean;
  readonly exchanges: Exchange[];
}

interface Choices {
  /** The start and end of each fault, which are kept or left out together. */
  readonly faults: readonly (readonly Entry[])[];
  /** The result of `findProof`. */
  readonly proof: readonly Entry[];
  readonly maxRows: number;
}

/** The most rows for one type of message on one link, so that heartbeats do not bury the rest. */
const MAX_PEER_ROWS = 3;
const MAX_SERVICE_ROWS = 8;

/** The most rows for final operations, of which a large cluster has many that are alike. */
const MAX_FINAL_ROWS = 5;

/** The most rows for the messages that bear directly on the failure. */
const MAX_RELEVANT_ROWS = 6;

/** The most faults that take precedence over all other operations on the keys at fault. */
const MAX_CLOSE_FAULTS = 3;

/** A proof that does not fit starts with this many operations at fault. */
const MAX_LEADING_ROWS = 5;

/**
 * Returns the entries that prove the failure, in the order in which to keep them. They are the
 * operations that it cites, the `evidence` of its cause, and the values that the operations at fault
 * read from a service, each with the updates that led to it.
 */
export function findProof(
  run: LinkedRun,
  entries: readonly Entry[],
  evidence: readonly Exchange[],
  maxRows: number,
): readonly Entry[] {
  const byCall = new Map(entries.map((entry) => [entry.call, entry]));
  const byExchange = new Map(
    entries.flatMap((entry) => entry.exchanges.map((one) => [one, entry] as const)),
  );
  const operations = [...run.atFault, ...run.proof].flatMap((call) => byCall.get(call) ?? []);
  const leading =
    operations.length <= maxRows
      ? operations
      : operations.slice(0, Math.min(run.atFault.length, MAX_LEADING_ROWS));
  const values = findServiceValues(run).flatMap((read) => [...findOrigins(read), read]);
  const messages = [...evidence, ...values.map(({ exchange }) => exchange)];
  return [
    ...new Set([
      ...leading,
      ...messages.flatMap((one) => byExchange.get(one) ?? []),
      ...operations,
    ]),
  ];
}

/** One read of each value that the first wrong results got from a service. */
function findServiceValues({
  failure,
  atFault,
  requests,
  exchanges,
}: LinkedRun): readonly Access[] {
  if (failure.kind !== "safety" && failure.kind !== "missing") return [];
  const accesses = findAccesses(exchanges);
  const reads = atFault
    .slice(0, MAX_LEADING_ROWS)
    .flatMap((call) => requests.get(call) ?? [])
    .flatMap((request) => latestByKey(readsDuring(accesses, [request])));
  const byValue = Map.groupBy(reads, (read) => `${keyOf(read)} ${read.value}`);
  return [...byValue.values()].flatMap((same) => same.slice(0, 1));
}

/**
 * Returns at most `maxRows` entries. In order of priority, these are the proof, the relevant
 * messages, close faults and other operations on the keys at fault, distant faults, the remaining
 * operations, and other messages.
 */
export function abridge(
  run: LinkedRun,
  entries: readonly Entry[],
  { faults, proof, maxRows }: Choices,
): ReadonlySet<Entry> {
  if (entries.length <= maxRows) return new Set(entries);
  const kept = new Set<Entry>();
  const operations = entries.filter(({ call }) => call !== undefined);
  const byCall = Map.groupBy(operations, ({ call }) => call);
  const keep = (candidates: readonly Entry[]): void => {
    for (const entry of candidates) {
      // Without its second entry, an operation that failed would seem to have succeeded.
      const added = (byCall.get(entry.call) ?? [entry]).filter((one) => !kept.has(one));
      if (kept.size + added.length <= maxRows) for (const one of added) kept.add(one);
    }
  };
  const endNs = historyTimeNs(run.trial, run.trial.outcome.durationMs);
  const messages = entries.filter(({ call, exchanges }) => !call && exchanges.length > 0);

  keep(proof);
  const anchors = kept.size > 0 ? [...kept].map(({ timeNs }) => timeNs) : [endNs];
  const anchorIndex = proof[0]?.index ?? run.trial.history.length;
  const distance = (from: number, to = from): number =>
    Math.min(...anchors.map((timeNs) => Math.max(0, from - timeNs, timeNs - to)));
  const relevant = findRelevant(run, messages)
    .filter((entry) => !kept.has(entry))
    .slice(0, MAX_RELEVANT_ROWS);
  const isOnKey = makeKeyTest(run);
  const nearOperations = limitEach(
    sortBy(
      operations,
      (entry) => (isOnKey(entry) ? 0 : 1),
      ({ timeNs }) => distance(timeNs),
      ({ index }) => Math.abs(index - anchorIndex),
    ),
    ({ call }) => (call?.invocation.isFinal ? ["final", MAX_FINAL_ROWS] : ["other", Infinity]),
  );
  const room = maxRows - Math.min(relevant.length, maxRows / 4);
  const onKey = nearOperations
    .filter((entry) => isOnKey(entry) && !kept.has(entry))
    .slice(0, Math.max(0, room - kept.size));
  const earlier = onKey.filter(({ timeNs }) => timeNs <= Math.max(...anchors));
  const period = [...anchors, ...earlier.map(({ timeNs }) => timeNs)];
  const nearFaults = sortBy(faults, ([start, end]) => distance(start?.timeNs ?? 0, end?.timeNs));
  const keepFaults = (candidates: Choices["faults"], reservedRows: number): void => {
    for (const steps of candidates) {
      const added = steps.filter((step) => !kept.has(step));
      if (kept.size + added.length <= room - reservedRows) keep(added);
    }
  };
  // Any of these faults may be the cause, unlike an operation that comes after the proof.
  const close = nearFaults.filter((steps) => overlaps(steps, period));
  keepFaults(close.slice(0, MAX_CLOSE_FAULTS), 0);
  keepFaults(close, earlier.length);
  keepFaults(nearFaults, onKey.length);
  keep(relevant);
  keep(earlier);
  keep(nearOperations);

  // The messages that closely follow a row are the most likely to have something to do with it.
  const leads = [...kept].map(({ timeNs }) => timeNs);
  const lag = ({ timeNs }: Entry): number =>
    Math.min(endNs, ...leads.flatMap((leadNs) => (leadNs <= timeNs ? timeNs - leadNs : [])));
  const varied = limitEach(sortBy(messages, lag), ({ exchanges: [first] }) => {
    const { src, dest = "", content, dropCount } = first?.request ?? {};
    const kind = JSON.stringify([src, dest, content?.["type"], dropCount]);
    return [kind, isService(dest) ? MAX_SERVICE_ROWS : MAX_PEER_ROWS];
  });
  keep(varied);
  return kept;
}

/**
 * The service calls made while an operation at fault was pending, and
 * the messages that contain a set's value, above all those to the node at fault. After a crash,
 * these are instead the last messages that the node received.
 */
function findRelevant(
  { trial, failure: { kind, node, value }, atFault, requests }: LinkedRun,
  messages: readonly Entry[],
): readonly Entry[] {
  const having = (matches: (exchange: Exchange) => boolean): readonly Entry[] =>
    messages.filter(({ exchanges }) => exchanges.some(matches));
  if (kind === "crash") {
    const last = trial.recording.events.filter(
      ({ type, dest }) => type === "recv" && dest === node,
    );
    const ids = new Set(last.slice(-2).map(({ id }) => id));
    return having(({ request, reply }) => ids.has(request.id) || ids.has(reply?.id ?? -1));
  }
  const pending = atFault.slice(-MAX_RELEVANT_ROWS).flatMap((call) => requests.get(call) ?? []);
  const calls = having(
    ({ request }) => isService(request.dest) && pending.some((one) => isSentDuring(request, one)),
  );
  const isSetValue = value !== undefined && getWorkload(trial.spec.workload).adds !== undefined;
  const carriers = sortBy(
    isSetValue ? having(({ request }) => carries(payloadOf(request), value)) : [],
    ({ exchanges }) => (exchanges[0]?.request.dest === node ? 0 : 1),
  );
  return [...new Set([...calls.toReversed(), ...carriers.slice(0, MAX_PEER_ROWS)])];
}

/** A fault without an end may still be in effect. */
function overlaps([start, end]: readonly Entry[], timesNs: readonly number[]): boolean {
  return (
    (start?.timeNs ?? 0) <= Math.max(...timesNs) &&
    (end?.timeNs ?? Infinity) >= Math.min(...timesNs)
  );
}

/**
 * Tests whether an operation shares a key with one of the first operations at fault. A poll names no
 * key, so the keys then come from the proof, and any poll that is not trivial may be about them.
 */
function makeKeyTest({ trial, atFault, proof }: LinkedRun): (entry: Entry) => boolean {
  const { workload } = trial.spec;
  const { isTrivialRead } = getWorkload(workload);
  const isPoll = ({ invocation }: Call): boolean => roleOf(workload, invocation.f) === "poll";
  const keysOf = ({ invocation }: Call): readonly string[] =>
    requestKeys(workload, toRequest(workload, invocation));
  const cited = atFault.length > 0 && atFault.every(isPoll) ? proof : atFault;
  const keys = new Set(cited.slice(0, MAX_LEADING_ROWS).flatMap(keysOf));
  return ({ call }) => {
    if (keys.size === 0 || call === undefined) return false;
    return cited === proof && isPoll(call)
      ? !isTrivialRead?.(call)
      : keysOf(call).some((key) => keys.has(key));
  };
}

/** Keeps the first few entries of each kind. */
function limitEach(
  entries: readonly Entry[],
  classify: (entry: Entry) => readonly [kind: string, limit: number],
): readonly Entry[] {
  const counts = new Map<string, number>();
  return entries.filter((entry) => {
    const [kind, limit] = classify(entry);
    const count = counts.get(kind) ?? 0;
    counts.set(kind, count + 1);
    return count < limit;
  });
}

/** Each rank breaks the ties of the one before it. */
function sortBy<Item>(
  items: readonly Item[],
  ...ranks: readonly ((item: Item) => number)[]
): readonly Item[] {
  return ranks.reduceRight((sorted, rank) => {
    const ranked = sorted.map((item) => ({ item, rank: rank(item) }));
    return ranked.toSorted((a, b) => a.rank - b.rank).map(({ item }) => item);
  }, items);
}
