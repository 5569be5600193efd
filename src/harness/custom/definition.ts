/** Validates a workload file's default export. Bun does not check the file's types. */

import { ErrorCode } from "../../node/errors.ts";
import { type ClientOperation, type WorkloadDefinition } from "../../testing/workload.ts";
import { formatList } from "../history/text.ts";
import { sparingOwnParameter, type SparedStep } from "./third-parameter.ts";
import { type Body, inspect, isRecord, parseRequest, toCanonicalJson } from "./values.ts";

/** A `WorkloadDefinition` whose data is valid. What its functions return is still unchecked. */
export interface Definition {
  readonly name: string;
  readonly generate: (context: Parameters<WorkloadDefinition["generate"]>[0]) => unknown;
  readonly resultCodes: readonly unknown[];
  readonly model: ModelDefinition | undefined;
  readonly check: ((operations: ClientOperation[]) => unknown) | undefined;
  readonly final: Body | undefined;
}

export interface ModelDefinition extends SparedStep {
  /** Canonical JSON. */
  readonly initial: string;
  readonly partition: ((request: Body) => unknown) | undefined;
}

type Members = Readonly<Record<string, unknown>>;

/** Throws if the definition is invalid. */
export function parseDefinition(exported: unknown): Definition {
  if (exported === undefined) {
    throw new Error("the file has no default export. Use: export default defineWorkload({ … })");
  }
  const keys = ["name", "generate", "resultCodes", "model", "check", "final"];
  const members = parseMembers(exported, "the workload", keys);
  const { name, resultCodes = [], model, check, final } = members;
  if (typeof name !== "string") throw new Error(`name must be a string, but is ${inspect(name)}`);
  if (model === undefined && check === undefined) {
    throw new Error("the workload needs a model, a check or both");
  }
  return {
    name,
    generate: parseMethod(members, "generate"),
    resultCodes: parseResultCodes(resultCodes),
    model: model === undefined ? undefined : parseModel(model),
    check: check === undefined ? undefined : parseMethod(members, "check"),
    final: final === undefined ? undefined : parseRequest(final, "final"),
  };
}

function parseModel(model: unknown): ModelDefinition {
  const members = parseMembers(model, "model", ["initial", "step", "partition"]);
  return {
    initial: toCanonicalJson(members["initial"], "model.initial"),
    ...sparingOwnParameter(parseMethod(members, "step")),
    partition: members["partition"] === undefined ? undefined : parseMethod(members, "partition"),
  };
}

/** Rejects unknown keys, because a misspelt `check` would otherwise pass every run. */
function parseMembers(value: unknown, name: string, keys: readonly string[]): Members {
  if (!isRecord(value)) throw new Error(`${name} must be a plain object, but is ${inspect(value)}`);
  const unknown = Object.keys(value).find((key) => !keys.includes(key));
  if (unknown === undefined) return value;
  throw new Error(`${name} has the unknown key "${unknown}". Its keys are ${formatList(keys)}`);
}

function parseMethod(owner: Members, name: string): (...args: unknown[]) => unknown {
  const method = owner[name];
  if (typeof method === "function") return method.bind(owner);
  throw new Error(`${name} must be a function, but is ${inspect(method)}`);
}

function parseResultCodes(codes: unknown): readonly unknown[] {
  if (!Array.isArray(codes) || !codes.every(Number.isInteger)) {
    throw new Error(`resultCodes must be a list of integers, but is ${inspect(codes)}`);
  }
  const indefinite = [ErrorCode.timeout, ErrorCode.crash].find((code) => codes.includes(code));
  if (indefinite === undefined) return [...codes];
  throw new Error(`resultCodes includes ${indefinite}, which means that the result is unknown`);
}
