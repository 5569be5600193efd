/**
 * A workload that is not built in, and a node that serves it. Clients take tickets from two
 * dispensers, and no dispenser may issue a ticket twice. The workload declares only what is required.
 * Its request is named `poll`, as in Kafka, to catch code that makes assumptions about that name.
 */

import { type Host, Node } from "../../../src/index.ts";
import { ednMap, toMapKey } from "../../../src/harness/history/edn.ts";
import { formatValue } from "../../../src/harness/history/text.ts";
import { type Invocation } from "../../../src/harness/run/runnable-workload.ts";
import { safetyFailure } from "../../../src/harness/workloads/failure.ts";
import { registerWorkload, type WorkloadName } from "../../../src/harness/workloads/index.ts";
import { request, type Workload } from "../../../src/harness/workloads/workload.ts";

function takeTicket(key: string): Invocation {
  const expects = { payload: "ticket" };
  return request({ f: "poll", value: key, fields: { key }, expects, failsOn: "definite errors" });
}

export const TOY_WORKLOAD: Workload = {
  operations: ["poll"],
  isLocal: true,
  makeGenerator: (random) => ({ next: () => takeTicket(random.pick(["red", "blue"])) }),
  invocationFor: ({ type, key }) =>
    type === "poll" && typeof key === "string" ? takeTicket(key) : undefined,
  requests: { toBody: (type, key) => ({ type, key }) },
  check({ calls }) {
    const byTicket = Map.groupBy(
      calls.filter(({ type }) => type === "ok"),
      ({ invocation, completion }) => toMapKey([invocation.value, completion.value]),
    );
    const reasons = [...byTicket.values()].flatMap(([first, second]) => {
      if (first === undefined || second === undefined) return [];
      const text = `ticket ${formatValue(first.completion.value)} was issued twice`;
      return { text, calls: [first, second] };
    });
    const validity = reasons.length === 0;
    const toEdn = () => ednMap({ "valid?": validity });
    return { validity, validText: "no ticket was issued twice", reasons, toEdn };
  },
  failures: (verdict) => [safetyFailure(verdict, "reissued", "reissued ticket")],
};

export const TOY: WorkloadName = registerWorkload("toy", TOY_WORKLOAD);

/** With the bug, the node leaves its name out of its tickets, so they collide with other nodes'. */
export function toyNode({ hasBug }: { readonly hasBug: boolean }): (host: Host) => Node {
  return (host) => {
    const node = new Node(host);
    const counts = new Map<unknown, number>();
    node.on("poll", (message) => {
      const count = (counts.get(message.body["key"]) ?? 0) + 1;
      counts.set(message.body["key"], count);
      node.reply(message, { type: "poll_ok", ticket: hasBug ? count : `${node.id}-${count}` });
    });
    return node;
  };
}
