/**
 * The counter workloads (Maelstrom's workload/pn_counter.clj and g_counter.clj). Each operation is
 * either a read or an add of a small delta. Reads and adds are equally likely, except that
 * g-counter discards adds with a negative delta. Each worker's final read must equal the sum of all
 * acknowledged adds plus any subset of the indeterminate ones. Maelstrom's counter client never
 * treats an error as a definite failure, so every operation without a successful reply is
 * indeterminate.
 */

import { INTEGER } from "../run/clients.ts";
import { EdnList, ednMap, fromJson, toMapKey, type Edn } from "../history/edn.ts";
import { HistoryError, toEdnLine, type Operation } from "../history/history.ts";
import { type StaleRead } from "../run/services.ts";
import { describeRest, formatList, formatValue, pluralize } from "../history/text.ts";
import {
  compareNodes,
  isCompleted,
  completionToEdn,
  type Call,
  formatCallTimes,
  formatNode,
} from "../history/calls.ts";
import {
  GARBAGE_READ,
  type AnomalyExample,
  type Reason,
  type WorkloadInput,
  type WorkloadVerdict,
} from "../checkers/checker.ts";
import { type Invocation } from "../run/runnable-workload.ts";
import { cite, type Failure, type FailureContext } from "./failure.ts";
import { describeReadOrUpdate } from "./requests.ts";
import { oncePerWorker, request, type Workload } from "./workload.ts";

/** Deltas range from −5 to 4. */
const MIN_DELTA = -5;
const DELTA_COUNT = 10;

const READ: Invocation = request({
  f: "read",
  value: null,
  expects: { payload: "value", kind: INTEGER },
  failsOn: "nothing",
});

/** A pn-counter without negative deltas. */
export const G_COUNTER: Workload = {
  ...counter(0),
  accepts: (operation) => isCounterOperation(operation) && !(Number(operation.value) < 0),
};

export const PN_COUNTER: Workload = counter(MIN_DELTA);

function counter(minDelta: number): Workload {
  return {
    example: "counter-gossip.ts",
    initialScenario: '100ms ask n0 {"type":"add","delta":7}; 600ms ask LAST {"type":"read"}',
    operations: ["add", "read"],
    accepts: isCounterOperation,
    makeGenerator: (random) => ({
      next() {
        for (;;) {
          if (random.chance(0.5)) return READ;
          const delta = MIN_DELTA + random.below(DELTA_COUNT);
          if (delta >= minDelta) return add(delta);
        }
      },
      final: oncePerWorker(READ),
    }),
    invocationFor: ({ type, delta }) => {
      if (type === "add" && Number.isSafeInteger(delta)) return add(Number(delta));
      return type === READ.f ? READ : undefined;
    },
    accumulates: true,
    counts: { f: "add", key: "delta", readKey: "value" },
    requests: {
      toBody: (type, delta) => (type === "read" ? { type } : { type, delta }),
      roles: { read: "read" },
      samples: { write: (index) => ({ type: "add", delta: index + 1 }) },
      describe: describeReadOrUpdate,
    },
    check: checkCounter,
    failures: counterFailures,
  };
}

function add(delta: number): Invocation {
  return request({ f: "add", value: delta, fields: { delta }, failsOn: "nothing" });
}

/**
 * Returns false only for a successful read that did not return a number. Such a read shows that the
 * history belongs to the g-set workload, which uses the same operation names as the counters.
 */
function isCounterOperation({ f, type, value }: Operation): boolean {
  return f !== "read" || type !== "ok" || typeof value === "number" || typeof value === "bigint";
}

/** An inclusive range of totals. */
type Range = readonly [low: bigint, high: bigint];

/** Checks the final reads. Throws a HistoryError if the value of an add is not an integer. */
function checkCounter({ calls, staleReads = [] }: WorkloadInput): WorkloadVerdict {
  const adds = countedAdds(calls);
  const acceptable = acceptableTotals(adds);
  const finalReads = calls.filter(({ type, completion }) => type === "ok" && completion.isFinal);
  const wrong = finalReads.filter(({ completion: { value } }) => {
    const sum = toInteger(value);
    return sum === undefined || !contains(acceptable, sum);
  });
  const validity = wrong.length === 0;
  return {
    validity,
    validText:
      finalReads.length === 0
        ? "no final read succeeded, so there was nothing to check"
        : `${pluralize(finalReads.length, "final read")} returned the expected total`,
    reasons: validity ? [] : explainWrongReads(wrong, adds, acceptable, staleReads),
    overlooked: findUnwrittenRead(calls),
    toEdn: () =>
      ednMap({
        "valid?": validity,
        errors: validity ? null : new EdnList(wrong.map(completionToEdn)),
        "final-reads": new EdnList(finalReads.map(({ completion }) => completion.value)),
        acceptable: new EdnList(acceptable.map((range) => range.map(fromJson))),
      }),
  };
}

