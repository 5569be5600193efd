/** Adapts a user's definition to the harness's `Workload`. */

import { type WorkloadInput, type WorkloadVerdict } from "../checkers/checker.ts";
import { mergeValidity, validityToEdn } from "../checkers/validity.ts";
import { completionToEdn } from "../history/calls.ts";
import { ednMap, Keyword } from "../history/edn.ts";
import { excerpt, formatList } from "../history/text.ts";
import { NONLINEARIZABLE, safetyFailure } from "../workloads/failure.ts";
import { type Requests } from "../workloads/requests.ts";
import { type Workload } from "../workloads/workload.ts";
import { checkAgainstModel, keyOf, type PartialVerdict } from "./check-model.ts";
import { type Definition } from "./definition.ts";
import { makeGenerator } from "./generator.ts";
import { describeRounding } from "./large-integers.ts";
import {
  bodyOf,
  describeCall,
  describeExchange,
  toClientOperations,
  toInvocation,
} from "./operations.ts";
import { impurity } from "./purity.ts";
import { type UserCode } from "./user-code.ts";
import { inspect, isBody, isRecord } from "./values.ts";

export const FAILED_CHECK = "failed-check";

const MAX_MESSAGE_LENGTH = 2000;

type Checker = (input: WorkloadInput) => PartialVerdict;

export function toWorkload(definition: Definition, code: UserCode): Workload {
  const { resultCodes, final, model, check } = definition;
  const checkers: Checker[] = [];
  if (model !== undefined)
    checkers.push((input) => checkAgainstModel(model, resultCodes, input, code));
  if (check !== undefined)
    checkers.push(withPurityTest((input) => runCheck(check, input, code), code));
  return {
    // Nothing is known about the nodes, so make the assumptions that blame them least.
    isLocal: true,
    mayElectLeader: true,
    // The final request can reach every node only if every node has a client.
    ...(final && { workersPerNode: 1 }),
    makeGenerator: (random, options) => makeGenerator(definition, code, random, options),
    invocationFor: (body) => (isBody(body) ? toInvocation(body, resultCodes) : undefined),
    requests: describeRequests(definition, code),
    check: (input) => checkHistory(checkers, input),
    failures: (verdict) =>
      verdict.reasons.map(({ anomalyType = FAILED_CHECK }) => {
        const title = anomalyType === NONLINEARIZABLE ? "not linearizable" : "failed check";
        return safetyFailure(verdict, anomalyType, title);
      }),
  };
}

function describeRequests({ model }: Definition, code: UserCode): Requests {
  const requests: Requests = {
    toBody: (type, value) => (isBody(value) ? value : { type }),
    describe: describeExchange,
  };
  if (model?.partition === undefined) return requests;
  const of = (body: unknown): unknown[] =>
    isBody(body) ? [code.run("partition", () => keyOf(model, structuredClone(body)))] : [];
  return { ...requests, keys: { of } };
}

function checkHistory(checkers: readonly Checker[], input: WorkloadInput): WorkloadVerdict {
  const { calls } = input;
  const parts = checkers.map((checker) => checker(input));
  const hasSuccess = calls.some(
    ({ type, completion }) => type === "ok" && bodyOf(completion).type !== "error",
  );
  const validity = mergeValidity([...parts.map((part) => part.validity), hasSuccess || "unknown"]);
  const rounding = validity === false ? describeRounding(calls) : "";
  const reasons = parts
    .flatMap((part) => part.reasons)
    .map((reason) =>
      rounding ? { ...reason, text: `${reason.text.replace(/\.$/u, "")}. ${rounding}` } : reason,
    );
  const unknowns = parts.flatMap((part) => part.unknownText ?? []);
  const anomalies = reasons.map(({ anomalyType = FAILED_CHECK, text, calls = [] }) =>
    ednMap({ type: Keyword.of(anomalyType), message: text, ops: calls.map(completionToEdn) }),
  );
  return {
    validity,
    validText: parts.map((part) => part.validText).join(", and "),
    unknownText: hasSuccess ? unknowns[0] : "no operation succeeded",
    caveats: [...unknowns, ...parts.flatMap((part) => part.caveats ?? [])],
    isOutOfBudget: unknowns.length > 0,
    reasons,
    toEdn: () => ednMap({ "valid?": validityToEdn(validity), anomalies }),
  };
}

/**
 * Before a failure counts, the history must fail again, and the last history that passed must pass
 * again. A `check` that keeps state between calls would otherwise fail a search's second run.
 */
function withPurityTest(checker: Checker, code: UserCode): Checker {
  let passed: { readonly input: WorkloadInput; readonly verdict: PartialVerdict } | undefined;
  const repeat = (input: WorkloadInput, first: PartialVerdict): void => {
    const again = checker(input);
    if (again.validity === first.validity) return;
    code.run("check", () => {
      throw impurity("the result for one history", summarise(first), summarise(again));
    });
  };
  return (input) => {
    const verdict = checker(input);
    if (verdict.validity === true) passed = { input, verdict };
    else {
      repeat(input, verdict);
      if (passed !== undefined) repeat(passed.input, passed.verdict);
    }
    return verdict;
  };
}

function summarise({ reasons: [reason] }: PartialVerdict): string {
  return reason === undefined ? "a pass" : `"${reason.text}"`;
}

function runCheck(
  check: NonNullable<Definition["check"]>,
  input: WorkloadInput,
  code: UserCode,
): PartialVerdict {
  const byOperation = toClientOperations(input);
  const validText = "the workload's check passed";
  return code.run("check", () => {
    const result = check([...byOperation.keys()]);
    if (result === undefined || result === null) return { validity: true, validText, reasons: [] };
    const { message, operations = [] } = isRecord(result) ? result : {};
    if (typeof message !== "string" || !Array.isArray(operations)) {
      throw new Error(
        `it must return { message, operations } or nothing, but returned ${inspect(result)}`,
      );
    }
    const calls = operations.map((operation) => {
      const call = byOperation.get(operation);
      if (call !== undefined) return call;
      throw new Error(
        `it returned ${inspect(operation)}, which is not one of the operations that it was given`,
      );
    });
    const summary = excerpt(message, MAX_MESSAGE_LENGTH);
    const text =
      calls.length === 0
        ? summary
        : `${summary.replace(/\.$/u, "")}: ${formatList(calls.map(describeCall))}.`;
    return { validity: false, validText, reasons: [{ text, anomalyType: FAILED_CHECK, calls }] };
  });
}
