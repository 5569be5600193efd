import { expect, test } from "bun:test";
import { checkHistory } from "../../../../src/harness/verdict/verdict.ts";
import { type Operation } from "../../../../src/harness/history/history.ts";
import { resultField, readHistory } from "../../verdict/histories.ts";

import fc from "../../../support/properties.ts";

/**
 * A naive reference implementation of set-full, which rescans the whole history for each value.
 * Returns "never-read", or else "stable" or "lost" followed by the latency in milliseconds.
 */
function referenceOutcome(value: number, history: readonly Operation[]): string {
  const attempt = history.findLastIndex(
    ({ type, f, value: sent }) => type === "invoke" && f === "broadcast" && sent === value,
  );
  const reads = history.flatMap(({ process, type, f, value: values }, completion) => {
    if (f !== "read" || type !== "ok" || completion < attempt || !Array.isArray(values)) return [];
    const invocation = history.findLastIndex(
      (other, index) => index < completion && other.process === process,
    );
    return [{ completion, invocation, hasValue: values.includes(value) }];
  });
  const confirmations = [
    ...reads.filter(({ hasValue }) => hasValue).map(({ completion }) => completion),
    ...[...history.keys()].filter((index) => {
      const { type, f, value: sent } = history[index] ?? {};
      return index > attempt && type === "ok" && f === "broadcast" && sent === value;
    }),
  ];
  const known = Math.min(...confirmations);
  const present = Math.max(
    -1,
    ...reads.filter(({ hasValue }) => hasValue).map((read) => read.invocation),
  );
  const absent = Math.max(
    -1,
    ...reads.filter(({ hasValue }) => !hasValue).map((read) => read.invocation),
  );
  const timeAt = (index: number): number => (history[index]?.timeNs ?? -1) + 1;
  const latencyMs = (settled: number): number =>
    Math.trunc(Math.max(0, timeAt(settled) - (history[known]?.timeNs ?? 0)) / 1e6);
  if (present !== -1 && absent < present) return `stable ${latencyMs(absent)}`;
  if (known < Infinity && absent !== -1 && present < absent && known < absent) {
    return `lost ${latencyMs(present)}`;
  }
  return "never-read";
}

const VALUE_COUNT = 6;
const WORKER_COUNT = 4;

interface Step {
  readonly worker: number;
  readonly isRead: boolean;
  /** The value to broadcast, if this step invokes a broadcast. */
  readonly value: number;
  readonly completion: "ok" | "fail" | "info";
  /** The values that the read returns, if this step completes a read. */
  readonly values: readonly number[];
  /** The time since the previous step. */
  readonly afterNs: number;
}

const step: fc.Arbitrary<Step> = fc.record({
  worker: fc.nat(WORKER_COUNT - 1),
  isRead: fc.boolean(),
  value: fc.nat(VALUE_COUNT - 1),
  completion: fc.constantFrom("ok", "ok", "fail", "info"),
  values: fc.array(fc.nat(VALUE_COUNT), { maxLength: 9 }),
  afterNs: fc.oneof(fc.constantFrom(0, 999_999, 1_000_000), fc.nat(3_000_000)),
});

/**
 * Builds a history. If a step's worker has a pending operation, the step completes that operation.
 * Otherwise the step invokes a new one.
 */
function buildHistory(steps: readonly Step[]): readonly Operation[] {
  const processes = Array.from({ length: WORKER_COUNT }, (_, worker) => worker);
  const busy = new Map<number, { f: string; value: string }>();
  let timeNs = 0;
  const lines = steps.map(({ worker, isRead, value, completion, values, afterNs }, index) => {
    timeNs += afterNs;
    const pending = busy.get(worker);
    const process = processes[worker] ?? 0;
    const line = (type: string, f: string, text: string): string =>
      `{:index ${index} :time ${timeNs} :process ${process} :type :${type} :f :${f} :value ${text}}`;
    if (pending === undefined) {
      const operation = isRead
        ? { f: "read", value: "nil" }
        : { f: "broadcast", value: `${value}` };
      busy.set(worker, operation);
      return line("invoke", operation.f, operation.value);
    }
    busy.delete(worker);
    if (completion === "info") processes[worker] = process + WORKER_COUNT;
    const isOkRead = pending.f === "read" && completion === "ok";
    return line(completion, pending.f, isOkRead ? `[${values.join(" ")}]` : pending.value);
  });
  return readHistory(lines.join("\n"));
}

function attemptedValues(history: readonly Operation[]): number[] {
  const attempts = history.flatMap(({ type, f, value }) =>
    type === "invoke" && f === "broadcast" && typeof value === "number" ? [value] : [],
  );
  return [...new Set(attempts)].toSorted((left, right) => left - right);
}

function formatQuantiles(outcomes: readonly string[]): string {
  if (outcomes.length === 0) return "nil";
  const latencies = outcomes.map((outcome) => Number(outcome.split(" ")[1]));
  const sorted = latencies.toSorted((left, right) => left - right);
  const points = ["0", "0.5", "0.95", "0.99", "1"].map((point) => {
    const index = Math.min(sorted.length - 1, Math.floor(sorted.length * Number(point)));
    return `${point} ${sorted[index]}`;
  });
  return `{${points.join(", ")}}`;
}

/** Returns the expected entries of the `:workload` map in results.edn, as EDN text. */
function referenceWorkload(history: readonly Operation[]): Record<string, string> {
  const outcomes = new Map(
    attemptedValues(history).map((value) => [value, referenceOutcome(value, history)] as const),
  );
  const valuesMatching = (pattern: RegExp): number[] =>
    [...outcomes].flatMap(([value, outcome]) => (pattern.test(outcome) ? [value] : []));
  const formatLatencies = (kind: string): string =>
    formatQuantiles([...outcomes.values()].filter((outcome) => outcome.startsWith(kind)));
  const stable = valuesMatching(/^stable/u);
  const stale = valuesMatching(/^stable [1-9]/u);
  const lost = valuesMatching(/^lost/u);
  const neverRead = valuesMatching(/^never-read/u);
  return {
    "valid?": lost.length > 0 ? "false" : stable.length > 0 ? "true" : ":unknown",
    "attempt-count": `${outcomes.size}`,
    "stable-count": `${stable.length}`,
    "stale-count": `${stale.length}`,
    stale: `(${stale.join(" ")})`,
    "lost-count": `${lost.length}`,
    lost: `(${lost.join(" ")})`,
    "never-read-count": `${neverRead.length}`,
    "never-read": `(${neverRead.join(" ")})`,
    "stable-latencies": formatLatencies("stable"),
    "lost-latencies": formatLatencies("lost"),
  };
}

test("set-full agrees with a naive reference implementation", () => {
  const verdicts = new Set<string>();
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const history = buildHistory(steps);
      const verdict = checkHistory(history, { workload: "broadcast" });
      const expected = referenceWorkload(history);
      const actual = Object.keys(expected).map((key) => [
        key,
        resultField(verdict, "workload", key),
      ]);
      expect(Object.fromEntries(actual)).toEqual(expected);
      verdicts.add(expected["valid?"] ?? "");
    }),
    { numRuns: 500 },
  );
  expect([...verdicts].toSorted()).toEqual([":unknown", "false", "true"]);
});
