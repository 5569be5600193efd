/**
 * Formats a shrunk run as a table with one row per operation or fault. An operation's row also
 * lists the operation's effects, which are the service requests and other messages that it caused:
 *
 *        0 ms  n0  add 1   read sum → 0, write sum = 1
 *        0 ms  n1  add 2   read sum → 0, write sum = 2
 */

import { ErrorCode } from "../../node/errors.ts";
import { isClient } from "../../node/message.ts";
import { isService } from "../../node/services.ts";
import { pairCalls, type Call } from "../history/calls.ts";
import { isVector, toJson } from "../history/edn.ts";
import { operationValue, type Operation } from "../history/history.ts";
import { formatAction } from "../run/faults/scenario.ts";
import { type PacketContent } from "../run/network.ts";
import { getWorkload } from "../workloads/index.ts";
import { describeKeyRequest, describeRequest, show, withResult } from "../workloads/requests.ts";
import { type Exchange } from "./exchanges.ts";
import { sortByTime, toSpec, type Plan, type PlannedOperation } from "./plan.ts";
import { roleOf, toRequest } from "./requests.ts";

export interface ObservedRun {
  readonly plan: Plan;
  readonly history: readonly Operation[];
  /** The time at which the history starts, on the clock that timestamps the network events. */
  readonly originMs: number;
  readonly exchanges: readonly Exchange[];
}

interface Row {
  /** The row's time, or Infinity for a row that describes the end of the run. */
  readonly atMs: number;
  readonly node: string;
  readonly text: string;
  readonly effects?: readonly string[];
}

const COLUMNS = 80;
const MAX_ROWS = 40;
const MAX_EFFECTS = 6;
/**
 * Effects are listed beside their operations, unless some operation with effects has a text longer
 * than this. In that case, all effects are listed below their operations.
 */
const MAX_INLINE_TEXT_LENGTH = 24;

/**
 * Formats the table. `ending`, if given, becomes a last row that says what the final reads showed.
 */
export function formatTimeline(run: ObservedRun, ending?: string): string {
  const { plan, history } = run;
  const { nodes, concurrency } = toSpec(plan);
  const calls = pairCalls(history, nodes, concurrency).toSorted(
    (a, b) => a.invocation.index - b.invocation.index,
  );
  const unmatched = calls.filter(({ invocation }) => !invocation.isFinal);
  const requests = run.exchanges.filter(({ request }) => isClient(request.src));
  const operations = plan.operations.slice(0, MAX_ROWS).map((operation): Row => {
    const call = takeCall(plan, unmatched, operation);
    const clientLabel = operation.client === undefined ? "" : `${operation.client}: `;
    const caused = call === undefined ? [] : takeRequests(run, requests, call);
    return {
      atMs: operation.atMs,
      node: operation.node,
      text: clientLabel + describeOperation(plan, operation.body, call),
      effects: describeEffects(caused.flatMap((request) => request.caused)),
    };
  });
  const faults = plan.faults.map((fault) => ({
    atMs: fault.atMs,
    node: "",
    text: formatAction(fault),
  }));
  const rows = sortByTime<Row>([...faults, ...operations]).slice(0, MAX_ROWS);
  const omitted = plan.faults.length + plan.operations.length - rows.length;
  const lastMs = rows.at(-1)?.atMs ?? 0;
  return formatRows([
    ...rows,
    ...(omitted > 0 ? [{ atMs: lastMs, node: "", text: `… and ${omitted} more` }] : []),
    ...finalPolls(plan, calls),
    ...(ending === undefined ? [] : [{ atMs: Infinity, node: "", text: ending }]),
  ]);
}

/**
 * Finds the call (an invocation and its completion) that executed a planned operation, removes it
 * from `calls` and returns it. Returns undefined if the run ended before the operation was invoked.
 */
function takeCall(plan: Plan, calls: Call[], { node, body }: PlannedOperation): Call | undefined {
  const index = calls.findIndex((call) => {
    const request = Object.entries(toRequest(plan.options.workload, call.invocation));
    return (
      call.node === node &&
      request.every(([key, value]) => JSON.stringify(body[key]) === JSON.stringify(value))
    );
  });
  return index < 0 ? undefined : calls.splice(index, 1)[0];
}

/**
 * Finds the first client request that a call sent, and removes it from `requests`. Returns that
 * request, followed by any others that the call sent.
 */
