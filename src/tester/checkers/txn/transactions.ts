/**
 * The transactions of a history, as the checkers of txn-list-append and txn-rw-register take them, and
 * the versions of each key: who wrote and who read each one, and which come later. From that follows
 * which transaction comes before which, for lists and for registers alike.
 */

import { Keyword, isVector, keyOf, type Edn } from "../../history/edn.ts";
import { valueText } from "../../history/text.ts";
import { HistoryError, type Operation } from "../../history/history.ts";
import { type Call } from "../../history/calls.ts";
import { REASONS, type Graph } from "./graph.ts";

export interface Transaction extends Call {
  /** Its index among the transactions, in the order in which they ended. */
  readonly number: number;
  /** What the client asked for, and what the node said that it did: the same if it never answered. */
  readonly asked: readonly Step[];
  readonly steps: readonly Step[];
}

/** One read or write: `[:r 3 nil]`, `[:append 3 1]`, `[:w 3 1]`. A read of what isn't there is nil. */
export type Step = readonly [f: Keyword, key: Edn, value: Edn];

const READ = Keyword.of("r");

export function isRead([f]: Step): boolean {
  return f === READ;
}

/** Throws HistoryError at what is no transaction of reads and this kind of write. */
export function transactionsOf(calls: readonly Call[], write: "append" | "w"): Transaction[] {
  const isStep = (step: Edn): step is Step => {
    if (!isVector(step) || step.length !== 3) return false;
    const [f, , read = null] = step;
    if (f === READ) return write === "w" || read === null || isVector(read);
    return f === Keyword.of(write);
  };
  const stepsIn = ({ index, value }: Operation): readonly Step[] => {
    if (isVector(value) && value.every(isStep)) return value;
    throw new HistoryError(`Operation ${index} is not a transaction: ${valueText(value)}`);
  };
  return calls.map((call, number) => {
    const [asked, steps] = [stepsIn(call.invocation), stepsIn(call.completion)];
    return { ...call, number, asked, steps };
  });
}

/** A key, and all transactions that were asked to use it or say that they did. */
export interface KeyUse {
  readonly key: Edn;
  readonly transactions: Transaction[];
}

export function usesOf(transactions: readonly Transaction[]): Map<number | string, KeyUse> {
  const uses = new Map<number | string, KeyUse>();
  for (const transaction of transactions) {
    for (const steps of [transaction.asked, transaction.steps]) {
      for (const [, key] of steps) {
        const use = uses.getOrInsertComputed(keyOf(key), () => ({ key, transactions: [] }));
        if (use.transactions.at(-1) !== transaction) use.transactions.push(transaction);
      }
    }
  }
  return uses;
}

/** A version of a key: a value of a register, or a list, which its last element names. */
export interface Version {
  readonly value: Edn;
  /** Writes that happened, or may have. Where wrong answers name one more than once, the last one counts. */
  readonly writers: Access[];
  readonly readers: Access[];
  /** Versions that come later: enough of them that no order is lost. */
  later: Version[];
  /** How often clients asked for it to be written, whatever the answer was. */
  askedCount: number;
  /** The transaction that wrote it and failed. */
  failed?: Transaction;
  /** The transaction that wrote it and then another one, and where that stands. */
  overwritten?: { readonly by: Transaction; readonly in: Operation };
}

/** A read or write of a key: which step of a transaction it is. */
export interface Access {
  readonly transaction: Transaction;
  readonly index: number;
  readonly isRead: boolean;
  readonly value: Edn;
}

/** The versions of one key, by the keys of their values. */
export class Versions {
  readonly key: Edn;
  /** What each transaction says that it did with the key, without those that failed. */
  readonly accesses: readonly (readonly Access[])[];
  readonly #versions = new Map<number | string, Version>();

