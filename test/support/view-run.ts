/** Runs a test in virtual time, and builds the viewer's model of the run without any files. */

import { SERVED_WORKLOADS } from "../../src/broadcast/server.ts";
import { checkHistory } from "../../src/harness/verdict/verdict.ts";
import { completeOptions, type TestOptions } from "../../src/harness/workloads/test-options.ts";
import { summarizeVerdict } from "../../src/harness/verdict/summary.ts";
import { runVirtual } from "./runs.ts";
import {
  makeMessageReader,
  type MessageReader,
  type NetworkEvent,
} from "../../src/view/run/messages.ts";
import { makeRunView, type RunView } from "../../src/view/run/run.ts";
import { toRunRecord, type RunRecord } from "../../src/harness/verdict/run-record.ts";
import { strategyNode } from "../harness/node-programs.ts";

export interface Recorded {
  readonly record: RunRecord;
  readonly events: readonly NetworkEvent[];
  /** The viewer's model, built from `record` and `events`. */
  readonly run: RunView;
}

export async function recordRun(
  given: Partial<TestOptions>,
  strategy: Parameters<typeof strategyNode>[0],
): Promise<Recorded> {
  const options = completeOptions(given);
  const events: NetworkEvent[] = [];
  const served = SERVED_WORKLOADS.find((workload) => workload === options.workload);
  const outcome = await runVirtual(options, strategyNode(strategy, served), {
    observer: {
      network(event, { id, src, dest, content, body }, timeMs) {
        const { type } = content;
        events.push({ timeMs, event, id, src, dest, type, body: content, text: body });
      },
    },
  });
  const { history } = outcome;
  const { nodes, workload } = options;
  const verdict = checkHistory(history, { workload, net: outcome.net, nodes });
  const record = toRunRecord("a run", {
    run: { end: "complete", judgedWith: { nodes }, originMs: outcome.originMs },
    history,
    verdict,
    summary: summarizeVerdict(verdict),
  });
  return { record, events, run: makeRunView(record, readEvents(events)) };
}

export function readEvents(events: Iterable<NetworkEvent>): MessageReader {
  const reader = makeMessageReader();
  for (const event of events) reader.addEvent(event);
  return reader;
}
