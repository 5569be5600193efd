/**
 * The grow-only set workloads (Maelstrom's workload/broadcast.clj and g_set.clj). Clients add the
 * next integer or read the whole set, with equal probability. Each client performs one final read.
 *
 * A g-set history differs from Maelstrom's in two details: errors are named as in the other
 * workloads (Maelstrom records the exception text), and final reads are marked with `:final? true`.
 */

import { formatNode, type NodeName } from "../history/calls.ts";
import { fromJson, isIntegerArray, getItems, toJson, type Edn } from "../history/edn.ts";
import { formatTimes, formatValue } from "../history/text.ts";
import { type WorkloadVerdict } from "../checkers/checker.ts";
import { LIST } from "../run/clients.ts";
import { checkSet } from "../checkers/sets/set-checker.ts";
import { type Invocation } from "../run/runnable-workload.ts";
import { invocationTimes, type Failure, type FailureContext } from "./failure.ts";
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

function setFailures({ values }: WorkloadVerdict, { calls, isDurable }: FailureContext): Failure[] {
  if (values === undefined) return [];
  const adds = new Map(calls.map((call) => [call.invocation.value, call]));
  const about = (value: Edn): Pick<Failure, "value" | "invokedMs"> => {
    const add = adds.get(value);
    return { value: toJson(value), invokedMs: invocationTimes(add === undefined ? [] : [add]) };
  };
  const missing = (value: Edn, text: string, node?: NodeName): Failure => {
    const name = node === undefined ? undefined : formatNode(node);
    return {
      kind: "missing",
      type: "value",
      title: "lost value",
      text,
      node: name,
      ...about(value),
    };
  };
  return [
    ...values.phantoms.map((value): Failure => {
      const text = `A read returned value ${formatValue(value)}, which no client had added`;
      return { kind: "safety", type: "phantom", title: "phantom value", text, ...about(value) };
    }),
    ...values.duplicates.map(([value, count]): Failure => {
      const text = `A read returned value ${formatValue(value)} ${formatTimes(count)}`;
      return { kind: "safety", type: "repeated", title: "duplicated value", text, ...about(value) };
    }),
    ...values.missing.flatMap(({ node, values: absent }) =>
      absent.map((value) =>
        missing(value, `${formatNode(node)} is missing value ${formatValue(value)}`, node),
      ),
    ),
    ...(isDurable ? values.lostWithNode : []).map((value) =>
      missing(value, `Value ${formatValue(value)} was lost when every node that had it was killed`),
    ),
    // A value has vanished if a node returned it and a later read of that node lacks it. Shrinking
    // may leave only the final reads, and the same bug then shows up as a missing value. The two
    // failures must match, so a vanished value also has the kind "missing".
    ...values.vanished.map(({ node, element }) =>
      missing(element, `${formatNode(node)} lost value ${formatValue(element)}`, node),
    ),
  ];
}
