/** Compares a register that is written as a model with the built-in lin-kv checker. */

import { expect, test } from "bun:test";
import { type Validity } from "../../../src/harness/checkers/validity.ts";
import { fromJson, toJson } from "../../../src/harness/history/edn.ts";
import { type Operation } from "../../../src/harness/history/history.ts";
import { Random } from "../../../src/harness/run/random.ts";
import { type WorkloadName } from "../../../src/harness/workloads/index.ts";
import { LIN_KV } from "../../../src/harness/workloads/lin-kv.ts";
import { asArray } from "../../../src/harness/workloads/requests.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { checkWorkload, parseShorthand } from "../verdict/histories.ts";
import { readRecorded } from "../verdict/recorded.ts";
import { loadSource, withMembers } from "./files.ts";

const directory = emptyDirectory();

const REGISTER = withMembers(`
  generate: () => ({ type: "read", key: 0 }),
  model: {
    initial: null,
    partition: ({ key }) => key,
    step(state, { type, value, from, to }) {
      if (type === "read") return { state, reply: { type: "read_ok", value: state } };
      if (type === "write") return { state: value, reply: { type: "write_ok" } };
      if (Bun.deepEquals(state, from)) return { state: to, reply: { type: "cas_ok" } };
      return { state, reply: { type: "error", code: 22 } };
    },
  }`);

/**
 * Converts a lin-kv history. lin-kv accepts a read of null in any state, so `isLenient` records
 * such a read as failed.
 */
function convert(history: readonly Operation[], isLenient: boolean): Operation[] {
  return history.map((operation) => {
    const { process, type, f } = operation;
    if (typeof process !== "number") return operation;
    const pair = toJson(operation.value);
    if (type !== "ok") return { ...operation, value: fromJson(LIN_KV.requests.toBody(f, pair)) };
    const [, value] = asArray(pair);
    if (isLenient && f === "read" && value === null) return { ...operation, type: "fail" };
    return { ...operation, value: fromJson({ type: `${f}_ok`, ...(f === "read" && { value }) }) };
  });
}

function checkAsModel(
  register: WorkloadName,
  history: readonly Operation[],
  isLenient: boolean,
): Validity {
  const { validity, unknownText } = checkWorkload(register, convert(history, isLenient));
  // lin-kv leaves this rule to the workload-independent checks.
  return unknownText === "no operation succeeded" ? true : validity;
}

test("agrees on the recorded histories, except where a read returns null after a write", () => {
  const register = loadSource(directory, REGISTER);
  const recorded = readRecorded("lin-kv");
  const differing = (isLenient: boolean): string[] =>
    recorded
      .filter(
        ({ history }) =>
          checkAsModel(register, history, isLenient) !== checkWorkload("lin-kv", history).validity,
      )
      .map(({ name }) => name);
  expect(differing(true)).toEqual([]);
  expect(differing(false)).toEqual(["read-nil-after-write"]);
});

/** Four clients use a register that sometimes times out, and now and then returns a wrong value. */
function generateHistory(random: Random): readonly Operation[] {
  const lines: string[] = [];
  const completions = new Map<number, string>();
  let state = "nil";
  for (let step = 0; step < 80; step++) {
    const process = random.below(4);
    const completion = completions.get(process);
    if (completion !== undefined) {
      lines.push(completion);
      completions.delete(process);
      continue;
    }
    const f = random.pick(["read", "write", "cas"]);
    const [from, to] = [`${random.below(3)}`, `${random.below(3)}`];
    const argument = { write: to, cas: `[${from} ${to}]` }[f];
    const isLost = random.chance(0.15);
    const isApplied = (f !== "cas" || state === from) && !(isLost && random.chance(0.5));
    if (isApplied && f !== "read") state = to;
    const type = isLost ? "info" : isApplied ? "ok" : "fail";
    lines.push(`${process} invoke ${f} [0 ${argument ?? "nil"}]`);
    completions.set(
      process,
      `${process} ${type} ${f} [0 ${argument ?? (random.chance(0.3) ? to : state)}]`,
    );
  }
  return parseShorthand(lines.join("\n"));
}

test("agrees on generated histories", () => {
  const register = loadSource(directory, REGISTER);
  const random = new Random(1, "histories");
  const histories = Array.from({ length: 100 }, () => generateHistory(random));
  const expected = histories.map((history) => checkWorkload("lin-kv", history).validity);
  expect(histories.map((history) => checkAsModel(register, history, true))).toEqual(expected);
  expect(new Set(expected)).toEqual(new Set([true, false]));
});
