/**
 * Dependency analysis for txn-list-append, following elle.list-append. Each element is appended only
 * once and a read returns the whole list, so the longest read of a key reveals its version order
 * (Kingsbury and Alvaro, "Elle", VLDB 2020).
 */

import { EdnMap, EdnSymbol, ednMap, isEqual, isVector, type Edn } from "../../history/edn.ts";
import { valueText } from "../../history/text.ts";
import { type Anomaly } from "../checker.ts";
import { operationOf } from "../../history/calls.ts";
import { type Graph } from "./graph.ts";
import { internalRead, lostUpdates, readOfOthers, type Analysis } from "./reads.ts";
import { describe, keyText, story, wrongRead } from "./story.ts";
import {
  AmbiguousHistoryError,
  EMPTY_LIST,
  Versions,
  addDependencies,
  isKey,
  isRead,
  writtenTwice,
  type KeyUse,
  type Transaction,
  type Version,
} from "./transactions.ts";

type List = readonly Edn[];

type Order = ReadonlySet<Version>;

/** Throws AmbiguousHistoryError if an element is appended twice or a reply omits an append. */
export function analyzeLists(
  transactions: readonly Transaction[],
  uses: Iterable<KeyUse>,
  graph: Graph,
): Analysis {
  const committed = transactions.filter(({ type }) => type === "ok");
  const ofTransactions = committed.flatMap((transaction) => [
    ...repetitions(transaction),
    ...futureRead(transaction),
    ...internalRead(transaction),
  ]);
  const ofKeys = [...uses].flatMap((use) => {
    const { versions, order } = versionsOf(use);
    const repeated = versions.all.find(({ askedCount }) => askedCount > 1);
    if (repeated !== undefined) throw writtenTwice(use.key, repeated);
    const denied = order.values().find((one) => one.askedCount > 0 && !isAppended(one));
    if (denied !== undefined) {
      const append = `the append of ${valueText(denied.value)} to ${keyText(use.key)}`;
      const why = `the reply omits ${append}, so the outcome of that append is unknown`;
      throw new AmbiguousHistoryError(why);
    }
    addDependencies(versions, graph, false);
    return [...wrongLists(versions, order)];
  });
  return {
    anomalies: [...ofTransactions, ...ofKeys],
    versionsOf: (use) => versionsOf(use).versions,
  };
}

/** Infers the version order from the longest read. Elements it lacks come after all it contains. */
function versionsOf(use: KeyUse): { readonly versions: Versions; readonly order: Order } {
  const versions = new Versions(use);
  let longest: List = [];
  for (const access of versions.accesses.flat()) {
    const { transaction, isRead, value } = access;
    if (!isRead) versions.of(value).writers.push(access);
    if (!isRead || transaction.type !== "ok") continue;
    const list = isVector(value) ? value : [];
    versions.of(list.at(-1) ?? EMPTY_LIST).readers.push(access);
    if (list.length >= longest.length) longest = list;
  }
  const order = new Set(longest.map((element) => versions.of(element)));
  let previous = versions.of(EMPTY_LIST);
  const others = versions.all.filter((one) => one !== previous && !order.has(one));
  for (const version of order) {
    previous.later.push(version);
    previous = version;
  }
  previous.later.push(...others);
  // A key with a single append has a known order even without a read.
  return { versions, order: others.length === 1 && order.size === 0 ? new Set(others) : order };
}

/** Returns true if some completion, of any type, includes the append of this version. */
function isAppended({ writers, failed }: Version): boolean {
  return writers.length > 0 || failed !== undefined;
}

function begins(shorter: List, longer: List): boolean {
  return shorter.every(
    (element, at) => element === longer[at] || isEqual(element, longer[at] ?? null),
  );
}

function* wrongLists(versions: Versions, order: Order): Generator<Anomaly> {
  const { key, committed } = versions;
  const reads = committed.flat().flatMap((access) => {
    const { isRead, value } = access;
    return isRead && isVector(value) && value.length > 0 ? [{ access, list: value }] : [];
  });
  const lists = reads.map(({ list }) => list).toSorted((one, other) => one.length - other.length);
  yield* incompatibleOrder(key, lists);
  yield* dirtyUpdates(key, order);
  for (const { access, list } of reads) {
    const shown = list.map((element) => versions.of(element));
    // Elle crashes on a garbage element only in a longest read. In a shorter read, such an element
    // is already reported as an incompatible order.
    yield* readOfOthers(access, key, shown, list.length === lists.at(-1)?.length);
  }
  yield* lostUpdates(versions);
}

/** Finds the first two reads where the shorter is not a prefix of the longer. */
function* incompatibleOrder(key: Edn, lists: readonly List[]): Generator<Anomaly> {
  const at = lists.findIndex((longer, index) => !begins(lists[index - 1] ?? [], longer));
  if (at < 0) return;
  const values = [lists[at - 1] ?? [], lists[at] ?? []];
  yield {
    type: "incompatible-order",
    toEdn: () => ednMap({ key, values }),
    tell: () =>
      `${keyText(key)} was read as ${values.map(valueText).join(" and as ")}: neither is a prefix of the other`,
  };
}

/** Finds committed appends that follow a failed append in the version order. */
function* dirtyUpdates(key: Edn, order: Order): Generator<Anomaly> {
  let values: Edn[] = [];
  let failed: Transaction | undefined;
  for (const version of order) {
    failed ??= version.failed;
    if (failed === undefined) continue;
    values.push(version.value);
    const writer = version.writers.at(-1)?.transaction;
    if (writer?.type !== "ok") continue;
    yield dirtyUpdate(key, values, failed, writer);
    values = [];
    failed = undefined;
  }
}

function dirtyUpdate(key: Edn, values: List, failed: Transaction, writer: Transaction): Anomaly {
  const first = valueText(values[0] ?? null);
  const last = valueText(values.at(-1) ?? null);
  const text = `in ${keyText(key)}, ${last} was committed on top of ${first}, which a failed transaction appended`;
  const txns = [operationOf(failed), new EdnSymbol("..."), operationOf(writer)];
  return {
    type: "dirty-update",
    toEdn: () => ednMap({ key, values, txns }),
    calls: [failed, writer],
    tell: () => story(text, [failed, writer].map(describe)),
  };
}

/** Finds reads that contain an element more than once. */
function* repetitions(transaction: Transaction): Generator<Anomaly> {
  for (const [index, step] of transaction.steps.entries()) {
    const [, key, list] = step;
    if (!isRead(step) || !isVector(list) || new Set(list).size === list.length) continue;
    const counts = [...Map.groupBy(list, (element) => element)]
      .map(([element, { length }]) => [element, length] as const)
      .filter(([, count]) => count > 1);
    const texts = counts.map(([element, count]) => `${valueText(element)} (${count} times)`);
    const what = `read duplicate elements in ${keyText(key)}: ${texts.join(", ")}`;
    const duplicates = new EdnMap(counts);
    yield wrongRead("duplicate-elements", { transaction, index }, what, { duplicates });
  }
}

/** Finds the first element that a transaction read before appending it. */
function* futureRead(transaction: Transaction): Generator<Anomaly> {
  const { steps } = transaction;
  for (const [at, step] of steps.entries()) {
    const [, key, element] = step;
    if (isRead(step)) continue;
    const index = steps.slice(0, at).findIndex((read) => {
      const [, , list] = read;
      return isRead(read) && isKey(read, key) && isVector(list) && list.includes(element);
    });
    if (index < 0) continue;
    const what = `read ${valueText(element)} in ${keyText(key)} before its own write of that value`;
    yield wrongRead("future-read", { transaction, index }, what, { element });
    return;
  }
}
