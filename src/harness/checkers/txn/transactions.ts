/**
 * The data model shared by txn-list-append and txn-rw-register: transactions, the versions of each
 * key with their writers, readers and successors, and the dependencies that follow from them.
 */

import { Keyword, isVector, toMapKey, type Edn } from "../../history/edn.ts";
import { formatValue } from "../../history/text.ts";
import { HistoryError, type Operation } from "../../history/history.ts";
import { type Call } from "../../history/calls.ts";
import { EDGE_TYPES, type Graph } from "./graph.ts";

export interface Transaction extends Call {
  /** The transaction's position in completion order, and its vertex in the dependency graph. */
  readonly number: number;
  /** The micro-operations of the invocation. */
  readonly requested: readonly MicroOp[];
  /** The micro-operations of the completion. They equal `requested` if there was no reply. */
  readonly mops: readonly MicroOp[];
}

/**
 * A micro-operation: `[:r 3 nil]`, `[:append 3 1]` or `[:w 3 1]`. A read of a key that does not
 * exist returns nil.
 */
export type MicroOp = readonly [f: Keyword, key: Edn, value: Edn];

const READ = Keyword.of("r");

export function isRead([f]: MicroOp): boolean {
  return f === READ;
}

/**
 * Parses each call as a transaction. Throws HistoryError if a call contains anything but reads and
 * the kind of write that `write` names.
 */
export function parseTransactions(calls: readonly Call[], write: "append" | "w"): Transaction[] {
  const isMicroOp = (mop: Edn): mop is MicroOp => {
    if (!isVector(mop) || mop.length !== 3) return false;
    const [f, , read = null] = mop;
    if (f === READ) return write === "w" || read === null || isVector(read);
    return f === Keyword.of(write);
  };
  const parseMicroOps = ({ index, value }: Operation): readonly MicroOp[] => {
    if (isVector(value) && value.every(isMicroOp)) return value;
    throw new HistoryError(`Operation ${index} is not a transaction: ${formatValue(value)}`);
  };
  return calls.map((call, number) => ({
    ...call,
    number,
    requested: parseMicroOps(call.invocation),
    mops: parseMicroOps(call.completion),
  }));
}

/** A key, and the transactions whose invocation or completion mentions it. */
export interface KeyUse {
  readonly key: Edn;
  readonly transactions: Transaction[];
}

export function groupByKey(transactions: readonly Transaction[]): Map<number | string, KeyUse> {
  const uses = new Map<number | string, KeyUse>();
  for (const transaction of transactions) {
    for (const mops of [transaction.requested, transaction.mops]) {
      for (const [, key] of mops) {
        const use = uses.getOrInsertComputed(toMapKey(key), () => ({ key, transactions: [] }));
        if (use.transactions.at(-1) !== transaction) use.transactions.push(transaction);
      }
    }
  }
  return uses;
}

/** A version of a key: a register's value, or a list identified by its last element. */
export interface Version {
  readonly value: Edn;
  /**
   * The committed or indeterminate writes of this version. There are several only if a node sent
   * faulty replies. In that case, the last write is treated as the one that created the version.
   */
  readonly writers: Access[];
  readonly readers: Access[];
  /** The versions that directly follow this one in the version order. */
  successors: Version[];
  /** True if the longest read of a list lacks this element, which is therefore ordered last. */
  isUnread?: boolean;
  /** The number of invocations that write this version, whatever their outcome. */
  attemptCount: number;
  /** A failed transaction that wrote this version. */
  failed?: Transaction;
  /**
   * Set if this is an intermediate version, meaning that the transaction that wrote it went on to
   * write the same key again. `by` is that transaction, and `in` is the transaction's invocation or
   * completion, whichever lists both writes.
   */
  overwritten?: { readonly by: Transaction; readonly in: Operation };
}

/** A read or write of a key. `index` is the position of its micro-operation in the transaction. */
export interface Access {
  readonly transaction: Transaction;
  readonly index: number;
  readonly isRead: boolean;
  readonly value: Edn;
}

/** All versions of one key. */
export class Versions {
  readonly key: Edn;
  /** The accesses to this key, grouped by transaction. Failed transactions are excluded. */
  readonly accesses: readonly (readonly Access[])[];
  /** For a list, the transaction whose read revealed the version order. */
  orderedBy: Transaction | undefined;
  readonly #versions = new Map<number | string, Version>();

