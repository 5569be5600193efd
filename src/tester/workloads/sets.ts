/**
 * The grow-only set workloads (Maelstrom's workload/broadcast.clj and g_set.clj). Clients add the
 * next integer or read the whole set, with equal probability. Each client performs one final read.
 *
 * A g-set history differs from Maelstrom's in two details: errors are named as in the other
 * workloads (Maelstrom records the exception text), and final reads are marked with `:final? true`.
 */

import { fromJson, isIntegerArray, getItems } from "../history/edn.ts";
import { LIST } from "../run/clients.ts";
import { checkSet } from "../checkers/sets/set-checker.ts";
import { type Invocation } from "../run/runnable-workload.ts";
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
    check: checkSet,
    makeGenerator(random) {
      let next = 0;
      return { next: () => (random.chance(0.5) ? read : add(next++)), final: oncePerWorker(read) };
    },
  };
}
