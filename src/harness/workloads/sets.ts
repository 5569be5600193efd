/**
 * The grow-only set workloads (Maelstrom's workload/broadcast.clj and g_set.clj). Clients add the
 * next integer or read the whole set, with equal probability. Each client performs one final read.
 *
 * A g-set history differs from Maelstrom's in two details: errors are named as in the other
 * workloads (Maelstrom records the exception text), and final reads are marked with `:final? true`.
 */

import { formatNode, type Call } from "../history/calls.ts";
import { fromJson, isIntegerArray, getItems, toJson, toMapKey, type Edn } from "../history/edn.ts";
import { type Operation } from "../history/history.ts";
import { formatList, formatTimes, formatValue } from "../history/text.ts";
import { type WorkloadVerdict } from "../checkers/checker.ts";
import { LIST } from "../run/clients.ts";
import { checkSet, describeVanished } from "../checkers/sets/set-checker.ts";
import { type Invocation } from "../run/runnable-workload.ts";
import { cite, type Failure, type FailureContext } from "./failure.ts";
import { describeReadOrUpdate } from "./requests.ts";
import { oncePerWorker, request, type Workload } from "./workload.ts";

export const BROADCAST: Workload = {
  ...setWorkload({ adds: "broadcast", key: "message", readKey: "messages", handlesErrors: true }),
  hasTopology: true,
};

export const G_SET: Workload = setWorkload({
  adds: "add",
  key: "element",
  readKey: "value",
  handlesErrors: false,
});

/** The protocol differences between broadcast and g-set. */
interface SetProtocol {
  /** The name of the operation that adds a value. */
  readonly adds: string;
  /** The request field that holds the value to add. */
  readonly key: string;
  /** The field of a read reply that holds the values. */
  readonly readKey: string;
  /**
   * Whether an error can mark an operation as failed. If false, every operation without a
   * successful reply is indeterminate.
   */
  readonly handlesErrors: boolean;
}

function setWorkload({ adds, key, readKey, handlesErrors }: SetProtocol): Workload {
  const read = request({
    f: "read",
    value: null,
    expects: { payload: readKey, kind: LIST },
    failsOn: handlesErrors ? "errors and timeouts" : "nothing",
    // Reads are large and frequent, so converting them to EDN is costly. A list of integers needs
    // no conversion, because it is already valid EDN.
    toValue: ({ [readKey]: list }) => (isIntegerArray(list) ? list : fromJson(list)),
  });
  const add = (value: number | string): Invocation => {
    const failsOn = handlesErrors ? "definite errors" : "nothing";
    return request({ f: adds, value, fields: { [key]: value }, failsOn });
  };
  return {
    initialScenario: "100ms broadcast 7 at n0",
    operations: [adds, "read"],
    // A read is invoked with nil and returns a list. Maelstrom also accepts nil as the result.
    accepts: ({ f, type, value }) =>
      f !== "read" || value === null || (type === "ok" && getItems(value) !== undefined),
    adds: { f: adds, key },
    invocationFor: ({ type, [key]: value }) => {
      if (type === adds && (typeof value === "string" || Number.isSafeInteger(value))) {
        return add(typeof value === "string" ? value : Number(value));
      }
      return type === "read" ? read : undefined;
    },
    readKey,
    accumulates: true,
    requests: {
      toBody: (type, value) => (type === "read" ? { type } : { type, [key]: value }),
      roles: { read: "read" },
      samples: { write: (index) => ({ type: adds, [key]: index }) },
      describe: describeReadOrUpdate,
    },
    check: checkSet,
    failures: setFailures,
    makeGenerator(random) {
      let next = 0;
      return { next: () => (random.chance(0.5) ? read : add(next++)), final: oncePerWorker(read) };
    },
  };
}

type Read = Pick<Call, "node" | "invocation">;

const LOST = { kind: "missing", type: "value", title: "lost value" } as const;
const VANISHED = { ...LOST, title: "vanished value" } as const;
const PHANTOM = { kind: "safety", type: "phantom", title: "phantom value" } as const;
const REPEATED = { kind: "safety", type: "repeated", title: "duplicated value" } as const;

function setFailures({ values }: WorkloadVerdict, { calls, isDurable }: FailureContext): Failure[] {
  if (values === undefined) return [];
  const byEntry = new Map(
    calls.flatMap((call) =>
      [call.invocation, call.completion].map((entry) => [entry, call] as const),
    ),
  );
  const outcomes = new Map(values.outcomes.map((outcome) => [toMapKey(outcome.element), outcome]));
  const find = (entry: Operation | undefined): Call[] =>
    [(entry && byEntry.get(entry)) ?? []].flat();
  /** Cites the value's add too and, if that was not acknowledged, the read that first returned it. */
  const about = (value: Edn, reads: readonly Read[], ...others: readonly Read[]) => {
    const { lastAttempt, known } = outcomes.get(toMapKey(value)) ?? {};
    const [add] = find(lastAttempt);
    const proof = [...find(lastAttempt), ...(add?.type === "ok" ? [] : find(known)), ...others];
    const node = reads[0] && formatNode(reads[0].node);
    return { value: toJson(value), node, ...cite(reads, proof) };
  };
  const lost = new Set(values.lost.map(({ element }) => toMapKey(element)));
  const absences = values.missing.flatMap(({ read, values }) =>
    values.map((value) => ({ read, value })),
  );
  return [
    ...values.phantoms.map(({ element, read }): Failure => {
      const text = `A read returned value ${formatValue(element)}, which no client had added`;
      return { ...PHANTOM, text, ...about(element, [read]) };
    }),
    ...values.duplicates.map(({ element, read, count }): Failure => {
      const text = `A read returned value ${formatValue(element)} ${formatTimes(count)}`;
      return { ...REPEATED, text, ...about(element, [read]) };
    }),
    ...Map.groupBy(absences, ({ value }) => toMapKey(value))
      .values()
      .map((group): Failure => {
        const value = group[0]?.value ?? null;
        const reads = group.map(({ read }) => read);
        const nodes = formatList(
          reads.map(({ node }) => formatNode(node)),
          "and",
          Infinity,
        );
        const text = `${nodes} ${reads.length === 1 ? "is" : "are"} missing value ${formatValue(value)}`;
        return { ...LOST, text, ...about(value, reads), isOverlooked: !lost.has(toMapKey(value)) };
      }),
    ...(isDurable ? values.lostWithNode : []).map((value): Failure => {
      const text = `Value ${formatValue(value)} was lost, and every node that had acknowledged or returned it was killed`;
      const reads = find(outcomes.get(toMapKey(value))?.lastAbsent);
      return { ...LOST, text, ...about(value, reads), node: undefined };
    }),
    // A value has vanished if a node returned it and a later read of that node lacks it. Shrinking
    // may leave only the final reads, and the same bug then shows up as a missing value. The two
    // failures must match, so a vanished value also has the kind "missing".
    ...values.vanished.map((vanished): Failure => {
      const { element, presentIn, missingFrom } = vanished;
      const text = describeVanished(vanished);
      return { ...VANISHED, text, ...about(element, [missingFrom], presentIn) };
    }),
  ];
}
