/**
 * A workload for a lock with fencing tokens. Each acquire returns a larger token than the last, and
 * only that token releases the lock. fencing.ts is a node that serves it:
 *
 *     eddy fuzz -w fencing-workload.ts --bin fencing.ts --nemesis partition,kill
 */

import { ErrorCode } from "eddy";
import { defineWorkload, type WorkloadDefinition } from "eddy/testing";

const REFUSED = { type: "error", code: ErrorCode.preconditionFailed };

const workload: WorkloadDefinition = defineWorkload({
  name: "fencing",
  generate({ random, previous }) {
    const token = previous?.reply?.["token"];
    if (typeof token === "number") return { type: "release", token };
    // A client also releases a token that it reads, so a lost reply cannot block the lock for ever.
    return random() < 0.75 ? { type: "acquire" } : { type: "read" };
  },
  resultCodes: [REFUSED.code],
  model: {
    // `last` is the largest token that any reply has shown. If `isUnseen`, the holder has a larger
    // one, from an acquire whose outcome is unknown.
    initial: { last: 0, isHeld: false, isUnseen: false },
    step(state, request, reply) {
      const { last, isHeld, isUnseen } = state;
      const type = `${request.type}_ok`;
      if (request.type === "release") {
        const { token } = request;
        // Any larger token may be the unseen one, so accept the node's answer.
        const isHolder = isUnseen ? token > last && reply?.type !== "error" : token === last;
        if (!isHeld || !isHolder) return { state, reply: REFUSED };
        return { state: { last: token, isHeld: false, isUnseen: false }, reply: { type } };
      }
      if (request.type === "acquire" && isHeld) return { state, reply: REFUSED };
      if (request.type === "read" && !isUnseen) {
        return { state, reply: { type, token: isHeld ? last : null } };
      }
      // This reply is the first to show the holder's token. If it was lost, do not guess the token.
      if (reply === undefined) {
        return { state: { last, isHeld: true, isUnseen: true }, reply: { type } };
      }
      const seen = reply["token"];
      // Above 2^53, adding 1 to a double may leave it unchanged.
      const next = last + Math.max(1, last * Number.EPSILON);
      const token = typeof seen === "number" && seen > last ? seen : next;
      return { state: { last: token, isHeld: true, isUnseen: false }, reply: { type, token } };
    },
  },
});

export default workload;
