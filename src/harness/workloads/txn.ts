/**
 * The transactional workloads, over lists and over registers (Maelstrom's
 * workload/txn_list_append.clj and txn_rw_register.clj).
 */

import { fromJson, isVector, Keyword, type Edn } from "../history/edn.ts";
import { type PayloadType } from "../run/clients.ts";
import { type PacketContent } from "../run/network.ts";
import { checkTransactions } from "../checkers/txn/txn-checker.ts";
import { makeMicroOpGenerator } from "./micro-operations.ts";
import { type Invocation } from "../run/runnable-workload.ts";
import { anomalyFailures } from "./failure.ts";
import { asArray, describeRequest, show, type Requests } from "./requests.ts";
import { request, type Workload } from "./workload.ts";

/**
 * Describes the expected `txn` field of a reply. There is one entry per write operation: `append`
 * for lists, and `w` for registers.
 */
const REPLY_FORMATS = {
  append: {
    name: 'a list of ["r", key, list] and ["append", key, element]',
    example: [
      ["r", 7, [1]],
      ["append", 7, 2],
    ],
  },
  w: {
    name: 'a list of ["r", key, value] and ["w", key, value]',
    example: [
      ["r", 7, 1],
      ["w", 7, 2],
    ],
  },
} as const;

export const TXN_LIST_APPEND: Workload = transactions("append", "lists.ts");
export const TXN_RW_REGISTER: Workload = transactions("w", "registers.ts");

/** Builds a workload. `example` is the file in src/examples that implements a correct node. */
function transactions(write: keyof typeof REPLY_FORMATS, example: string): Workload {
  const kind: PayloadType = {
    ...REPLY_FORMATS[write],
    includes: (txn) =>
      Array.isArray(txn) &&
      txn.every((step: unknown) => {
        if (!Array.isArray(step) || step.length !== 3) return false;
        const [f, , value] = step;
        // Maelstrom's schema allows a read of a list to return null as well as a list.
        return f === "r" ? write === "w" || value === null || Array.isArray(value) : f === write;
      }),
  };
  const txnRequest = (txn: readonly (readonly unknown[])[]): Invocation =>
    request({
      f: "txn",
      value: txn.map(toMicroOperation),
      fields: { txn },
      expects: { payload: "txn", kind },
      failsOn: "definite errors",
      toValue: (reply) => (Array.isArray(reply["txn"]) ? reply["txn"].map(toMicroOperation) : null),
    });
  const functionNames: ReadonlySet<Edn | undefined> = new Set([Keyword.of("r"), Keyword.of(write)]);
  return {
    example,
    accumulates: write === "append",
    hasKeyPool: true,
    hasTransactions: true,
    initialScenario: `100ms ask n0 {"type":"txn","txn":[["${write}",1,7]]}; 600ms ask LAST {"type":"txn","txn":[["r",1,null]]}`,
    operations: ["txn"],
    accepts: ({ value }) =>
      isVector(value) && value.every((step) => isVector(step) && functionNames.has(step[0])),
    reusesClients: true,
    makeGenerator(random, { maxTxnLength, ...keys }) {
      const nextMicroOp = makeMicroOpGenerator(random, keys);
      return {
        next() {
          const txn = Array.from({ length: 1 + random.below(maxTxnLength) }, () => {
            const { key, value = null } = nextMicroOp();
            return [value === null ? "r" : write, key, value];
          });
          return txnRequest(txn);
        },
      };
    },
    invocationFor: ({ txn }) =>
      Array.isArray(txn) && kind.includes(txn) ? txnRequest(txn) : undefined,
    requests: transactionRequests(write),
    check: (input) => checkTransactions(write, input),
    failures: (verdict) => anomalyFailures(verdict, (type) => `${type} anomaly`),
  };
}

/** Converts `["r", 3, [1, 2]]` to the history's `[:r 3 [1 2]]`. */
function toMicroOperation([f, key, value]: readonly unknown[]): Edn {
  return [Keyword.of(`${f}`), fromJson(key), fromJson(value)];
}

function transactionRequests(write: keyof typeof REPLY_FORMATS): Requests {
  return {
    toBody: (type, steps) => ({ type, txn: steps }),
    keys: {
      of: (body) => microOperations(body).map(([, key]) => key),
      restrict: (body, isKept) => ({
        ...body,
        txn: microOperations(body).filter(([, key]) => isKept(key)),
      }),
    },
    stepsField: "txn",
    samples: {
      write: (index) => transaction(["r", 0, null], [write, 0, index + 1]),
      batch: transaction([write, 0, 1], [write, 0, 2]),
      read: transaction(["r", 0, null]),
    },
    describe: describeTransaction,
  };
}

function transaction(...steps: readonly unknown[]): PacketContent {
  return { type: "txn", txn: steps };
}

/** The `[f, key, value]` steps of a transaction. */
type Steps = readonly (readonly unknown[])[];

function microOperations({ txn }: PacketContent): Steps {
  return asArray(txn).map(asArray);
}

function describeTransaction(body: PacketContent, result: unknown): string {
  if (body["type"] !== "txn") return describeRequest(body);
  const asked = microOperations(body);
  if (result === undefined) return `txn ${formatSteps(asked, false)}`;
  const answered = microOperations({ txn: result });
  const request =
    echoedPart(asked) === echoedPart(answered) ? "" : `${formatSteps(asked, false)} → `;
  return `txn ${request}${formatSteps(answered, true)}`;
}

/** What a reply must repeat: everything but the results of the reads. */
function echoedPart(steps: Steps): string {
  return JSON.stringify(steps.map((step) => (step[0] === "r" ? step.slice(0, 2) : step)));
}

function formatSteps(steps: Steps, hasResults: boolean): string {
  const texts = steps.map(([f, key, value]) => {
    if (f !== "r") return `${f} ${show(key)} ${f === "w" ? "=" : "←"} ${show(value)}`;
    return hasResults ? `r ${show(key)} → ${show(value)}` : `r ${show(key)}`;
  });
  return `[${texts.join(", ")}]`;
}