/**
 * Describes the first read before the final ones that is beyond the reach of the adds invoked by the
 * time of its reply. Such a read may lag behind by any number of adds, so only the bounds are checked.
 */
function findUnwrittenRead(calls: readonly Call[]): AnomalyExample[] {
  const events = calls.flatMap((call) => {
    const { type, invocation, completion } = call;
    if (invocation.f === "add") return [{ call, operation: invocation }];
    return type === "ok" && !completion.isFinal ? [{ call, operation: completion }] : [];
  });
  let lowest = 0n;
  let highest = 0n;
  const wrong: { readonly call: Call; readonly bound: string }[] = [];
  for (const { call, operation } of events.toSorted(
    (a, b) => a.operation.index - b.operation.index,
  )) {
    const value = toInteger(operation.value) ?? 0n;
    if (operation.f === "add") {
      if (value < 0n) lowest += value;
      else highest += value;
    } else if (value > highest) wrong.push({ call, bound: `at most ${highest}` });
    else if (value < lowest) wrong.push({ call, bound: `at least ${lowest}` });
  }
  const [first] = wrong;
  if (first === undefined) return [];
  const { call, bound } = first;
  const text =
    `${formatNode(call.node)} read ${formatValue(call.completion.value)} (${formatCallTimes(call)}), ` +
    `although the adds sent by then could total ${bound}${describeRest(wrong, "reads")}`;
  const adds = calls.filter(
    ({ invocation }) => invocation.f === "add" && invocation.index < call.completion.index,
  );
  return [{ text, anomalyType: GARBAGE_READ, calls: [...adds, call], atFault: [call] }];
}

/** The adds that may have taken effect. Like Maelstrom, this ignores adds that never completed. */
function countedAdds(calls: readonly Call[]): readonly Call[] {
  return calls.filter(
    (call) => call.completion.f === "add" && isCompleted(call) && call.type !== "fail",
  );
}

function parseDelta({ completion }: Call): bigint {
  const delta = toInteger(completion.value);
  if (delta !== undefined) return delta;
  throw new HistoryError(`The value of an add must be an integer: ${toEdnLine(completion)}`);
}

function toInteger(value: Edn): bigint | undefined {
  return typeof value === "number" || typeof value === "bigint" ? BigInt(value) : undefined;
}

/** Sums the acknowledged adds. */
function acknowledgedSum(adds: readonly Call[]): bigint {
  return adds.reduce((sum, add) => (add.type === "ok" ? sum + parseDelta(add) : sum), 0n);
}

/**
 * Returns every total that a final read can correctly return, given that each indeterminate add may
 * or may not have taken effect. The totals are kept as ranges, which soon merge into one because
 * the deltas are small. Keeping a set of individual totals would take quadratic time.
 */
function acceptableTotals(adds: readonly Call[]): readonly Range[] {
  const sum = acknowledgedSum(adds);
  let ranges: readonly Range[] = [[sum, sum]];
  for (const add of adds.filter(({ type }) => type === "info")) {
    const delta = parseDelta(add);
    const shifted = ranges.map(([low, high]): Range => [low + delta, high + delta]);
    ranges = mergeRanges([...ranges, ...shifted]);
  }
  return ranges;
}

/** Sorts ranges, and merges those that overlap or are adjacent. */
function mergeRanges(ranges: readonly Range[]): Range[] {
  const merged: [bigint, bigint][] = [];
  for (const [low, high] of ranges.toSorted(([a], [b]) => Number(a - b))) {
    const last = merged.at(-1);
    if (last === undefined || low > last[1] + 1n) merged.push([low, high]);
    else if (high > last[1]) last[1] = high;
  }
  return merged;
}

