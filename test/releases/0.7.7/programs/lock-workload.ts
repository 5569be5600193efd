/**
 * A workload for named locks, specified by a model. lock.ts is a node that serves it:
 *
 *     eddy fuzz -w lock-workload.ts --bin lock.ts
 */

import { ErrorCode } from "eddy";
import { defineWorkload, type WorkloadDefinition } from "eddy/testing";

const REFUSED = { type: "error", code: ErrorCode.preconditionFailed };

const workload: WorkloadDefinition = defineWorkload({
  name: "lock",
  generate: ({ random, client }) => ({
    type: random() < 0.5 ? "acquire" : "release",
    lock: random() < 0.5 ? "a" : "b",
    owner: client,
  }),
  resultCodes: [REFUSED.code],
  model: {
    partition: ({ lock }) => lock,
    // The state is the lock's holder.
    initial: null as number | null,
    step(holder, { type, owner }) {
      const [from, to] = type === "acquire" ? [null, owner] : [owner, null];
      if (holder !== from) return { state: holder, reply: REFUSED };
      return { state: to, reply: { type: `${type}_ok` } };
    },
  },
});

export default workload;
