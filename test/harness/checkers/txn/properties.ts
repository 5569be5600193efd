/**
 * Properties of the transaction checkers on random histories: they report no false positives at any
 * isolation level, agree with a brute-force search on small histories, and detect injected
 * anomalies.
 */

import {
  Keyword,
  isEqual,
  isVector,
  toMapKey,
  readEdn,
  type Edn,
} from "../../../../src/harness/history/edn.ts";
import { type Operation } from "../../../../src/harness/history/history.ts";
import { Random } from "../../../../src/harness/run/random.ts";
import { type WorkloadVerdict } from "../../../../src/harness/checkers/checker.ts";
import { checkWorkload, anomalyTypes } from "../../verdict/histories.ts";
import { parseModels } from "../../../../src/harness/checkers/txn/models.ts";
import { LEVELS, generateHistory, type Level } from "./database.ts";
import { ANOMALY_FIXTURES, type AnomalyFixture } from "./anomaly-fixtures.ts";

const MODELS: Readonly<Record<Level, string>> = {
  "read-uncommitted": "read-uncommitted",
  "read-committed": "read-committed",
  "snapshot-isolation": "strong-snapshot-isolation",
  "strict-serializable": "strong-serializable",
};

function check(
  operations: readonly Operation[],
  write: "append" | "w",
  model: string,
): WorkloadVerdict {
  const workload = write === "append" ? "txn-list-append" : "txn-rw-register";
  return checkWorkload(workload, operations, { consistencyModels: parseModels(model) });
}

/**
 * Returns true if the verdict reports an anomaly. The checker also lists an empty dependency graph
 * among the anomalies, but that only means that there was nothing to check, so it is ignored here.
 */
function hasAnomaly(verdict: WorkloadVerdict): boolean {
  return anomalyTypes(verdict).some((type) => type !== "empty-transaction-graph");
}

/** Checks all three properties for one seed, and describes each failure. */
export function checkSeed(seed: number): string[] {
  return [
    ...checkIsolationLevels(seed),
    ...checkAgainstBruteForce(seed),
    ...checkInjectedAnomaly(seed),
  ];
}

/**
 * Generates a history at one isolation level. The checker must find no anomaly at that level or at
 * any weaker one.
 */
export function checkIsolationLevels(seed: number): string[] {
  const random = new Random(seed, "levels");
  const write = random.pick(["append", "w"] as const);
  const level = random.pick(LEVELS);
  const transactionCount = 10 + random.below(30);
  const processCount = 2 + random.below(6);
  const options = { level, write, transactionCount, processCount, keyCount: 1 + random.below(5) };
  const operations = generateHistory(random, { ...options, losesReplies: true });
  const allowed = LEVELS.slice(0, LEVELS.indexOf(level) + 1);
  return allowed.flatMap((weaker) => {
    const verdict = check(operations, write, MODELS[weaker]);
    const types = anomalyTypes(verdict).join(", ");
    return hasAnomaly(verdict)
      ? [`${write} at ${level} was reported to violate ${weaker}: ${types}`]
      : [];
  });
}

/**
 * Compares the checker with a search of all serial orders. A final read of every list reveals the
 * full version order, so the checker must accept a list history if and only if that history has a
 * serial order. Reads of registers reveal less, so the checker may miss an anomaly in a register
 * history. Even so, the checker must never reject a register history that has a serial order.
 */
export function checkAgainstBruteForce(seed: number): string[] {
  const random = new Random(seed, "orders");
  const write = random.pick(["append", "w"] as const);
  const level = random.pick(LEVELS);
  const options = { level, write, transactionCount: 2 + random.below(4), processCount: 3 };
  const generated = generateHistory(random, { ...options, keyCount: 2, losesReplies: false });
  const operations = [...generated, ...finalRead(generated)];
  return ["serializable", "strong-serializable"].flatMap((model) => {
    const verdict = check(operations, write, model);
    const isSerializable = hasSerialOrder(operations, model === "strong-serializable");
    const isCorrect = isSerializable ? !hasAnomaly(verdict) : write === "w" || hasAnomaly(verdict);
    const types = anomalyTypes(verdict).join(", ");
    const text = isSerializable ? `is ${model}` : `is not ${model}`;
    return isCorrect ? [] : [`${write} at ${level} ${text}, but the checker reported [${types}]`];
  });
}

