/** Runs an experiment in virtual time and builds the model that the viewer displays. */

import { builtInBackend } from "../harness/clusters/in-process/backend.ts";
import { execute } from "../harness/execute.ts";
import { type NetworkObserver } from "../harness/run/network.ts";
import { makeBodyFilter, toJournalTime } from "../harness/store/journal.ts";
import { toRunRecord } from "../harness/verdict/run-record.ts";
import { summaryWithoutVerdict } from "../harness/verdict/summary.ts";
import { makeMessageReader } from "../view/run/messages.ts";
import { makeRunView, type RunView } from "../view/run/run.ts";
import { toSpec, type Experiment } from "./experiment.ts";

/**
 * The default limit on a run's network events (send, recv and drop). Reaching the limit takes a few
 * seconds of CPU time. For scale, 25 nodes with the `retry` strategy produce 240,000 events in 20 s
 * at 100 operations per second.
 */
const MAX_EVENTS = 500_000;

/** At this interval, progress is reported every few tens of milliseconds of CPU time. */
const EVENTS_PER_PROGRESS_REPORT = 5000;

interface PlayOptions {
  /**
   * Stops the run after this many network events. Without a limit, a message storm would exhaust
   * memory.
   */
  readonly maxEvents?: number;
  /** Called periodically with the virtual time reached so far. */
  readonly onProgress?: (timeMs: number) => void;
  /** The challenge whose limits the latency chart should show. */
  readonly challenge?: string | undefined;
}

/**
 * Runs the experiment with its `strategy`. The second strategy of a comparison, `versus`, is
 * ignored. The promise rejects if the experiment's settings are invalid.
 */
export async function play(experiment: Experiment, options: PlayOptions = {}): Promise<RunView> {
  const { maxEvents = MAX_EVENTS, onProgress, challenge } = options;
  const spec = toSpec(experiment);
  const reader = makeMessageReader();
  const keepsBody = makeBodyFilter();
  let eventCount = 0;
  const stop = new AbortController();
  const network: NetworkObserver = (event, packet, timeMs) => {
    const { id, src, dest, body, content } = packet;
    const isKept = event === "send" && keepsBody(packet);
    // List the fields explicitly. An object spread is 100 times slower in V8, where it takes 1.6 µs
    // per event.
    reader.addEvent({
      timeMs: toJournalTime(timeMs),
      event,
      id,
      src,
      dest,
      type: content["type"],
      body: isKept ? content : undefined,
      text: isKept ? body : undefined,
    });
    if (++eventCount % EVENTS_PER_PROGRESS_REPORT === 0) onProgress?.(timeMs);
    if (eventCount >= maxEvents) stop.abort();
  };
  const backend = builtInBackend(spec.node, spec.isDurable);
  const result = await execute(spec, backend, { observer: { network }, signal: stop.signal });
  const { end, durationMs } = result.outcome;
  const tooLong =
    `The test was stopped after ${(durationMs / 1000).toFixed(1)} s, so there is no verdict. ` +
    "It produced too many messages to display.";
  const summary = end === "aborted" ? summaryWithoutVerdict(end, tooLong) : result.summary;
  // The page has its own form for the settings.
  const run = { ...result.run, challenge, settings: [] };
  return makeRunView(toRunRecord(experiment.strategy, { ...result, run, summary }), reader);
}
