/** Renders transaction anomalies as Elle-compatible EDN and as human-readable explanations. */

import {
  EdnList,
  Keyword,
  ednMap,
  isEqual,
  isVector,
  type Edn,
  type EdnMap,
} from "../../history/edn.ts";
import { formatValue } from "../../history/text.ts";
import { type Anomaly, type Cycle } from "../checker.ts";
import { completionToEdn, toTaggedOperation, formatCallTimes } from "../../history/calls.ts";
import { isOrderEdge, type Witness } from "./cycles.ts";
import { type EdgeType } from "./graph.ts";
import { type Access, type Dependency, type Transaction } from "./transactions.ts";

/** Formats a one-line summary followed by indented details. */
export function formatExplanation(summary: string, lines: readonly string[]): string {
  return [summary, ...lines.map((line) => `  ${line}`)].join("\n");
}

/** Formats a transaction: `append 5 to key 3, read key 8 = [1 2] (process 0, 1.204 to 1.310 s)`. */
export function formatTransaction(transaction: Transaction): string {
  const mops = transaction.mops.map(([{ name }, key, value]) => {
    if (name === "append") return `append ${formatValue(value)} to ${formatKey(key)}`;
    return `${name === "r" ? "read" : "write"} ${formatKey(key)} = ${formatValue(value)}`;
  });
  const outcome = { ok: "", fail: ", failed", info: ", indeterminate" }[transaction.type];
  return `${mops.join(", ")} (${formatCallTimes(transaction)}${outcome})`;
}

export function formatKey(key: Edn): string {
  return `key ${formatValue(key)}`;
}

/**
 * Builds an anomaly about a single read. The anomaly's description is "a transaction" followed by
 * `what`. An example of `what` is "read 3 in key 2, which was never written".
 */
export function readAnomaly(
  type: string,
  { transaction: reader, index }: Pick<Access, "transaction" | "index">,
  what: string,
  extraFields: Readonly<Record<string, Edn | undefined>>,
  writer?: Transaction,
): Anomaly {
  return {
    type,
    calls: writer === undefined ? [reader] : [writer, reader],
    atFault: [reader],
    toEdn: () => {
      const op = completionToEdn(reader);
      const mop = reader.mops[index] ?? null;
      return ednMap({ op, mop, writer: writer && completionToEdn(writer), ...extraFields });
    },
    describe: () =>
      formatExplanation(
        `a transaction ${what}`,
        writer === undefined
          ? [formatTransaction(reader)]
          : [`reader: ${formatTransaction(reader)}`, `writer: ${formatTransaction(writer)}`],
      ),
  };
}

/** Finds the data dependency behind an edge. Throws if there is none. */
export type Explain = (edgeType: EdgeType, source: Transaction, target: Transaction) => Dependency;

interface ExplainedStep {
  readonly edgeType: EdgeType;
  readonly source: Transaction;
  readonly target: Transaction;
  /** Undefined for a process or real-time edge. */
  readonly dependency: Dependency | undefined;
}

export interface CycleAnomaly extends Anomaly {
  /** Lays out the cycle for the report. Absent if the anomaly has no cycle to show. */
  readonly layout?: () => Cycle;
}

/**
 * Converts a cycle to an anomaly. The cycle's edges are explained only on demand, because a badly
 * broken run has many cycles, most of which are never displayed.
 */
export function cycleToAnomaly(
  { type, steps, componentSize }: Witness,
  transactions: readonly Transaction[],
  explain: Explain,
): CycleAnomaly {
  if (type === "cycle-search-timeout") {
    return {
      type,
      calls: [],
      toEdn: () =>
        ednMap({
          type: Keyword.of(type),
          "anomaly-spec-type": Keyword.of("G-single-item"),
          "does-not-contain": new EdnList([]),
          "scc-size": componentSize,
        }),
      describe: () => `gave up searching ${componentSize} transactions for a G-single-item cycle`,
    };
  }
  const explainSteps = (): ExplainedStep[] =>
    steps.map(({ edgeType, ...step }) => {
      const source = transactions[step.source];
      const target = transactions[step.target];
      if (!source || !target) throw new Error("The cycle refers to an unknown transaction");
      const dependency = isOrderEdge(edgeType) ? undefined : explain(edgeType, source, target);
      return { edgeType, source, target, dependency };
    });
  const cycle = steps.flatMap(({ source }) => transactions[source] ?? []);
  return {
    type,
    get calls() {
      return [...cycle, ...findOrderWitnesses(explainSteps())];
    },
    // Only a read can show that two appends are in the wrong order.
    get atFault() {
      const writes = explainSteps().filter(({ edgeType }) => edgeType === "ww");
      return [...new Set([...cycle, ...findOrderWitnesses(writes)])];
    },
    layout: () => layOutCycle(explainSteps()),
    toEdn: () => {
      const all = explainSteps();
      const operations = all.map(({ source }) => completionToEdn(source));
      return ednMap({
        cycle: [...operations, ...operations.slice(0, 1)],
        steps: new EdnList(all.map(stepToEdn)),
        type: Keyword.of(type),
      });
    },
    describe: () => describeCycle(explainSteps()),
  };
}