  constructor({ key, transactions }: KeyUse) {
    this.key = key;
    const findAccesses = (transaction: Transaction, mops: readonly MicroOp[]): Access[] =>
      mops.flatMap((mop, index) => {
        if (!hasKey(mop, key)) return [];
        return [{ transaction, index, isRead: isRead(mop), value: mop[2] }];
      });
    for (const transaction of transactions) {
      const { invocation, completion, requested, mops } = transaction;
      // A reply can omit a write that the node did apply, so examine the invocation as well as the
      // completion (as in `intermediate-write-indices` in elle.txn).
      for (const operation of new Set([invocation, completion])) {
        let previous: Version | undefined;
        const accesses = findAccesses(transaction, operation === invocation ? requested : mops);
        for (const { isRead, value } of accesses) {
          if (isRead) continue;
          const version = this.of(value);
          if (operation === invocation) version.attemptCount++;
          if (operation.type === "fail") version.failed = transaction;
          if (isClojureTruthy(previous?.value)) {
            previous.overwritten = { by: transaction, in: operation };
          }
          previous = version;
        }
      }
    }
    this.accesses = transactions
      .filter(({ type }) => type !== "fail")
      .map((transaction) => findAccesses(transaction, transaction.mops));
  }

  get committed(): (readonly Access[])[] {
    return this.accesses.filter(([first]) => first?.transaction.type === "ok");
  }

  /** Returns the version with this value, creating it on first use. */
  of(value: Edn): Version {
    return this.#versions.getOrInsertComputed(toMapKey(value), () => {
      return { value, writers: [], readers: [], successors: [], attemptCount: 0 };
    });
  }

  get all(): Version[] {
    return [...this.#versions.values()];
  }
}

/** A data dependency: `source` must precede `target` because of their accesses to a key. */
export interface Dependency {
  readonly key: Edn;
  readonly edgeType: "ww" | "wr" | "rw";
  /** The version that `source` read or wrote. */
  readonly from: Version;
  /** The version that `target` read or wrote. */
  readonly to: Version;
  readonly source: Access;
  readonly target: Access;
  /** The transaction whose read has `from` and puts `to` later, if the dependency rests on that. */
  readonly orderedBy: Transaction | undefined;
}

export function* findDependencies(versions: Versions): Generator<Dependency, void, undefined> {
  const { key, all } = versions;
  for (const from of all) {
    const { readers } = from;
    const writer = from.writers.slice(-1);
    const pairs = [
      { edgeType: "wr", to: from, sources: writer, targets: readers } as const,
      ...from.successors.flatMap((to) => [
        { edgeType: "ww", to, sources: writer, targets: to.writers } as const,
        { edgeType: "rw", to, sources: readers, targets: to.writers } as const,
      ]),
    ];
    for (const { edgeType, to, sources, targets } of pairs) {
      const orderedBy = from === to || from.value === EMPTY_LIST ? undefined : versions.orderedBy;
      for (const source of sources) {
        for (const target of targets) yield { key, edgeType, from, to, source, target, orderedBy };
      }
    }
  }
}

/**
 * Adds the dependencies of one key to the graph. A transaction's dependencies on itself are skipped
 * unless `allowSelfLoops` is set. If it is set, a transaction that read its own later write gets a
 * wr self-loop, and a ww or rw self-dependency becomes an edge with no type. Cycle searches never
 * follow an untyped edge. Such an edge only stops the checker from reporting the graph as empty.
 */
export function addDependencies(versions: Versions, graph: Graph, allowSelfLoops: boolean): void {
  for (const { edgeType, source, target } of findDependencies(versions)) {
    const from = source.transaction.number;
    const to = target.transaction.number;
    if (from !== to) graph.add(from, to, EDGE_TYPES[edgeType]);
    else if (allowSelfLoops) graph.add(from, to, EDGE_TYPES[edgeType] & EDGE_TYPES.wr);
  }
}

/** The initial version of a list, as Elle prints it. */
export const EMPTY_LIST: Keyword = Keyword.of("elle.list-append/init");

/** True unless the value is nil or false. Elle uses this test to decide if a value is present. */
export function isClojureTruthy(value: Edn | undefined): value is Exclude<Edn, null | false> {
  return value !== undefined && value !== null && value !== false;
}

export function hasKey([, other]: MicroOp, key: Edn): boolean {
  return other === key || (typeof key !== "number" && toMapKey(other) === toMapKey(key));
}

/** The history cannot be checked, because some version cannot be traced to a single writer. */
export class AmbiguousHistoryError extends Error {
  override readonly name = "AmbiguousHistoryError";
}

export function duplicateWriteError(key: Edn, { value }: Version): AmbiguousHistoryError {
  const what = `${formatValue(value)} was written to key ${formatValue(key)} more than once`;
  return new AmbiguousHistoryError(`${what}, so a read of it cannot be traced to one writer`);
}