function takeRequests(
  { plan, originMs }: ObservedRun,
  requests: Exchange[],
  call: Call,
): readonly Exchange[] {
  const { f, timeNs } = call.invocation;
  // Subtract a microsecond to allow for rounding in the history's times.
  const invokedMs = originMs + timeNs / 1e6 - 1e-3;
  const [type, ...laterTypes] = getWorkload(plan.options.workload).requests.messageTypes?.[f] ?? [
    f,
  ];
  const index = requests.findIndex(
    ({ request }) =>
      request.dest === call.node && request.timeMs >= invokedMs && request.content["type"] === type,
  );
  const [first] = index < 0 ? [] : requests.splice(index, 1);
  if (first === undefined) return [];
  const later = requests
    .slice(index)
    .filter(({ request }) => request.src === first.request.src)
    .slice(0, laterTypes.length)
    .filter(({ request }, position) => request.content["type"] === laterTypes[position]);
  return [first, ...later];
}

/** Returns one row per node, showing the first successful final poll of that node. */
function finalPolls(plan: Plan, calls: readonly Call[]): readonly Row[] {
  const { workload } = plan.options;
  const polls = calls.filter(
    ({ type, invocation: { f, isFinal } }) =>
      type === "ok" && isFinal && roleOf(workload, f) === "poll",
  );
  return [...Map.groupBy(polls, ({ node }) => `${node}`)].flatMap(([node, [first]]) => {
    if (first === undefined) return [];
    const text = describeOperation(plan, toRequest(workload, first.invocation), first);
    return { atMs: Infinity, node, text };
  });
}

function describeOperation(plan: Plan, body: PacketContent, call: Call | undefined): string {
  const result = call?.type === "ok" ? toJson(operationValue(call.completion)) : undefined;
  const { requests } = getWorkload(plan.options.workload);
  return (requests.describe?.(body, result) ?? describeRequest(body, result)) + describeError(call);
}

function describeError(call: Call | undefined): string {
  const error = call?.completion.error;
  if (error === undefined) return "";
  const name = toJson((isVector(error) ? error[0] : error) ?? null);
  return ` → ${name === "net-timeout" ? "timeout" : show(name)}`;
}

/**
 * Describes the messages that an operation caused. Identical messages, such as retransmissions, are
 * listed once with their count. Identical service requests are combined in this way only if they
 * are consecutive.
 */
function describeEffects(caused: readonly Exchange[]): readonly string[] {
  const effects: { readonly text: string; count: number }[] = [];
  for (const exchange of caused) {
    const text = describeExchange(exchange);
    const same = isService(exchange.request.dest) ? effects.slice(-1) : effects;
    const effect = same.find((other) => other.text === text);
    if (effect === undefined) effects.push({ text, count: 1 });
    else effect.count++;
  }
  const texts = effects.map(({ text, count }) => (count > 1 ? `${text} ×${count}` : text));
  const omitted = texts.length - MAX_EFFECTS;
  return omitted > 1 ? [...texts.slice(0, MAX_EFFECTS), `${omitted} more`] : texts;
}

function describeExchange({ request: { dest, content }, reply, isDropped }: Exchange): string {
  const fate = isDropped ? " (dropped)" : "";
  if (!isService(dest)) return `${show(content["type"] ?? "message")} to ${dest}${fate}`;
  const request = "key" in content ? describeKeyRequest(content) : show(content["type"]);
  if (reply === undefined) return request + fate;
  if (reply["type"] === "error") {
    return `${request} → ${reply["code"] === ErrorCode.preconditionFailed ? "failed" : "not found"}`;
  }
  return withResult(request, "value" in reply ? reply["value"] : reply["ts"]);
}

function formatRows(rows: readonly Row[]): string {
  const timeWidth = widest(rows.map(({ atMs }) => (atMs === Infinity ? "end " : `${atMs} ms`)));
  const nodeWidth = widest(rows.map(({ node }) => node));
  const textWidth = widest(
    rows.flatMap(({ text, effects = [] }) => (effects.length > 0 ? text : [])),
  );
  const lines = rows.flatMap(({ atMs, node, text, effects = [] }) => {
    const time = atMs === Infinity ? "end ".padStart(timeWidth) : `${atMs} ms`.padStart(timeWidth);
    const margin = `   ${time}  ${node.padEnd(nodeWidth)}  `;
    if (effects.length === 0) return [margin + text];
    if (textWidth <= MAX_INLINE_TEXT_LENGTH)
      return fill(`${margin}${text.padEnd(textWidth)}   `, effects);
    return [margin + text, ...fill(" ".repeat(margin.length + 2), effects)];
  });
  return lines.join("\n");
}

function widest(texts: readonly string[]): number {
  return Math.max(0, ...texts.map(({ length }) => length));
}

/**
 * Lists the items after `heading`, separated by commas. Items that do not fit continue on further
 * lines, aligned with the first item.
 */
function fill(heading: string, items: readonly string[]): readonly string[] {
  const lines: string[] = [];
  let line = heading + items[0];
  for (const item of items.slice(1)) {
    const fits = line.length + item.length + 3 <= COLUMNS;
    if (!fits) lines.push(`${line},`);
    line = fits ? `${line}, ${item}` : " ".repeat(heading.length) + item;
  }
  return [...lines, line];
}