function contains(ranges: readonly Range[], total: bigint): boolean {
  return ranges.some(([low, high]) => low <= total && total <= high);
}

/** For example, "3", "0 or 1" or "0 to 4 or 9". */
function formatTotals(ranges: readonly Range[]): string {
  const totals = ranges.flatMap(([low, high]) => {
    if (low === high) return `${low}`;
    return high === low + 1n ? [`${low}`, `${high}`] : `${low} to ${high}`;
  });
  return formatList(totals, "or");
}

/** Explains the incorrect final reads, grouped by the value they returned. */
function explainWrongReads(
  wrong: readonly Call[],
  adds: readonly Call[],
  acceptable: readonly Range[],
  staleReads: readonly StaleRead[],
): Reason[] {
  const addsByNode = Map.groupBy(adds, ({ node }) => formatNode(node));
  const byValue = Map.groupBy(wrong, ({ completion }) => toMapKey(completion.value));
  const details = [...byValue.values()].flatMap((reads): Reason[] => {
    const nodes = listNodes(reads);
    const stale = staleReads.filter(({ node }) => nodes.includes(node));
    return [
      {
        text: describeWrongRead(reads[0]?.completion.value ?? null, nodes, acceptable, addsByNode),
        calls: reads,
      },
      ...stale.map(({ service, node, key, writesBehind }) => {
        const lag = pluralize(writesBehind, "write");
        const text = `${node}'s last read of key ${key} was stale by ${lag}, which ${service} allows`;
        return { text };
      }),
    ];
  });
  return [{ text: `expected a final value of ${formatTotals(acceptable)}` }, ...details];
}

function listNodes(calls: readonly Call[]): string[] {
  return [...new Set(calls.map(({ node }) => node))].toSorted(compareNodes).map(formatNode);
}

/**
 * Describes how far a read is from the nearest acceptable total. If the difference would be
 * explained by some nodes' adds being missing, the description says so.
 */
function describeWrongRead(
  value: Edn,
  nodes: readonly string[],
  acceptable: readonly Range[],
  addsByNode: ReadonlyMap<string, readonly Call[]>,
): string {
  const observed = `${nodes.join(", ")} read ${formatValue(value)}`;
  const read = toInteger(value);
  if (read === undefined) return `${observed}, which is not an integer`;
  const distances = acceptable.flat().map((bound) => Number(bound - read));
  const [nearest = 0] = distances.toSorted((a, b) => Math.abs(a) - Math.abs(b));
  const distance = nearest > 0 ? `${nearest} too low` : `${-nearest} too high`;
  const missingFrom = nodes.every((node) => read === acknowledgedSum(addsByNode.get(node) ?? []))
    ? "other nodes"
    : [...addsByNode].find(([, adds]) => contains(acceptable, read + acknowledgedSum(adds)))?.[0];
  const hint = missingFrom === undefined ? "" : `, as if the adds at ${missingFrom} were missing`;
  return `${observed} (${distance})${hint}`;
}

/**
 * Returns one failure for each wrong total in the final reads. A total above the sum of all positive
 * deltas is a safety violation. Any other wrong total counts as "missing", because the counter
 * might still converge.
 */
function counterFailures({ reasons }: WorkloadVerdict, { calls }: FailureContext): Failure[] {
  const adds = calls.filter(({ type, invocation }) => invocation.f === "add" && type !== "fail");
  const expected = sumDeltas(adds.filter(({ type }) => type === "ok"));
  const highest = sumDeltas(adds.filter((add) => Number(add.invocation.value) > 0));
  const totals = formatTotals(acceptableTotals(countedAdds(calls)));
  return reasons.flatMap(({ calls: reads = [] }): Failure[] => {
    const [first] = reads;
    if (first === undefined) return [];
    const { value } = first.completion;
    const nodes = formatList(listNodes(reads), "and", Infinity);
    const text = `${nodes} read ${formatValue(value)}, expected ${totals}`;
    const details = { text, node: formatNode(first.node), value: expected, ...cite(reads, adds) };
    return Number(value) > highest
      ? [{ kind: "safety", type: "overcount", title: "counter too high", ...details }]
      : [{ kind: "missing", type: "wrong-total", title: "wrong total", ...details }];
  });
}

function sumDeltas(adds: readonly Call[]): number {
  return adds.reduce((sum, { invocation }) => sum + Number(invocation.value), 0);
}
