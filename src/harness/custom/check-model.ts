/** Checks a history against a workload file's `model`, and explains the result. */

import {
  budgetFor,
  checkModel,
  findDecisiveReplies,
  type Model,
  type ModelOperation,
  type ModelVerdict,
} from "../checkers/model.ts";
import { type Reason, type WorkloadInput, type WorkloadVerdict } from "../checkers/checker.ts";
import { type Call, formatCallTimes, formatNode, hasTimedOut } from "../history/calls.ts";
import { excerpt, formatList, MAX_LISTED_ITEMS, pluralize } from "../history/text.ts";
import { NONLINEARIZABLE } from "../workloads/failure.ts";
import { type ModelDefinition } from "./definition.ts";
import { bodyOf, describeCall, describeExchange } from "./operations.ts";
import { impurity, StepRecorder } from "./purity.ts";
import { isEqual, type State, StateTable } from "./states.ts";
import { WITHHELD_REPLY_WARNING } from "./third-parameter.ts";
import { CodeWatcher } from "./unlisted-codes.ts";
import { type UserCode } from "./user-code.ts";
import {
  type Body,
  differingFields,
  inspect,
  isBody,
  isRecord,
  toCanonicalJson,
  toComparableReply,
} from "./values.ts";

/** The result of a workload's `model` or of its `check`. */
export type PartialVerdict = Pick<
  WorkloadVerdict,
  "validity" | "validText" | "unknownText" | "reasons" | "caveats"
>;

interface KeyedOperation extends ModelOperation {
  readonly call: Call;
  /** Canonical JSON, or empty if the model has no `partition`. */
  readonly key: string;
}

export function checkAgainstModel(
  model: ModelDefinition,
  resultCodes: readonly unknown[],
  { calls, isQuick }: WorkloadInput,
  code: UserCode,
): PartialVerdict {
  const sorted = calls.toSorted((a, b) => a.invocation.index - b.invocation.index);
  const requests = sorted.map(({ invocation }) => bodyOf(invocation));
  const texts = requests.map((request) => JSON.stringify(request));
  const keys =
    model.partition && code.run("partition", () => requests.map((body) => keyOf(model, body)));
  const all = sorted.map((call, position): KeyedOperation => {
    const { type, invocation, completion } = call;
    const reply = type === "ok" ? toComparableReply(bodyOf(completion)) : undefined;
    return {
      call,
      key: keys?.[position] ?? "",
      request: texts[position] ?? "",
      invoked: invocation.index,
      completion: reply === undefined ? undefined : { index: completion.index, reply },
    };
  });
  const operations = all.filter(({ call }) => call.type !== "fail");
  const partitions = Map.groupBy(operations, ({ key }) => key);
  const budget = budgetFor(operations.length, isQuick);
  const recorder = new StepRecorder(toModel(model));
  const watcher = new CodeWatcher(recorder, new Map(all.map(({ request, key }) => [request, key])));
  const verdict = code.finish("step", checkModel(watcher, [...partitions.values()], budget));
  if (verdict.validity === false) {
    if (keys !== undefined) code.run("partition", () => repeatPartition(model, all));
    code.finish("step", recorder.repeat());
  }
  const refused = all.filter(({ call }) => call.type !== "ok" && !hasTimedOut(call));
  if (!isQuick) code.finish("step", watcher.probe(refused.map(({ request }) => request)));
  const caveats = watcher.describeUnlisted(resultCodes);
  const warnings = model.isReplyWithheld() ? [WITHHELD_REPLY_WARNING] : [];
  if (verdict.validity !== false) caveats.push(...warnings);
  const scope = keys === undefined ? "" : ` on ${pluralize(partitions.size, "key")}`;
  const validText = `all operations${scope} are linearizable`;
  if (verdict.validity === true) return { validity: true, validText, caveats, reasons: [] };
  const { operation } = verdict;
  const peers = partitions.get(operation.key) ?? [];
  if (verdict.validity === "unknown") {
    const unknownText = describeUnknown(operation, peers);
    return { validity: "unknown", validText, unknownText, caveats, reasons: [] };
  }
  const decisive = isQuick
    ? []
    : findDecisiveReplies(recorder, peers, operation, (check) => code.finish("step", check));
  const reason = describeFailure(
    verdict,
    peers,
    decisive.toReversed().map(({ call }) => call),
  );
  // The warning goes in the reason, because a finding shows no caveats.
  const text = [reason.text, ...warnings].join(" ");
  return { validity: false, validText, caveats, reasons: [{ ...reason, text }] };
}

/** Calls `partition`, and returns the key as canonical JSON. */
export function keyOf({ partition }: ModelDefinition, request: Body): string {
  return toCanonicalJson(partition?.(request), `the key of ${excerpt(JSON.stringify(request))}`);
}

/** Throws if an operation now has another key. */
function repeatPartition(model: ModelDefinition, operations: readonly KeyedOperation[]): void {
  for (const { request, key } of operations.toReversed()) {
    const again = keyOf(model, JSON.parse(request));
    if (again !== key) throw impurity(`the key of ${excerpt(request)}`, key, again);
  }
}

