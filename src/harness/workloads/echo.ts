/** The echo workload (Maelstrom's workload/echo.clj): a node sends back the string it receives. */

import {
  EdnList,
  EdnMap,
  ednMap,
  fromBody,
  isEqual,
  toJsonString,
  type Edn,
} from "../history/edn.ts";
import { type Call } from "../history/calls.ts";
import { type WorkloadInput, type WorkloadVerdict } from "../checkers/checker.ts";
import { pluralize } from "../history/text.ts";
import { type Invocation } from "../run/runnable-workload.ts";
import { safetyFailure } from "./failure.ts";
import { request, type Workload } from "./workload.ts";

/** The number of distinct strings that clients send. */
const PAYLOAD_COUNT = 128;

export const ECHO: Workload = {
  initialScenario: '100ms ask n0 {"type":"echo","echo":"Hello"}',
  operations: ["echo"],
  isLocal: true,
  accumulates: true,
  requests: {
    toBody: (type, echo) => ({ type, echo }),
    samples: { write: (index) => ({ type: "echo", echo: `Please echo ${index + 1}` }) },
  },
  check: checkEcho,
  failures: (verdict) => [safetyFailure(verdict, "wrong-reply", "wrong reply")],
  picksRandomWorker: true,
  makeGenerator: (random) => ({
    next: () => echoRequest(`Please echo ${random.below(PAYLOAD_COUNT)}`),
  }),
  invocationFor: ({ type, echo }) =>
    type === "echo" && typeof echo === "string" ? echoRequest(echo) : undefined,
};

function echoRequest(echo: string): Invocation {
  return request({
    f: "echo",
    value: echo,
    fields: { echo },
    expects: { payload: "echo" },
    failsOn: "definite errors",
    toValue: fromBody,
  });
}

/**
 * Checks that every `:ok` echoes its request. A `:fail` also makes the run invalid, but an `:info`,
 * such as a timeout, does not.
 */
function checkEcho({ calls }: WorkloadInput): WorkloadVerdict {
  const wrong = calls
    .filter((call) => call.type !== "info" && !isEchoed(call))
    .toSorted((a, b) => a.invocation.index - b.invocation.index);
  const validity = wrong.length === 0;
  return {
    validity,
    validText: "every reply echoed its request",
    reasons: wrong.slice(0, 1).map((call) => {
      const sent = call.invocation.value;
      const reply = call.completion.value;
      // A failed operation completes with the value that it was invoked with, so equal values mean
      // that the request failed.
      const received = isEqual(sent, reply) ? "an error" : toJsonString(reply);
      const requests = pluralize(wrong.length, "request");
      const text = `${requests} not echoed correctly. First mismatch: sent ${toJsonString(sent)}, received ${received}`;
      return { text, calls: [call] };
    }),
    toEdn: () => {
      const errors = wrong.map(({ invocation, completion }): Edn => {
        return [
          "Expected a message with :echo",
          invocation.value,
          "But received",
          completion.value,
        ];
      });
      return ednMap({ "valid?": validity, errors: new EdnList(errors) });
    },
  };
}

function isEchoed({ invocation, completion: { value } }: Call): boolean {
  return isEqual(invocation.value, value instanceof EdnMap ? (value.get("echo") ?? null) : null);
}
