/** Runs an experiment in virtual time and builds the model that the viewer displays. */

import {
  summarizeVerdict,
  summaryWithoutVerdict,
  makeBodyFilter,
  completeOptions,
  toJournalTime,
  checkHistory,
  nodeNames,
  toRunRecord,
  describeIncidents,
  runVirtual,
  type NodeFactory,
  type NetworkObserver,
  type TestOptions,
} from "../tester/tester.ts";
import { makeNode } from "../broadcast/make-node.ts";
import { makeMessageReader } from "../view/run/messages.ts";
import { makeRun, type Run } from "../view/run/run.ts";
import { OWN, type Experiment } from "./experiment.ts";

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
export async function play(experiment: Experiment, options: PlayOptions = {}): Promise<Run> {
  const { maxEvents = MAX_EVENTS, onProgress, challenge } = options;
  const { strategy, flushMs, fanout, hasDisks } = experiment;
  if (strategy === OWN) throw new Error("Running your own node requires eddy play --bin");
  const test = toTestOptions(experiment);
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
  const makeProgram: NodeFactory = (host) => makeNode(host, { strategy, flushMs, fanout });
  const outcome = await runVirtual(test, makeProgram, {
    observer: { network },
    signal: stop.signal,
    stormMessages: Infinity,
    hasDisks,
  });
  const { end, durationMs, history } = outcome;
  const judgedWith = { ...test, ...outcome, isDurable: hasDisks };
  const run = {
    end,
    judgedWith,
    challenge,
    remarks: describeIncidents(outcome),
    originMs: outcome.originMs,
  };
  if (end === "complete") {
    const verdict = checkHistory(history, judgedWith);
    const summary = summarizeVerdict(verdict);
    return makeRun(toRunRecord(strategy, { run, history, verdict, summary }), reader);
  }
  const tooLong =
    `The test was stopped after ${(durationMs / 1000).toFixed(1)} s, so there is no verdict. ` +
    "It produced too many messages to display.";
  const summary = summaryWithoutVerdict(end, end === "aborted" ? tooLong : undefined);
  return makeRun(toRunRecord(strategy, { run, history, summary }), reader);
}

/** Returns the test options that the equivalent `eddy test` command would use. */
export function toTestOptions(experiment: Experiment): TestOptions {
  const { topology, latencyMs, latencyDistribution, rate, timeLimitSeconds, seed } = experiment;
  const { nodeCount, recoverySeconds, faults, nemesisIntervalSeconds, steps } = experiment;
  return completeOptions({
    nodes: nodeNames(nodeCount),
    topology,
    latencyMs,
    latencyDistribution,
    rate,
    timeLimitSeconds,
    recoverySeconds,
    seed,
    faults,
    ...(faults.length > 0 && { nemesisIntervalSeconds }),
    scenario: steps,
  });
}
