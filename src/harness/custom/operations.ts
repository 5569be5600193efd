/**
 * How a user's operations appear in a history. An invocation's `:value` is the whole request. An
 * `:ok` completion's `:value` is the reply, which may be an error whose code is a result.
 */

import { type ClientOperation } from "../../testing/workload.ts";
import { type WorkloadInput } from "../checkers/checker.ts";
import { type Call, formatCallTimes, formatNode, scenarioProcess } from "../history/calls.ts";
import { fromJson, toJson, toRoundedJson } from "../history/edn.ts";
import { HistoryError, toEdnLine, type Operation } from "../history/history.ts";
import { excerpt } from "../history/text.ts";
import { findErrorCode } from "../run/clients.ts";
import { type PacketContent } from "../run/network.ts";
import { type Invocation } from "../run/runnable-workload.ts";
import { asArray, show } from "../workloads/requests.ts";
import { LargeIntegers } from "./large-integers.ts";
import { type Body, isBody, withoutIds } from "./values.ts";

export function toInvocation(
  request: Body,
  resultCodes: readonly unknown[],
  integers: LargeIntegers = new LargeIntegers(),
): Invocation {
  const isResult = ({ type, code }: PacketContent): boolean =>
    type === "error" ? resultCodes.includes(code) : typeof type === "string";
  return {
    // `:f` is a keyword, which cannot hold every character.
    f: request.type.replaceAll(/[^\p{L}\p{N}_.-]/gu, "_"),
    value: fromJson(request),
    failsOn: "definite errors",
    async perform(send) {
      return integers.record(withoutIds(await send(integers.restore(request), { isResult })));
    },
  };
}

/** Returns a fresh copy of the body in an invocation or an `:ok` completion. */
export function bodyOf(operation: Operation): Body {
  const body = toRoundedJson(operation.value);
  if (isBody(body)) return body;
  throw new HistoryError(
    `Expected a message body as the :value, as a workload file records it: ${excerpt(toEdnLine(operation))}`,
  );
}

const OUTCOMES = { ok: "ok", fail: "failed", info: "unknown" } as const;

/** Converts the calls for `check`, in invocation order. Maps each operation back to its call. */
export function toClientOperations({
  calls,
  concurrency = 1,
}: WorkloadInput): Map<ClientOperation, Call> {
  // A scenario's clients are numbered after the workers.
  const scenarioClients = new Map<number, number>();
  const clientOf = (process: number): number =>
    process < scenarioProcess(0, 0, 0)
      ? process % concurrency
      : scenarioClients.getOrInsert(process, concurrency + scenarioClients.size);
  const sorted = calls.toSorted((a, b) => a.invocation.index - b.invocation.index);
  return new Map(sorted.map((call) => [toClientOperation(call, clientOf(call.process)), call]));
}

/** The result shares nothing with the history, so a workload file may change it. */
export function toClientOperation(call: Call, client: number): ClientOperation<Body> {
  const { node, type, invocation, completion } = call;
  return {
    client,
    node: formatNode(node),
    request: bodyOf(invocation),
    reply: replyOf(call),
    outcome: OUTCOMES[type],
    start: invocation.timeNs / 1e6,
    end: type === "info" ? Infinity : completion.timeNs / 1e6,
    isFinal: invocation.isFinal === true,
  };
}

function replyOf({ type, completion }: Call): Body | undefined {
  if (type !== "fail") return type === "ok" ? bodyOf(completion) : undefined;
  const [name, text = null] = asArray(toJson(completion.error ?? null));
  return { type: "error", code: findErrorCode(name), ...(text !== null && { text }) };
}

/** Formats a request and its reply, if any: `dequeue → value=3` or `acquire owner=1 → error 22`. */
export function describeExchange(request: PacketContent, reply?: unknown): string {
  const text = describeBody(request).join(" ");
  if (!isBody(reply)) return text;
  if (reply.type === "error") return `${text} → error ${show(reply["code"])}`;
  const [type, ...fields] = describeBody(reply);
  const words = reply.type === `${request["type"]}_ok` ? fields : [type, ...fields];
  return `${text} → ${words.join(" ") || "ok"}`;
}

function describeBody({ type, ...fields }: PacketContent): string[] {
  const pairs = Object.entries(fields).map(([key, value]) => `${show(key)}=${show(value)}`);
  return [show(type), ...pairs];
}

/** Example: `dequeue → value=3 at n1 (process 1, 0.004 to 0.005 s)`. */
export function describeCall(call: Call): string {
  const exchange = describeExchange(bodyOf(call.invocation), replyOf(call));
  const suffix = call.type === "info" ? ", indeterminate" : "";
  return `${exchange} at ${formatNode(call.node)} (${formatCallTimes(call)}${suffix})`;
}
