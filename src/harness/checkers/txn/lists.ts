/**
 * Dependency analysis for txn-list-append, following elle.list-append. Each element is appended
 * only once and a read returns the whole list, so the longest read of a key reveals that key's
 * version order (Kingsbury and Alvaro, "Elle", VLDB 2020).
 */

import { EdnMap, EdnSymbol, ednMap, isEqual, isVector, type Edn } from "../../history/edn.ts";
import { formatValue } from "../../history/text.ts";
import { type Anomaly } from "../checker.ts";
import { completionToEdn } from "../../history/calls.ts";
import { type Graph } from "./graph.ts";
import { internalRead, lostUpdates, invalidReads, type Analysis } from "./reads.ts";
import { formatTransaction, formatKey, formatExplanation, readAnomaly } from "./explain.ts";
import {
  AmbiguousHistoryError,
  EMPTY_LIST,
  Versions,
  addDependencies,
  hasKey,
  isRead,
  duplicateWriteError,
  type Access,
  type KeyUse,
  type Transaction,
  type Version,
} from "./transactions.ts";

type List = readonly Edn[];

/** Those versions of a key that have a known order, from first to last. */
type Order = ReadonlySet<Version>;

/**
 * Adds the data dependencies to `graph`, and finds the anomalies that are not cycles. Throws
 * AmbiguousHistoryError if an element is appended twice, or if a transaction's reply omits one of
 * the requested appends and that append is in the version order.
 */
export function analyzeLists(
  transactions: readonly Transaction[],
  uses: Iterable<KeyUse>,
  graph: Graph,
): Analysis {
  const committed = transactions.filter(({ type }) => type === "ok");
  const transactionAnomalies = committed.flatMap((transaction) => [
    ...duplicateElements(transaction),
    ...futureRead(transaction),
    ...internalRead(transaction),
  ]);
  const keyAnomalies = [...uses].flatMap((use) => {
    const { versions, order } = inferVersions(use);
    const repeated = versions.all.find(({ attemptCount }) => attemptCount > 1);
    if (repeated !== undefined) throw duplicateWriteError(use.key, repeated);
    const omitted = order
      .values()
      .find((version) => version.attemptCount > 0 && !isAppended(version));
    if (omitted !== undefined) {
      const append = `the append of ${formatValue(omitted.value)} to ${formatKey(use.key)}`;
      const message = `the reply omits ${append}, so the outcome of that append is unknown`;
      throw new AmbiguousHistoryError(message);
    }
    addDependencies(versions, graph, false);
    return [...findKeyAnomalies(versions, order)];
  });
  return {
    anomalies: [...transactionAnomalies, ...keyAnomalies],
    inferVersions: (use) => inferVersions(use).versions,
  };
}

/**
 * Infers a key's version order from the longest read of that key. Appends that are missing from the
 * longest read are placed after all the appends that it contains.
 */
function inferVersions(use: KeyUse): { readonly versions: Versions; readonly order: Order } {
  const versions = new Versions(use);
  let longest: List = [];
  for (const access of versions.accesses.flat()) {
    const { transaction, isRead, value } = access;
    if (!isRead) versions.of(value).writers.push(access);
    if (!isRead || transaction.type !== "ok") continue;
    const list = isVector(value) ? value : [];
    versions.of(list.at(-1) ?? EMPTY_LIST).readers.push(access);
    if (list.length < longest.length) continue;
    longest = list;
    versions.orderedBy = transaction;
  }
  const order = new Set(longest.map((element) => versions.of(element)));
  let previous = versions.of(EMPTY_LIST);
  const others = versions.all.filter((version) => version !== previous && !order.has(version));
  for (const version of order) {
    previous.successors.push(version);
    previous = version;
  }
  previous.successors.push(...others);
  for (const version of others) version.isUnread = true;
  // A key with a single append has a known order even without a read.
  return { versions, order: others.length === 1 && order.size === 0 ? new Set(others) : order };
}

/** Returns true if some completion (ok, info or fail) includes the append of this version. */
function isAppended({ writers, failed }: Version): boolean {
  return writers.length > 0 || failed !== undefined;
}

function isPrefix(shorter: List, longer: List): boolean {
  return shorter.every(
    (element, at) => element === longer[at] || isEqual(element, longer[at] ?? null),
  );
}

