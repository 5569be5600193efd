/**
 * Lists a run's faults and messages in the order in which they happened. The journal does not
 * record which message caused which, so neither does the timeline.
 */

import { isClient } from "../../node/message.ts";
import { isService } from "../../node/services.ts";
import { formatNode } from "../history/calls.ts";
import { formatList, pluralize } from "../history/text.ts";
import { type Trial } from "../pool/pool.ts";
import { formatTime, type TimelineRow } from "../verdict/explanation.ts";
import { abridge, findProof, type Entry } from "./abridge.ts";
import { describeCall, describeExchanges, isLabelledReply } from "./describe.ts";
import { historyTimeNs } from "../journal/calls.ts";
import {
  isError,
  isSentDuring,
  payloadOf,
  type Exchange,
  type Message,
} from "../journal/exchanges.ts";
import { findFaultSteps } from "./faults.ts";
import { citedRequests, type LinkedRun } from "./operations.ts";

/** The most rows in a timeline, unless the caller has less room. */
export const MAX_ROWS = 26;

/** A row has the IDs of this many of its exchanges. The diagram draws no others. */
const MAX_DRAWN_EXCHANGES = 4;

const EMPTY_ROW: TimelineRow = { node: "", text: "", effects: [], messageIds: [] };

/** If there are too many rows, the `evidence` of the failure's cause is among those kept. */
export function buildTimeline(
  run: LinkedRun,
  evidence: readonly Exchange[] = [],
  maxRows: number = MAX_ROWS,
): readonly TimelineRow[] {
  const { trial, failure, calls, requests } = run;
  const faults = findFaultSteps(trial.history);
  const unrecorded = calls.flatMap((call): Entry[] => {
    const { timeNs, index } = call.invocation;
    return requests.has(call) ? [] : [{ timeNs, index, call, exchanges: [] }];
  });
  const entries = [...new Set(faults.flat()), ...groupExchanges(run), ...unrecorded];
  const proof = findProof(run, entries, evidence, maxRows);
  const kept = abridge(run, entries, { faults, proof, maxRows });
  const rows = entries
    .filter((entry) => kept.has(entry))
    .toSorted((a, b) => a.timeNs - b.timeNs || a.index - b.index)
    .map((entry) => toRow(run, entry));
  if (trial.outcome.end === "violation" || trial.outcome.end === "unanswered") {
    const atMs = Math.round(trial.outcome.durationMs - trial.outcome.originMs);
    const text = `${failure.title}, which ended the run`;
    rows.push({ ...EMPTY_ROW, atMs, node: failure.node ?? "", text, isAtFault: true });
  }
  const omitted = entries.filter((entry) => !kept.has(entry));
  const notes = describeGaps(run, omitted, proof.length - maxRows).map((text) => ({
    ...EMPTY_ROW,
    text,
    isNote: true,
  }));
  return [...rows, ...notes];
}

/**
 * Gives identical exchanges one entry, unless that would hide an order that matters. An operation
 * has its own entry, unless it is a repeated final one that is not cited. One that failed on a later
 * request always has two. No entry spans the start or end of an operation at fault, or an update of
 * the service that it calls.
 */