function toModel({ initial, step }: ModelDefinition): Model<State> {
  const bodies = new Map<string, Body>();
  const parse = (text: string): Body => bodies.getOrInsertComputed(text, parseFrozen);
  const states = new StateTable();
  return {
    initial: states.intern(JSON.parse(initial)),
    step(state, requestText, observedText) {
      const request = parse(requestText);
      const observed = observedText === undefined ? undefined : parse(observedText);
      const result = step(state.value, request, observed);
      // Frozen arrays are slow, so the state is checked afterwards instead.
      if (states.hasChanged(state)) {
        throw describeMutation(() => step(deepFreeze(state.value), request, observed));
      }
      if (!isRecord(result) || !isBody(result["reply"])) {
        throw new Error(
          `it must return { state, reply }, with a string "type" in the reply, but for ` +
            `${excerpt(requestText)} it returned ${inspect(result)}`,
        );
      }
      const { state: next, reply } = result;
      if (reply.type === "error" && !Number.isInteger(reply["code"])) {
        throw new Error(
          `an error reply needs an integer "code", but it returned ${inspect(reply)}`,
        );
      }
      const after = next === state.value ? state : states.intern(next);
      // Comparing is faster than serializing, and most replies are as observed.
      const isObserved = observedText !== undefined && isEqual(observed, reply);
      const text = isObserved ? observedText : toComparableReply(reply);
      return { state: after, reply: text, sizeBytes: after.sizeBytes };
    },
  };
}

function parseFrozen(text: string): Body {
  return deepFreeze(JSON.parse(text));
}

function deepFreeze<Value>(value: Value): Value {
  if (typeof value === "object" && value !== null) Object.values(value).forEach(deepFreeze);
  return Object.freeze(value);
}

/** `repeat` repeats the step with a frozen state, which throws at the line that changes it. */
function describeMutation(repeat: () => unknown): Error {
  const message = "it changed the state that it was given. Return a new state instead";
  try {
    repeat();
    return new Error(message);
  } catch (cause) {
    return new Error(message, { cause });
  }
}

function describeFailure(
  {
    operation: wrong,
    allowed,
    isExhaustive,
  }: Extract<ModelVerdict<KeyedOperation>, { validity: false }>,
  peers: readonly KeyedOperation[],
  decisive: readonly Call[],
): Reason {
  const { call, key, invoked, completion } = wrong;
  const replies = formatList(allowed.map(formatReply), "or");
  const past = peers.filter((other) => other !== wrong && other.invoked < call.completion.index);
  const isBefore = (other: KeyedOperation): boolean =>
    (other.completion?.index ?? Infinity) < invoked;
  const previous = past.findLast(isBefore);
  const concurrent = past
    .filter((other) => !isBefore(other))
    .map((other) => other.call)
    .toReversed();
  const sentences = [
    `${describeScope(key)} is not linearizable: ${formatNode(call.node)} answered ` +
      `${describeExchange(bodyOf(call.invocation))} with ${formatReply(completion?.reply ?? "")} (${formatCallTimes(call)}).`,
    // A model that sees the reply may accept others than those that it returned.
    `At that point the model expected ${replies}${isExhaustive ? "" : ", or possibly another reply"}.`,
    describeDifference(completion?.reply ?? "", allowed),
    previous && `The previous operation was ${describeCall(previous.call)}.`,
    concurrent.length > 0 && `Concurrent operations: ${formatList(concurrent.map(describeCall))}.`,
    decisive.length > 0 &&
      `Other orders are ruled out by ${formatList(decisive.map(describeCall))}.`,
  ];
  return {
    text: sentences.filter(Boolean).join(" "),
    anomalyType: NONLINEARIZABLE,
    calls: [
      ...new Set(
        [...decisive, previous?.call ?? [], ...concurrent.slice(0, MAX_LISTED_ITEMS), call].flat(),
      ),
    ],
    atFault: [call],
  };
}

/** Names the fields in which a reply differs from the closest of those that the model expected. */
function describeDifference(observed: string, expected: readonly string[]): string {
  const [fields = []] = expected
    .map((reply) => differingFields(JSON.parse(observed), JSON.parse(reply)))
    .toSorted((a, b) => a.length - b.length);
  const names = formatList(fields.map((field) => excerpt(JSON.stringify(field))));
  return `The reply differs${expected.length > 1 ? " from the closest of these" : ""} in ${names}.`;
}

/** Puts the type first, where a reader looks for it. */
function formatReply(text: string): string {
  const { type, ...fields }: Body = JSON.parse(text);
  return excerpt(JSON.stringify({ type, ...fields }));
}

function describeUnknown({ call, key }: KeyedOperation, peers: readonly KeyedOperation[]): string {
  const indeterminate = peers.filter(
    ({ invoked, completion }) => completion === undefined && invoked < call.completion.index,
  );
  const { length } = indeterminate;
  const cause = length === 0 ? "" : `, after ${pluralize(length, "indeterminate operation")}`;
  return (
    `gave up on ${describeScope(key)}: the search ran out of budget at ${describeCall(call)}${cause}. ` +
    "Try a shorter test, a lower rate or fewer clients"
  );
}

function describeScope(key: string): string {
  return key === "" ? "the history" : `key ${excerpt(key)}`;
}