/** The other transactions, whose reads revealed the version orders that these steps rest on. */
function findOrderWitnesses(steps: readonly ExplainedStep[]): readonly Transaction[] {
  const witnesses = new Set(steps.flatMap(({ dependency }) => dependency?.orderedBy ?? []));
  return [...witnesses.difference(new Set(steps.map(({ source }) => source)))];
}

function stepToEdn({ edgeType, source, target, dependency }: ExplainedStep): EdnMap {
  const type = Keyword.of(edgeType);
  if (dependency !== undefined) {
    const { key, from, to } = dependency;
    return ednMap({
      type,
      key,
      value: from.value,
      "value'": from === to ? undefined : to.value,
      "a-mop-index": dependency.source.index,
      "b-mop-index": dependency.target.index,
    });
  }
  if (edgeType === "process") return ednMap({ type, process: source.process });
  return ednMap({ type, "a'": completionToEdn(source), b: toTaggedOperation(target.invocation) });
}

function layOutCycle(steps: readonly ExplainedStep[]): Cycle {
  const spans = steps.map(({ source: { invocation, completion, type } }) => {
    return { from: invocation.index, to: type === "info" ? Infinity : completion.index };
  });
  const indexes = spans.flatMap(({ from, to }) => [from, to]).toSorted((a, b) => a - b);
  return steps.map(({ edgeType, source, dependency }, index) => {
    const { from = 0, to = 0 } = spans[index] ?? {};
    const suffix = dependency && `: ${formatValue(dependency.to.value)}`;
    return {
      process: source.process,
      from: indexes.indexOf(from),
      to: indexes.indexOf(to),
      reason: dependency ? `${edgeType} ${formatKey(dependency.key)}${suffix}` : edgeType,
    };
  });
}

function describeCycle(steps: readonly ExplainedStep[]): string {
  const [first] = steps;
  if (first?.dependency !== undefined && steps.length === 1) {
    const { key, from } = first.dependency;
    const what = `read ${formatValue(from.value)} in ${formatKey(key)} before its own write of that value`;
    return formatExplanation(`a transaction ${what}`, [formatTransaction(first.source)]);
  }
  const definitions = steps.map(
    ({ source }, index) => `T${index + 1} = ${formatTransaction(source)}`,
  );
  const edges = steps.map((step, index) => {
    const source = `T${index + 1}`;
    const target = `T${((index + 1) % steps.length) + 1}`;
    const prefix = index === steps.length - 1 ? "But " : "";
    return `${prefix}${source} precedes ${target}, because ${describeEdge(step, source, target)}.`;
  });
  return formatExplanation(`dependency cycle between ${steps.length} transactions`, [
    ...definitions,
    ...edges,
    ...findOrderWitnesses(steps).map(
      (one) => `The order of the appends is inferred from: ${formatTransaction(one)}`,
    ),
  ]);
}

function describeEdge(
  { edgeType, source, target, dependency }: ExplainedStep,
  first: string,
  second: string,
): string {
  if (dependency !== undefined) return describeDependency(dependency, first, second);
  if (edgeType === "process") return `process ${source.process} executed ${first} first`;
  const ns = target.invocation.timeNs - source.completion.timeNs;
  const gap = ns > 0 ? `${(ns / 1e6).toFixed(1)} ms ` : "";
  return `${first} completed ${gap}before ${second} was invoked`;
}

function describeDependency(dependency: Dependency, first: string, second: string): string {
  const { from, to, source, target } = dependency;
  const isList = [source, target].some(({ transaction: { mops }, index }) => {
    return mops[index]?.[0].name === "append";
  });
  const key = formatKey(dependency.key);
  const value = formatValue(source.value);
  const wrote = isList ? `appended ${value} to ${key}` : `wrote ${key} = ${value}`;
  const action = `${first} ${source.isRead ? `read ${key} = ${value}` : wrote}`;
  if (target.isRead) return `${action}, and ${second} read it`;
  // "Later" and "after" refer to the key's version order, not to real time.
  const later = formatValue(target.value);
  if (!isList) return `${action}, and ${second} wrote the later version ${later}`;
  const lacks = `lacks ${second}'s append of ${later}`;
  const isSeen = isVector(source.value) && source.value.some((item) => isEqual(item, to.value));
  if (source.isRead && !isSeen) return `${action}, which ${lacks}`;
  return to.isUnread
    ? `${action}, and a read that has ${formatValue(from.value)} ${lacks}, so that append was lost or ordered later`
    : `${action}, and ${second} appended ${later} after that`;
}
