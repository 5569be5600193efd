/** Renders transaction anomalies as Elle-compatible EDN and as human-readable explanations. */

import { EdnList, Keyword, ednMap, type Edn, type EdnMap } from "../../history/edn.ts";
import { valueText } from "../../history/text.ts";
import { type Anomaly, type Cycle } from "../checker.ts";
import { operationOf, toTaggedOperation, timesOf } from "../../history/calls.ts";
import { isOrder, type Witness } from "./cycles.ts";
import { type Reason } from "./graph.ts";
import { type Access, type Dependency, type Transaction } from "./transactions.ts";

/** Formats a one-line summary followed by indented details. */
export function story(sentence: string, lines: readonly string[]): string {
  return [sentence, ...lines.map((line) => `  ${line}`)].join("\n");
}

/** `append 5 to key 3, read key 8 = [1 2] (process 0, 1.204 to 1.310 s)` */
export function describe(transaction: Transaction): string {
  const done = transaction.steps.map(([{ name }, key, value]) => {
    if (name === "append") return `append ${valueText(value)} to ${keyText(key)}`;
    return `${name === "r" ? "read" : "write"} ${keyText(key)} = ${valueText(value)}`;
  });
  const fate = { ok: "", fail: ", failed", info: ", indeterminate" }[transaction.type];
  return `${done.join(", ")} (${timesOf(transaction)}${fate})`;
}

export function keyText(key: Edn): string {
  return `key ${valueText(key)}`;
}

/** `what` completes "a transaction …", for example "read 3 in key 2, which was never written". */
export function wrongRead(
  type: string,
  { transaction: reader, index }: Pick<Access, "transaction" | "index">,
  what: string,
  others: Readonly<Record<string, Edn | undefined>>,
  writer?: Transaction,
): Anomaly {
  return {
    type,
    calls: writer === undefined ? [reader] : [writer, reader],
    toEdn: () => {
      const op = operationOf(reader);
      const mop = reader.steps[index] ?? null;
      return ednMap({ op, mop, writer: writer && operationOf(writer), ...others });
    },
    tell: () =>
      story(
        `a transaction ${what}`,
        writer === undefined
          ? [describe(reader)]
          : [`reader: ${describe(reader)}`, `writer: ${describe(writer)}`],
      ),
  };
}

/** Finds the data dependency behind an edge. Throws if there is none. */
export type Explain = (reason: Reason, source: Transaction, target: Transaction) => Dependency;

interface ExplainedStep {
  readonly reason: Reason;
  readonly source: Transaction;
  readonly target: Transaction;
  /** Undefined for a process or real-time edge. */
  readonly dependency: Dependency | undefined;
}

export interface CycleAnomaly extends Anomaly {
  /** Lays out the cycle for the report. Absent if the anomaly has no cycle to show. */
  readonly draw?: () => Cycle;
}

/** Edges are explained lazily, because most cycles of a badly broken run are never displayed. */
export function cycleToAnomaly(
  { type, steps, searchedCount }: Witness,
  transactions: readonly Transaction[],
  explain: Explain,
): CycleAnomaly {
  if (type === "cycle-search-timeout") {
    return {
      type,
      toEdn: () =>
        ednMap({
          type: Keyword.of(type),
          "anomaly-spec-type": Keyword.of("G-single-item"),
          "does-not-contain": new EdnList([]),
          "scc-size": searchedCount,
        }),
      tell: () => `gave up searching ${searchedCount} transactions for a G-single-item cycle`,
    };
  }
  const explained = (): ExplainedStep[] =>
    steps.map(({ reason, ...step }) => {
      const source = transactions[step.source];
      const target = transactions[step.target];
      if (!source || !target) throw new Error("The cycle refers to an unknown transaction");
      const dependency = isOrder(reason) ? undefined : explain(reason, source, target);
      return { reason, source, target, dependency };
    });
  return {
    type,
    calls: steps.flatMap(({ source }) => transactions[source] ?? []),
    draw: () => drawn(explained()),
    toEdn: () => {
      const all = explained();
      const operations = all.map(({ source }) => operationOf(source));
      return ednMap({
        cycle: [...operations, ...operations.slice(0, 1)],
        steps: new EdnList(all.map(stepToEdn)),
        type: Keyword.of(type),
      });
    },
    tell: () => tellCycle(explained()),
  };
}

function stepToEdn({ reason, source, target, dependency }: ExplainedStep): EdnMap {
  const type = Keyword.of(reason);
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
  if (reason === "process") return ednMap({ type, process: source.process });
  return ednMap({ type, "a'": operationOf(source), b: toTaggedOperation(target.invocation) });
}

function drawn(steps: readonly ExplainedStep[]): Cycle {
  const spans = steps.map(({ source: { invocation, completion, type } }) => {
    return { from: invocation.index, to: type === "info" ? Infinity : completion.index };
  });
  const moments = spans.flatMap(({ from, to }) => [from, to]).toSorted((one, other) => one - other);
  return steps.map(({ reason, source, dependency }, index) => {
    const { from = 0, to = 0 } = spans[index] ?? {};
    const what = dependency && `: ${valueText(dependency.to.value)}`;
    return {
      process: source.process,
      from: moments.indexOf(from),
      to: moments.indexOf(to),
      reason: dependency ? `${reason} ${keyText(dependency.key)}${what}` : reason,
    };
  });
}

function tellCycle(steps: readonly ExplainedStep[]): string {
  const [first] = steps;
  if (first?.dependency !== undefined && steps.length === 1) {
    const { key, from } = first.dependency;
    const what = `read ${valueText(from.value)} in ${keyText(key)} before its own write of that value`;
    return story(`a transaction ${what}`, [describe(first.source)]);
  }
  const who = steps.map(({ source }, index) => `T${index + 1} = ${describe(source)}`);
  const why = steps.map((step, index) => {
    const source = `T${index + 1}`;
    const target = `T${((index + 1) % steps.length) + 1}`;
    const begin = index === steps.length - 1 ? "But " : "";
    return `${begin}${source} precedes ${target}, because ${reasonText(step, source, target)}.`;
  });
  return story(`dependency cycle between ${steps.length} transactions`, [...who, ...why]);
}

function reasonText(
  { reason, source, target, dependency }: ExplainedStep,
  first: string,
  second: string,
): string {
  if (dependency !== undefined) {
    const { source: before, target: after } = dependency;
    const isList = [before, after].some(({ transaction: { steps }, index }) => {
      return steps[index]?.[0].name === "append";
    });
    const key = keyText(dependency.key);
    const value = valueText(before.value);
    const wrote = isList ? `appended ${value} to ${key}` : `wrote ${key} = ${value}`;
    const did = before.isRead ? `read ${key} = ${value}` : wrote;
    const later = valueText(after.value);
    // "Later" refers to the version order, not to real time.
    const wroteLater = isList ? `appended ${later} after that` : `wrote the later version ${later}`;
    return `${first} ${did}, and ${second} ${after.isRead ? "read it" : wroteLater}`;
  }
  if (reason === "process") return `process ${source.process} executed ${first} first`;
  const ns = target.invocation.timeNs - source.completion.timeNs;
  const ago = ns > 0 ? `${(ns / 1e6).toFixed(1)} ms ` : "";
  return `${first} completed ${ago}before ${second} was invoked`;
}
