/**
 * The unique-ids workload (Maelstrom's workload/unique_ids.clj, jepsen.checker/unique-ids): every
 * request must receive a globally unique ID.
 */

import { EdnMap, areComparable, compare, ednMap, toMapKey, type Edn } from "../history/edn.ts";
import {
  formatList,
  formatValue,
  pluralize,
  describeFirstFew,
  formatTimes,
} from "../history/text.ts";
import { type Call, formatNode, formatCallTimes } from "../history/calls.ts";
import { type Reason, type WorkloadInput, type WorkloadVerdict } from "../checkers/checker.ts";
import { type Invocation } from "../run/runnable-workload.ts";
import { safetyFailure } from "./failure.ts";
import { request, type Workload } from "./workload.ts";

const GENERATE: Invocation = request({
  f: "generate",
  value: null,
  expects: { payload: "id" },
  failsOn: "definite errors",
});

export const UNIQUE_IDS: Workload = {
  example: "unique-ids.ts",
  initialScenario: '100ms ask n0 {"type":"generate"}; 600ms ask LAST {"type":"generate"}',
  operations: ["generate"],
  isLocal: true,
  reusesClients: true,
  makeGenerator: () => ({ next: () => GENERATE }),
  invocationFor: ({ type }) => (type === GENERATE.f ? GENERATE : undefined),
  accumulates: true,
  requests: { toBody: (type) => ({ type }), samples: { write: () => ({ type: "generate" }) } },
  check: checkUniqueIds,
  failures: (verdict) => [safetyFailure(verdict, "duplicate-id", "duplicate ID")],
};

/** An ID that was returned more than once. */
interface Duplicate {
  readonly id: Edn;
  /** The calls that received the ID, in completion order. */
  readonly calls: readonly Call[];
}

function checkUniqueIds({ calls }: WorkloadInput): WorkloadVerdict {
  const acknowledged = calls.filter(({ type }) => type === "ok");
  const duplicates = [
    ...Map.groupBy(acknowledged, ({ completion }) => toMapKey(completion.value)).values(),
  ]
    .filter(({ length }) => length > 1)
    .map((same): Duplicate => ({ id: same[0]?.completion.value ?? null, calls: same }));
  const ids = acknowledged.map(({ completion }) => completion.value).filter((id) => id !== null);
  const [first = null, ...others] = ids;
  let lowest = first;
  let highest = first;
  let maelstromCrash: string | undefined;
  for (const id of others) {
    maelstromCrash ??= describeMaelstromCrash(id, lowest) ?? describeMaelstromCrash(id, highest);
    if (compare(id, lowest) < 0) lowest = id;
    if (compare(id, highest) > 0) highest = id;
  }
  return {
    validity: duplicates.length === 0,
    validText: `no duplicates among ${pluralize(acknowledged.length, "ID")}`,
    reasons: describeDuplicates(duplicates),
    maelstromCrash,
    toEdn: () =>
      ednMap({
        "valid?": duplicates.length === 0,
        "attempted-count": calls.length,
        "acknowledged-count": acknowledged.length,
        "duplicated-count": duplicates.length,
        duplicated: duplicatesToEdn(duplicates),
        range: [lowest, highest],
      }),
  };
}

/** Jepsen lists at most this many duplicates. */
const MAX_LISTED_DUPLICATES = 48;

/**
 * Lists the most frequently duplicated IDs, sorted by ID. If two IDs are equally frequent and only
 * one fits in the list, the higher ID is kept, as in Jepsen.
 */
function duplicatesToEdn(duplicates: readonly Duplicate[]): EdnMap {
  const listed = duplicates
    .toSorted((a, b) => b.calls.length - a.calls.length || compare(b.id, a.id))
    .slice(0, MAX_LISTED_DUPLICATES)
    .toSorted((a, b) => compare(a.id, b.id));
  return new EdnMap(listed.map(({ id, calls }) => [id, calls.length]));
}

/**
 * The report links to at most this many calls for one duplicated ID. A limit is needed because each
 * link requires a search of the message journal, and a faulty node might return the same ID to
 * every request.
 */
const MAX_LINKED_CALLS = 8;

/** Describes the duplicates in order of first appearance, with the nodes that returned them. */
function describeDuplicates(duplicates: readonly Duplicate[]): readonly Reason[] {
  return describeFirstFew<Duplicate, Reason>(
    duplicates,
    ({ id, calls }) => {
      const sources = calls.map((call) => `by ${formatNode(call.node)} (${formatCallTimes(call)})`);
      const text = `ID ${formatValue(id)} was returned ${formatTimes(calls.length)}: ${formatList(sources)}`;
      return { text, calls: calls.slice(0, MAX_LINKED_CALLS) };
    },
    (others) => ({ text: `${pluralize(others.length, "more duplicated ID")}` }),
  );
}

/**
 * Maelstrom's checker crashes if it cannot compare two IDs. Returns a description of that crash, or
 * undefined if these two IDs are comparable.
 */
function describeMaelstromCrash(id: Edn, other: Edn): string | undefined {
  if (areComparable(other, id)) return undefined;
  return (
    `its checker crashes because it cannot compare IDs ${formatValue(other)} and ${formatValue(id)}. ` +
    "Use only numbers or only strings as IDs"
  );
}