function groupExchanges(run: LinkedRun): Entry[] {
  const { trial, calls, exchanges, requests, failed, atFault } = run;
  const cited = new Set(citedRequests(run));
  const callOf = new Map([...requests, ...failed].map(([call, exchange]) => [exchange, call]));
  const suspects = atFault.slice(-MAX_ROWS).flatMap((call) => requests.get(call) ?? []);
  // Within one instant, a message follows the latest invocation, and so any fault before that.
  const turns = new Map(calls.toReversed().map(({ invocation: op }) => [op.timeNs, op.index]));
  const updates = new Map<string, { readonly id: number; readonly identity: string }>();
  const finalClients = new Set<string>();
  const groups = new Map<string | Exchange, Entry>();
  for (const exchange of exchanges.filter((one) => !isSetup(trial, one))) {
    const { request, reply } = exchange;
    const { src, dest, content } = request;
    const call = callOf.get(exchange);
    const timeNs = historyTimeNs(trial, request.timeMs);
    if (call && requests.get(call) === exchange) turns.set(timeNs, call.invocation.index);
    const identity = JSON.stringify([src, dest, identify(request), reply && identify(reply)]);
    const isUpdate = isService(dest) && content["type"] !== "read" && !isError(reply);
    if (isUpdate && updates.get(dest)?.identity !== identity) {
      updates.set(dest, { id: request.id, identity });
    }
    const during = suspects.findLastIndex((one) => isSentDuring(request, one));
    const hasTwo = call && failed.has(call) && failed.get(call) !== requests.get(call);
    const isAlone = isClient(src) && (!call?.invocation.isFinal || cited.has(exchange) || hasTwo);
    const key = isAlone ? exchange : `${during} ${call?.type} ${updates.get(dest)?.id} ${identity}`;
    const index = turns.get(timeNs) ?? trial.history.length;
    if (call?.invocation.isFinal) finalClients.add(src);
    const isFinal = !call && exchange.isFromClient === true && finalClients.has(src);
    groups
      .getOrInsert(key, { timeNs, index, call, isFinal, exchanges: [] })
      .exchanges.push(exchange);
  }
  return [...groups.values()];
}

function identify(message: Message): unknown {
  return [payloadOf(message), isLabelledReply(message), message.deliveryCount, message.dropCount];
}

/** True for a successful `init`, and for a successful `topology` before the first operation. */
function isSetup({ outcome }: Trial, { request, reply }: Exchange): boolean {
  const { type } = request.content;
  const isEarly = type === "init" || (type === "topology" && request.timeMs <= outcome.originMs);
  return isEarly && isClient(request.src) && reply?.content["type"] === `${type}_ok`;
}

function toRow({ trial, atFault }: LinkedRun, entry: Entry): TimelineRow {
  const { timeNs, call, isFinal, exchanges } = entry;
  const atMs = Math.round(timeNs / 1e6);
  const row = { ...EMPTY_ROW, atMs, ...(call && atFault.includes(call) && { isAtFault: true }) };
  const last = exchanges.at(-1)?.request;
  if (last === undefined) {
    const text = call ? describeCall(trial, call) : (entry.text ?? "");
    return { ...row, node: call ? `client → ${formatNode(call.node)}` : "", text };
  }
  const lastMs = Math.round(historyTimeNs(trial, last.timeMs) / 1e6);
  const count = exchanges.length > 1 ? ` ×${exchanges.length}` : "";
  const span = lastMs > atMs ? `, until ${formatTime(lastMs)}` : "";
  return {
    ...row,
    node: `${last.src} → ${last.dest}`,
    text: (isFinal ? "final " : "") + describeExchanges(trial, exchanges, call) + count + span,
    messageIds: exchanges
      .slice(0, MAX_DRAWN_EXCHANGES)
      .flatMap(({ request, reply }) => (reply ? [request.id, reply.id] : request.id)),
  };
}

/** Says what the timeline leaves out, and what the journal lacks. */
function describeGaps(
  { trial, requests }: LinkedRun,
  omitted: readonly Entry[],
  missingProofRows: number,
): readonly string[] {
  const { events, omittedEvents } = trial.recording;
  const counts = { operation: 0, "fault event": 0, "other message": 0 };
  for (const { call, exchanges } of omitted) {
    if (call && requests.get(call) === exchanges[0]) counts.operation += exchanges.length || 1;
    else if (exchanges.length === 0) counts["fault event"]++;
    else counts["other message"] += exchanges.length * (exchanges[0]?.reply ? 2 : 1);
  }
  const parts = Object.entries(counts).flatMap(([noun, n]) => (n > 0 ? pluralize(n, noun) : []));
  const endMs = Math.round(historyTimeNs(trial, events.at(-1)?.timeMs ?? 0) / 1e6);
  const lost = `Not recorded: ${pluralize(omittedEvents, "network event")} from ${formatTime(endMs)} on.`;
  return [
    ...(parts.length > 0 ? [`Not shown: ${formatList(parts)}.`] : []),
    ...(missingProofRows > 0
      ? [`That includes ${pluralize(missingProofRows, "row")} of the proof.`]
      : []),
    ...(omittedEvents > 0 ? [lost] : []),
  ];
}