/** Returns the invocation and completion of a final transaction that reads both keys. */
function finalRead(operations: readonly Operation[]): Operation[] {
  const state = new Map<number | string, Edn>();
  const keys = [0, 1];
  // In the database that generated the history, a transaction holds its write locks until it
  // finishes. Completion order is therefore commit order.
  for (const { type, value } of operations) if (type === "ok") apply(state, value);
  const read = (hasResults: boolean): Edn =>
    keys.map((key) => [Keyword.of("r"), key, hasResults ? (state.get(key) ?? null) : null]);
  const index = operations.length;
  const common = { timeNs: 1e6 * index, process: 99, f: "txn" };
  return [
    { ...common, index, type: "invoke", value: read(false) },
    { ...common, index: index + 1, type: "ok", value: read(true) },
  ];
}

/** Applies a transaction to `state`. Returns false if one of its reads disagrees with `state`. */
function apply(state: Map<number | string, Edn>, transaction: Edn): boolean {
  if (!isVector(transaction)) return false;
  return transaction.every((mop) => {
    if (!isVector(mop)) return false;
    const [f = null, key = null, value = null] = mop;
    const before = state.get(toMapKey(key)) ?? null;
    if (f === Keyword.of("r")) return isEqual(before, value);
    const isList = f === Keyword.of("append");
    state.set(toMapKey(key), isList ? [...(isVector(before) ? before : []), value] : value);
    return true;
  });
}

/** Tries every serial order of the committed transactions. `isStrict` enforces real-time order. */
function hasSerialOrder(operations: readonly Operation[], isStrict: boolean): boolean {
  const invokedAt = new Map<number | string, number>();
  const committed: { value: Edn; from: number; to: number }[] = [];
  for (const { type, process, value, index } of operations) {
    if (type === "invoke") invokedAt.set(process, index);
    if (type === "ok") committed.push({ value, from: invokedAt.get(process) ?? 0, to: index });
  }
  const search = (state: ReadonlyMap<number | string, Edn>, remaining: typeof committed): boolean =>
    remaining.length === 0 ||
    remaining.some((next) => {
      if (isStrict && remaining.some((other) => other.to < next.from)) return false;
      const after = new Map(state);
      return (
        apply(after, next.value) &&
        search(
          after,
          remaining.filter((other) => other !== next),
        )
      );
    });
  return search(new Map(), committed);
}

/** Inserts a known anomaly into a history that has none, and expects the checker to report it. */
export function checkInjectedAnomaly(seed: number): string[] {
  const random = new Random(seed, "plants");
  const fixture = random.pick(ANOMALY_FIXTURES);
  const options = {
    level: "strict-serializable",
    write: fixture.write,
    transactionCount: 30,
  } as const;
  const generated = generateHistory(random, {
    ...options,
    processCount: 4,
    keyCount: 3,
    losesReplies: true,
  });
  const position = random.below(generated.length + 1);
  const injected = [
    ...generated.slice(0, position),
    ...parseFixture(fixture),
    ...generated.slice(position),
  ];
  const operations = injected.map((operation, index) => ({ ...operation, index }));
  const verdict = check(operations, fixture.write, fixture.model);
  const types = anomalyTypes(verdict);
  // Real-time edges can pull other transactions into the strongly connected component of the
  // injected cycle, and the checker may then find a different type of cycle. Accept any type for
  // the real-time fixtures.
  const hasExpectedType =
    fixture.type.endsWith("-realtime") || types.some((type) => type === fixture.type);
  if (verdict.validity === false && hasExpectedType) return [];
  return [
    `${fixture.write}: injected ${fixture.type} at ${position}, but found [${types.join(", ")}]`,
  ];
}

/** Parses a fixture's operations, with process numbers that the random history does not use. */
function parseFixture({ lines }: AnomalyFixture): Operation[] {
  return lines.map((line) => {
    const [, process = "", type = "", value = ""] = /^(\d) (\w+) (.*)$/.exec(line) ?? [];
    const known = (["invoke", "ok", "fail", "info"] as const).find((other) => other === type);
    if (known === undefined) throw new Error(`Malformed fixture line: ${line}`);
    const operation = { timeNs: 0, type: known, process: 1000 + Number(process), f: "txn" };
    return { ...operation, index: 0, value: readEdn(value) };
  });
}