  constructor({ key, transactions }: KeyUse) {
    this.key = key;
    const accessesIn = (transaction: Transaction, steps: readonly Step[]): Access[] =>
      steps.flatMap((step, index) => {
        if (!isKey(step, key)) return [];
        return [{ transaction, index, isRead: isRead(step), value: step[2] }];
      });
    for (const transaction of transactions) {
      const { invocation, completion, asked, steps } = transaction;
      // A node may leave out a write that it has done, so what was asked counts as well (elle.txn,
      // `intermediate-write-indices`).
      for (const operation of new Set([invocation, completion])) {
        let previous: Version | undefined;
        for (const { isRead, value } of accessesIn(
          transaction,
          operation === invocation ? asked : steps,
        )) {
          if (isRead) continue;
          const version = this.of(value);
          if (operation === invocation) version.askedCount++;
          if (operation.type === "fail") version.failed = transaction;
          if (isTrueInClojure(previous?.value)) {
            previous.overwritten = { by: transaction, in: operation };
          }
          previous = version;
        }
      }
    }
    this.accesses = transactions
      .filter(({ type }) => type !== "fail")
      .map((transaction) => accessesIn(transaction, transaction.steps));
  }

  get committed(): (readonly Access[])[] {
    return this.accesses.filter(([first]) => first?.transaction.type === "ok");
  }

  of(value: Edn): Version {
    return this.#versions.getOrInsertComputed(keyOf(value), () => {
      return { value, writers: [], readers: [], later: [], askedCount: 0 };
    });
  }

  get all(): Version[] {
    return [...this.#versions.values()];
  }
}

/** What two transactions did with a key, of which the first comes before the second. */
export interface Dependency {
  readonly key: Edn;
  readonly reason: "ww" | "wr" | "rw";
  readonly from: Version;
  readonly to: Version;
  readonly source: Access;
  readonly target: Access;
}

export function* dependenciesIn({ key, all }: Versions): Generator<Dependency, void, undefined> {
  for (const from of all) {
    const { readers } = from;
    const writer = from.writers.slice(-1);
    const pairs = [
      { reason: "wr", to: from, sources: writer, targets: readers } as const,
      ...from.later.flatMap((to) => [
        { reason: "ww", to, sources: writer, targets: to.writers } as const,
        { reason: "rw", to, sources: readers, targets: to.writers } as const,
      ]),
    ];
    for (const { reason, to, sources, targets } of pairs) {
      for (const source of sources) {
        for (const target of targets) yield { key, reason, from, to, source, target };
      }
    }
  }
}

/**
 * Which transactions come before others, as they wrote and read these versions. With loops one also
 * comes before itself if it read what it wrote later; what else it did with two versions is an edge
 * without a reason, which only shows that there was something to judge.
 */
export function addDependencies(versions: Versions, graph: Graph, hasLoops: boolean): void {
  for (const { reason, source, target } of dependenciesIn(versions)) {
    const [from, to] = [source.transaction.number, target.transaction.number];
    if (from !== to) graph.add(from, to, REASONS[reason]);
    else if (hasLoops) graph.add(from, to, REASONS[reason] & REASONS.wr);
  }
}

/** The value of a list before its first element, as Elle prints it. */
export const EMPTY_LIST: Keyword = Keyword.of("elle.list-append/init");

/** This is how Elle asks whether there is a value, so that it overlooks not only nil but also false. */
export function isTrueInClojure(value: Edn | undefined): value is Exclude<Edn, null | false> {
  return value !== undefined && value !== null && value !== false;
}

export function isKey([, other]: Step, key: Edn): boolean {
  return other === key || (typeof key !== "number" && keyOf(other) === keyOf(key));
}

/** The error for a history that no checker can judge, since nobody knows who wrote a version. */
export class AmbiguousHistoryError extends Error {
  override readonly name = "AmbiguousHistoryError";
}

export function writtenTwice(key: Edn, { value }: Version): AmbiguousHistoryError {
  const what = `${valueText(value)} was written to key ${valueText(key)} more than once`;
  return new AmbiguousHistoryError(`${what}, so a read of it cannot be traced to one writer`);
}