function* findKeyAnomalies(versions: Versions, order: Order): Generator<Anomaly> {
  const { key, committed } = versions;
  const reads = committed.flat().flatMap((access) => {
    const { isRead, value } = access;
    return isRead && isVector(value) && value.length > 0 ? [{ access, list: value }] : [];
  });
  const byLength = reads.toSorted((a, b) => a.list.length - b.list.length);
  yield* incompatibleOrder(key, byLength);
  yield* dirtyUpdates(versions, order);
  for (const { access, list } of reads) {
    const observed = list.map((element) => versions.of(element));
    // Report a garbage element (one that was never appended) only if it is in one of the longest
    // reads. Elle crashes on such a history instead of reporting an anomaly. If the element is only
    // in a shorter read, that read is not a prefix of the longest, so the key is already reported
    // as having an incompatible order.
    yield* invalidReads(access, key, observed, list.length === byLength.at(-1)?.list.length);
  }
  yield* lostUpdates(versions);
}

/**
 * Finds the first pair of reads in which the shorter is not a prefix of the longer. `reads` must be
 * sorted by length.
 */
function* incompatibleOrder(
  key: Edn,
  reads: readonly { readonly access: Access; readonly list: List }[],
): Generator<Anomaly> {
  const at = reads.findIndex(({ list }, index) => !isPrefix(reads[index - 1]?.list ?? [], list));
  if (at < 0) return;
  const pair = reads.slice(at - 1, at + 1);
  const values = pair.map(({ list }) => list);
  yield {
    type: "incompatible-order",
    calls: pair.map(({ access }) => access.transaction),
    toEdn: () => ednMap({ key, values }),
    describe: () =>
      `${formatKey(key)} was read as ${values.map(formatValue).join(" and as ")}: neither is a prefix of the other`,
  };
}

/** Finds committed appends that follow a failed append in the version order. */
function* dirtyUpdates(versions: Versions, order: Order): Generator<Anomaly> {
  let values: Edn[] = [];
  let failed: Transaction | undefined;
  for (const version of order) {
    failed ??= version.failed;
    if (failed === undefined) continue;
    values.push(version.value);
    const writer = version.writers.at(-1)?.transaction;
    if (writer?.type !== "ok") continue;
    yield dirtyUpdate(versions, values, failed, writer);
    values = [];
    failed = undefined;
  }
}

function dirtyUpdate(
  { key, orderedBy }: Versions,
  values: List,
  failed: Transaction,
  writer: Transaction,
): Anomaly {
  const first = formatValue(values[0] ?? null);
  const last = formatValue(values.at(-1) ?? null);
  const text = `in ${formatKey(key)}, ${last} was committed on top of ${first}, which a failed transaction appended`;
  const txns = [completionToEdn(failed), new EdnSymbol("..."), completionToEdn(writer)];
  return {
    type: "dirty-update",
    toEdn: () => ednMap({ key, values, txns }),
    calls: [failed, writer, orderedBy ?? writer],
    atFault: [writer, orderedBy ?? writer],
    describe: () => formatExplanation(text, [failed, writer].map(formatTransaction)),
  };
}

/** Finds reads that contain an element more than once. */
function* duplicateElements(transaction: Transaction): Generator<Anomaly> {
  for (const [index, mop] of transaction.mops.entries()) {
    const [, key, list] = mop;
    if (!isRead(mop) || !isVector(list) || new Set(list).size === list.length) continue;
    const counts = [...Map.groupBy(list, (element) => element)]
      .map(([element, { length }]) => [element, length] as const)
      .filter(([, count]) => count > 1);
    const texts = counts.map(([element, count]) => `${formatValue(element)} (${count} times)`);
    const what = `read duplicate elements in ${formatKey(key)}: ${texts.join(", ")}`;
    const duplicates = new EdnMap(counts);
    yield readAnomaly("duplicate-elements", { transaction, index }, what, { duplicates });
  }
}

/** Finds the first element that a transaction read before appending it. */
function* futureRead(transaction: Transaction): Generator<Anomaly> {
  const { mops } = transaction;
  for (const [at, mop] of mops.entries()) {
    const [, key, element] = mop;
    if (isRead(mop)) continue;
    const index = mops.slice(0, at).findIndex((read) => {
      const [, , list] = read;
      return isRead(read) && hasKey(read, key) && isVector(list) && list.includes(element);
    });
    if (index < 0) continue;
    const what = `read ${formatValue(element)} in ${formatKey(key)} before its own write of that value`;
    yield readAnomaly("future-read", { transaction, index }, what, { element });
    return;
  }
}
