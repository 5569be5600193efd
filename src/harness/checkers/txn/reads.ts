/** Non-cycle anomalies common to lists and registers: internal, G1a, G1b and lost update. */

import { EdnSymbol, ednMap, isEqual, isVector, toMapKey, type Edn } from "../../history/edn.ts";
import { formatValue } from "../../history/text.ts";
import { type Anomaly } from "../checker.ts";
import { completionToEdn } from "../../history/calls.ts";
import { formatTransaction, formatKey, formatExplanation, readAnomaly } from "./explain.ts";
import {
  isRead,
  isClojureTruthy,
  type Access,
  type KeyUse,
  type Transaction,
  type Version,
  type Versions,
} from "./transactions.ts";

export interface Analysis {
  /** Anomalies found without the dependency graph. */
  readonly anomalies: readonly Anomaly[];
  /**
   * Recomputes a key's versions, which are needed to explain a cycle. They are recomputed because
   * keeping the versions of all keys would take too much memory.
   */
  readonly inferVersions: (use: KeyUse) => Versions;
}

/** Marks the unknown prefix of a list that a transaction has appended to but not read. */
const UNKNOWN_PREFIX = new EdnSymbol("...");

/** Finds the first read that contradicts the transaction's own earlier reads and writes. */
export function* internalRead(transaction: Transaction): Generator<Anomaly> {
  const state = new Map<number | string, Edn>();
  for (const [index, mop] of transaction.mops.entries()) {
    const [{ name }, key, value] = mop;
    const expected = state.get(toMapKey(key));
    if (name === "append") {
      const before = expected === undefined ? [UNKNOWN_PREFIX] : isVector(expected) ? expected : [];
      state.set(toMapKey(key), [...before, value]);
      continue;
    }
    if (isRead(mop) && isClojureTruthy(expected) && !matches(value, expected)) {
      const read = `read ${formatValue(value)} in ${formatKey(key)}`;
      const what = `${read}, but its own earlier operations imply ${formatValue(expected)}`;
      yield readAnomaly("internal", { transaction, index }, what, { expected });
      return;
    }
    state.set(toMapKey(key), value);
  }
}

function matches(value: Edn, expected: Edn): boolean {
  if (!isVector(expected) || expected[0] !== UNKNOWN_PREFIX) return isEqual(value, expected);
  const [, ...suffix] = expected;
  return isVector(value) && isEqual(value.slice(-suffix.length), suffix);
}

/**
 * Finds aborted reads (G1a) and intermediate reads (G1b). With `checkGarbage`, also finds reads of
 * values that were never written.
 *
 * For a register, `observed` holds the single version that was read. For a list, `observed` holds
 * one version per element, and the last version is the one that was read.
 */
export function* invalidReads(
  access: Access,
  key: Edn,
  observed: readonly Version[],
  checkGarbage: boolean,
): Generator<Anomaly> {
  const anomaly = (
    type: string,
    { value }: Version,
    why: string,
    writer?: Transaction,
  ): Anomaly => {
    const what = `read ${formatValue(value)} in ${formatKey(key)}, ${why}`;
    const element = isVector(access.value) ? value : undefined;
    return readAnomaly(type, access, what, { element }, writer);
  };
  for (const version of observed) {
    const { failed, attemptCount, writers } = version;
    if (failed !== undefined)
      yield anomaly("G1a", version, "which a failed transaction wrote", failed);
    else if (checkGarbage && attemptCount + writers.length === 0) {
      yield anomaly("garbage-read", version, "which was never written");
    }
  }
  const last = observed.at(-1);
  if (last?.overwritten && last.overwritten.in !== access.transaction.completion) {
    yield anomaly("G1b", last, "an intermediate write of another transaction", last.overwritten.by);
  }
}

/**
 * Finds committed transactions that read the same version of a key and then all wrote that key,
 * whatever the order of their writes. Follows elle.txn/lost-update-cases.
 */
export function* lostUpdates({ key, committed }: Versions): Generator<Anomaly> {
  const updates = committed.flatMap((accesses) => {
    const read = accesses.find(({ isRead }) => isRead);
    const write = accesses.findLast(({ isRead }) => !isRead);
    return read !== undefined && write !== undefined && write.index > read.index ? [read] : [];
  });
  for (const reads of Map.groupBy(updates, ({ value }) => toMapKey(value)).values()) {
    if (reads.length === 1) continue;
    const value = reads[0]?.value ?? null;
    const writers = reads.map(({ transaction }) => transaction);
    const read = `${writers.length} transactions read ${formatKey(key)} = ${formatValue(value)}`;
    yield {
      type: "lost-update",
      toEdn: () => ednMap({ key, value, txns: writers.map(completionToEdn) }),
      calls: writers,
      describe: () =>
        formatExplanation(`${read}, and each then updated it`, writers.map(formatTransaction)),
    };
  }
}
