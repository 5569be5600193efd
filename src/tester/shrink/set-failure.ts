/**
 * How a run went wrong, so that a smaller one can be told to go wrong in the same way. `:valid?` does
 * not do for that: on two nodes Maelstrom's rule calls the same run valid in half of all seeds, since it
 * depends on which of the last reads begins first.
 */

import { Keyword, toJson, type Edn, type Json } from "../history/edn.ts";
import { type CheckedRun } from "../verdict/checked-run.ts";
import { formatValue, formatTimes } from "../history/text.ts";
import { pairCalls, type NodeName, formatNode } from "../history/calls.ts";

export type FailureKind = "missing" | "phantom" | "repeated" | "violation";

export interface Failure {
  readonly kind: FailureKind;
  /** The value that went wrong; a violation has none. */
  readonly value?: Json;
  /** The name of the node that lacks the value. */
  readonly node?: string;
  /** "n1 is missing value 0" */
  readonly text: string;
}

/** The most telling ones first. Empty if nothing went wrong that a smaller run could show. */
export function failuresIn(judged: Omit<CheckedRun, "summary">): readonly Failure[] {
  const { run, history, verdict } = judged;
  const { end, reason = "", judgedWith } = run;
  const { nodes, concurrency } = judgedWith;
  if (end === "violation" || end === "unanswered") return [{ kind: "violation", text: reason }];
  if (end !== "complete" || verdict?.values === undefined) return [];
  const { missing, vanished, phantoms, duplicates, lostWithNode } = verdict.values;
  return [
    ...pairCalls(history, nodes, concurrency)
      .filter(({ completion }) => completion.isFinal && completion.error === NET_TIMEOUT)
      .map(({ node }): Failure => {
        const text = `${formatNode(node)} did not reply to the final read`;
        return { kind: "violation", node: formatNode(node), text };
      }),
    ...missing.flatMap(({ node, values }) =>
      values.map((value) =>
        lacking(node, value, `${formatNode(node)} is missing value ${formatValue(value)}`),
      ),
    ),
    ...(verdict.isDurable ? lostWithNode : []).map((value): Failure => {
      const text = `Value ${formatValue(value)} was lost when every node that had it was killed`;
      return { kind: "missing", value: toJson(value), text };
    }),
    // A run of a scenario has no reads during the load, so that only its last reads can lack the value.
    ...vanished.map(({ node, element }) =>
      lacking(node, element, `${formatNode(node)} lost value ${formatValue(element)}`),
    ),
    ...phantoms.map((value): Failure => {
      const text = `A read returned value ${formatValue(value)}, which was never broadcast`;
      return { kind: "phantom", value: toJson(value), text };
    }),
    ...duplicates.map(([value, count]): Failure => {
      const text = `A read returned value ${formatValue(value)} ${formatTimes(count)}`;
      return { kind: "repeated", value: toJson(value), text };
    }),
  ];
}

function lacking(node: NodeName, value: Edn, text: string): Failure {
  return { kind: "missing", value: toJson(value), node: formatNode(node), text };
}

const NET_TIMEOUT = Keyword.of("net-timeout");
