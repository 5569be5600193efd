/** Builds the viewer's model from a virtual-time run, without going through the store. */

import { SERVED_WORKLOADS } from "../../src/broadcast/server.ts";
import { judge } from "../../src/tester/verdict/verdict.ts";
import { completeOptions, type TestOptions } from "../../src/tester/workloads/test-options.ts";
import { summaryOf } from "../../src/tester/verdict/summary.ts";
import { runVirtual } from "../../src/tester/virtual.ts";
import {
  messageReader,
  type MessageReader,
  type NetworkEvent,
} from "../../src/view/run/messages.ts";
import { makeRun, type Run } from "../../src/view/run/run.ts";
import { recordOf, type RunRecord } from "../../src/tester/verdict/run-record.ts";
import { guestOf } from "../tester/guests.ts";

export interface Recorded {
  readonly record: RunRecord;
  readonly events: readonly NetworkEvent[];
  readonly run: Run;
}

export async function recordRun(
  given: Partial<TestOptions>,
  strategy: Parameters<typeof guestOf>[0],
): Promise<Recorded> {
  const options = completeOptions(given);
  const events: NetworkEvent[] = [];
  const served = SERVED_WORKLOADS.find((workload) => workload === options.workload);
  const outcome = await runVirtual(options, guestOf(strategy, served), {
    observer: {
      network(event, { id, src, dest, content, body }, timeMs) {
        const { type } = content;
        events.push({ timeMs, event, id, src, dest, type, body: content, text: body });
      },
    },
  });
  const { history } = outcome;
  const { nodes, workload } = options;
  const verdict = judge(history, { workload, net: outcome.net, nodes });
  const record = recordOf("a run", {
    run: { end: "complete", judgedWith: { nodes }, originMs: outcome.originMs },
    history,
    verdict,
    summary: summaryOf(verdict),
  });
  return { record, events, run: makeRun(record, readerOf(events)) };
}

export function readerOf(events: Iterable<NetworkEvent>): MessageReader {
  const reader = messageReader();
  for (const event of events) reader.note(event);
  return reader;
}
