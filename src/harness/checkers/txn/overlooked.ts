/** Finds replies that no consistency model allows, but that Elle can overlook. */

import { formatCallTimes, formatNode } from "../../history/calls.ts";
import { isEqual, isVector, toJsonString, toMapKey } from "../../history/edn.ts";
import { describeRest, excerpt, formatValue } from "../../history/text.ts";
import { GARBAGE_READ, MISMATCHED_REPLY, OWN_WRITE, type AnomalyExample } from "../checker.ts";
import { formatKey } from "./explain.ts";
import { hasKey, isRead, type MicroOp, type Transaction } from "./transactions.ts";

/**
 * Describes the first successful read of a value that no client had asked to write by the time of
 * the reply. Elle overlooks such a read of a register, and of a list under the weakest models.
 */
export function findUnwrittenRead(
  transactions: readonly Transaction[],
  write: "append" | "w",
): AnomalyExample[] {
  /** By key and value, the history index of the first invocation that writes it. */
  const writes = new Map<number | string, Map<number | string, number>>();
  for (const { requested, invocation } of transactions) {
    for (const [, key, value] of requested.filter((mop) => !isRead(mop))) {
      const byValue = writes.getOrInsertComputed(toMapKey(key), () => new Map());
      const earliest = byValue.get(toMapKey(value)) ?? Infinity;
      byValue.set(toMapKey(value), Math.min(earliest, invocation.index));
    }
  }
  const reads = transactions.flatMap((transaction) => {
    if (transaction.type !== "ok") return [];
    return transaction.mops.filter(isRead).flatMap(([, key, result]) => {
      if (result === null) return [];
      const byValue = writes.get(toMapKey(key));
      const value = (write === "append" && isVector(result) ? result : [result]).find(
        (seen) => (byValue?.get(toMapKey(seen)) ?? Infinity) > transaction.completion.index,
      );
      return value === undefined ? [] : [{ transaction, key, value }];
    });
  });
  return reads.slice(0, 1).map(({ transaction, key, value }) => {
    const text =
      `${formatNode(transaction.node)} read ${formatValue(value)} in ${formatKey(key)} ` +
      `(${formatCallTimes(transaction)}), which no client had written there${describeRest(reads, "reads")}`;
    return { text, anomalyType: GARBAGE_READ, calls: [transaction] };
  });
}

/**
 * Describes the first read that contradicts its own transaction's earlier write. Elle reports that
 * only under the models that also forbid non-repeatable reads.
 */
export function findUnseenOwnWrite(
  transactions: readonly Transaction[],
  write: "append" | "w",
): AnomalyExample[] {
  const reads = transactions.flatMap((transaction) => {
    const { type, mops } = transaction;
    if (type !== "ok" || !echoesRequest(transaction)) return [];
    return mops.flatMap((mop, index) => {
      if (!isRead(mop)) return [];
      const [, key, result] = mop;
      const writes = mops.slice(0, index).filter((other) => !isRead(other) && hasKey(other, key));
      const [visible, seen] =
        write === "w" ? [writes.slice(-1), [result]] : [writes, isVector(result) ? result : []];
      const unseen = visible.find(([, , value]) => !seen.some((item) => isEqual(item, value)));
      return unseen === undefined ? [] : [{ transaction, key, result, value: unseen[2] }];
    });
  });
  return reads.slice(0, 1).map(({ transaction, key, result, value }) => {
    const text =
      `${formatNode(transaction.node)} read ${formatValue(result)} in ${formatKey(key)} ` +
      `(${formatCallTimes(transaction)}), although that transaction had ` +
      `${write === "w" ? "written" : "appended"} ${formatValue(value)} there${describeRest(reads, "reads")}`;
    return { text, anomalyType: OWN_WRITE, calls: [transaction] };
  });
}

/** Describes the first reply that does not echo the requested micro-operations. */
export function findMismatchedReply(transactions: readonly Transaction[]): AnomalyExample[] {
  const mismatched = transactions.filter((one) => one.type === "ok" && !echoesRequest(one));
  return mismatched.slice(0, 1).map((first) => {
    const requested = excerpt(toJsonString(first.requested));
    const replied = excerpt(toJsonString(first.mops));
    const text =
      `${formatNode(first.node)} sent a mismatched txn reply${describeRest(mismatched, "replies")}: it must echo the requested operations. ` +
      `Request: ${requested}. Reply: ${replied} (${formatCallTimes(first)})`;
    return { text, anomalyType: MISMATCHED_REPLY, calls: [first] };
  });
}

function echoesRequest({ requested, mops }: Transaction): boolean {
  const isSame = (mop: MicroOp, index: number): boolean => {
    const [f, key, value] = mops[index] ?? [];
    const isSameValue = isRead(mop) || value === mop[2] || isEqual(value ?? null, mop[2]);
    return f === mop[0] && isSameValue && key !== undefined && hasKey(mop, key);
  };
  return requested.length === mops.length && requested.every(isSame);
}
