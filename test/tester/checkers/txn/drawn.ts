/**
 * Properties of the transaction checkers on random histories: they report no false positives at any
 * isolation level, agree with a brute-force search on small histories, and detect injected anomalies.
 */

import {
  Keyword,
  isEqual,
  isVector,
  keyOf,
  readEdn,
  type Edn,
} from "../../../../src/tester/history/edn.ts";
import { type Operation } from "../../../../src/tester/history/history.ts";
import { Random } from "../../../../src/tester/run/random.ts";
import { type WorkloadVerdict } from "../../../../src/tester/checkers/checker.ts";
import { checked, typesOf } from "../../verdict/histories.ts";
import { parseModels } from "../../../../src/tester/checkers/txn/models.ts";
import { LEVELS, drawHistory, type Level } from "./database.ts";
import { PLANTS, type Plant } from "./plants.ts";

const MODELS: Readonly<Record<Level, string>> = {
  "read-uncommitted": "read-uncommitted",
  "read-committed": "read-committed",
  "snapshot-isolation": "strong-snapshot-isolation",
  "strict-serializable": "strong-serializable",
};

function judge(
  operations: readonly Operation[],
  write: "append" | "w",
  model: string,
): WorkloadVerdict {
  const workload = write === "append" ? "txn-list-append" : "txn-rw-register";
  return checked(workload, operations, { consistencyModels: parseModels(model) });
}

/** Returns true if the verdict reports an anomaly other than an empty graph. */
function isRefuted(verdict: WorkloadVerdict): boolean {
  return typesOf(verdict).some((type) => type !== "empty-transaction-graph");
}

/** Checks all three properties for one seed, and describes each failure. */
export function failuresOf(seed: number): string[] {
  return [...levelFailures(seed), ...orderFailures(seed), ...plantFailures(seed)];
}

export function levelFailures(seed: number): string[] {
  const random = new Random(seed, "levels");
  const write = random.pick(["append", "w"] as const);
  const level = random.pick(LEVELS);
  const transactionCount = 10 + random.below(30);
  const processCount = 2 + random.below(6);
  const drawing = { level, write, transactionCount, processCount, keyCount: 1 + random.below(5) };
  const operations = drawHistory(random, { ...drawing, mayLose: true });
  const allowed = LEVELS.slice(0, LEVELS.indexOf(level) + 1);
  return allowed.flatMap((weaker) => {
    const verdict = judge(operations, write, MODELS[weaker]);
    const types = typesOf(verdict).join(", ");
    return isRefuted(verdict)
      ? [`${write} at ${level} was reported to violate ${weaker}: ${types}`]
      : [];
  });
}

/**
 * A final read of every list reveals the full version order, so the checker must accept a history if
 * and only if it has a serial order. Registers reveal less, so for them only soundness is required:
 * a rejected history must have no serial order.
 */
export function orderFailures(seed: number): string[] {
  const random = new Random(seed, "orders");
  const write = random.pick(["append", "w"] as const);
  const level = random.pick(LEVELS);
  const drawing = { level, write, transactionCount: 2 + random.below(4), processCount: 3 };
  const drawn = drawHistory(random, { ...drawing, keyCount: 2, mayLose: false });
  const operations = [...drawn, ...readOfAll(drawn)];
  return ["serializable", "strong-serializable"].flatMap((model) => {
    const verdict = judge(operations, write, model);
    const isPossible = someOrderExplains(operations, model === "strong-serializable");
    const isRight = isPossible ? !isRefuted(verdict) : write === "w" || isRefuted(verdict);
    const types = typesOf(verdict).join(", ");
    const text = isPossible ? `is ${model}` : `is not ${model}`;
    return isRight ? [] : [`${write} at ${level} ${text}, but the checker reported [${types}]`];
  });
}

function readOfAll(operations: readonly Operation[]): Operation[] {
  const state = new Map<number | string, Edn>();
  const keys = [0, 1];
  // Writers hold their locks until they finish, so completion order is commit order.
  for (const { type, value } of operations) if (type === "ok") apply(state, value);
  const read = (isKnown: boolean): Edn =>
    keys.map((key) => [Keyword.of("r"), key, isKnown ? (state.get(key) ?? null) : null]);
  const index = operations.length;
  const common = { timeNs: 1e6 * index, process: 99, f: "txn" };
  return [
    { ...common, index, type: "invoke", value: read(false) },
    { ...common, index: index + 1, type: "ok", value: read(true) },
  ];
}

/** Applies a transaction to `state`. Returns false if one of its reads does not match. */
function apply(state: Map<number | string, Edn>, transaction: Edn): boolean {
  if (!isVector(transaction)) return false;
  return transaction.every((step) => {
    if (!isVector(step)) return false;
    const [f = null, key = null, value = null] = step;
    const before = state.get(keyOf(key)) ?? null;
    if (f === Keyword.of("r")) return isEqual(before, value);
    const isList = f === Keyword.of("append");
    state.set(keyOf(key), isList ? [...(isVector(before) ? before : []), value] : value);
    return true;
  });
}

/** Tries every serial order of the committed transactions. `isStrict` enforces real-time order. */
function someOrderExplains(operations: readonly Operation[], isStrict: boolean): boolean {
  const began = new Map<number | string, number>();
  const committed: { value: Edn; from: number; to: number }[] = [];
  for (const { type, process, value, index } of operations) {
    if (type === "invoke") began.set(process, index);
    if (type === "ok") committed.push({ value, from: began.get(process) ?? 0, to: index });
  }
  const explains = (state: ReadonlyMap<number | string, Edn>, left: typeof committed): boolean =>
    left.length === 0 ||
    left.some((next) => {
      if (isStrict && left.some((other) => other.to < next.from)) return false;
      const after = new Map(state);
      return (
        apply(after, next.value) &&
        explains(
          after,
          left.filter((other) => other !== next),
        )
      );
    });
  return explains(new Map(), committed);
}

export function plantFailures(seed: number): string[] {
  const random = new Random(seed, "plants");
  const plant = random.pick(PLANTS);
  const drawing = {
    level: "strict-serializable",
    write: plant.write,
    transactionCount: 30,
  } as const;
  const drawn = drawHistory(random, { ...drawing, processCount: 4, keyCount: 3, mayLose: true });
  const place = random.below(drawn.length + 1);
  const planted = [...drawn.slice(0, place), ...operationsOf(plant), ...drawn.slice(place)];
  const operations = planted.map((operation, index) => ({ ...operation, index }));
  const verdict = judge(operations, plant.write, plant.model);
  const types = typesOf(verdict);
  // Real-time edges pull other transactions into the component, which can change the anomaly's type.
  const isNamed = plant.type.endsWith("-realtime") || types.some((type) => type === plant.type);
  if (verdict.validity === false && isNamed) return [];
  return [`${plant.write}: injected ${plant.type} at ${place}, but found [${types.join(", ")}]`];
}

/** Parses a fixture's operations, using process numbers that the random history does not. */
function operationsOf({ lines }: Plant): Operation[] {
  return lines.map((line) => {
    const [, process = "", type = "", value = ""] = /^(\d) (\w+) (.*)$/.exec(line) ?? [];
    const known = (["invoke", "ok", "fail", "info"] as const).find((other) => other === type);
    if (known === undefined) throw new Error(`Malformed fixture line: ${line}`);
    const operation = { timeNs: 0, type: known, process: 1000 + Number(process), f: "txn" };
    return { ...operation, index: 0, value: readEdn(value) };
  });
}
