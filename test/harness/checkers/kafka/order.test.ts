import { describe, expect, test } from "bun:test";
import { EdnMap, EdnSet, Keyword, type Edn } from "../../../../src/harness/history/edn.ts";
import { type Operation } from "../../../../src/harness/history/history.ts";
import { Random } from "../../../../src/harness/run/random.ts";
import { pairCalls, isCompleted } from "../../../../src/harness/history/calls.ts";
import { findCycles } from "../../../../src/harness/checkers/kafka/order.ts";
import {
  isSendOrPoll,
  parseKafkaOperations,
  getMessages,
  type KafkaOperation,
} from "../../../../src/harness/checkers/kafka/log.ts";

const OUTCOMES = ["ok", "ok", "ok", "info", "fail"] as const;

/**
 * Generates randomly interleaved sends and polls. Some polls return a message that has not been
 * sent yet, which creates a dependency cycle.
 */
function randomOperations(random: Random): KafkaOperation[] {
  const count = 2 + random.below(14);
  const values = Array.from({ length: count }, (_, value) => value);
  const isSend = values.map(() => random.chance(0.5));
  const sent = values.filter((value) => isSend[value]);
  const events = random.shuffle([...values, ...values]);
  const invoked = new Set<number>();
  const history = events.map((process, index): Operation => {
    const type = invoked.has(process) ? random.pick(OUTCOMES) : "invoke";
    invoked.add(process);
    const f = isSend[process] ? "send" : "poll";
    const polled = sent.filter(() => random.chance(0.2)).map((value): Edn => [value, value]);
    const details: Edn[] = isSend[process]
      ? ["k", type === "ok" ? [process, process] : process]
      : type === "invoke"
        ? []
        : [new EdnMap([["k", polled]])];
    return { index, timeNs: index, type, process, f, value: [[Keyword.of(f), ...details]] };
  });
  return parseKafkaOperations(pairCalls(history));
}

/**
 * The reference implementation of `findCycles`. It computes the transitive closure of the
 * dependency graph, and returns each strongly connected component with more than one operation.
 */
function bruteForceComponents(operations: readonly KafkaOperation[]): string[] {
  const nodes = operations.filter(isSendOrPoll);
  const reaches = nodes.map((left) =>
    nodes.map((right) => {
      const isRead = getMessages(right).some(({ send }) => send === left && right.kind === "poll");
      const isEarlier = left.completion.index < right.invocation.index && isCompleted(right);
      return isRead || (left.type === "ok" && isEarlier);
    }),
  );
  for (const [via, fromVia] of reaches.entries()) {
    for (const row of reaches) {
      if (row[via]) for (const [to, isReached] of fromVia.entries()) row[to] ||= isReached;
    }
  }
  const components = nodes.map((_, i) =>
    nodes.filter((_, j) => reaches[i]?.[j] && reaches[j]?.[i]),
  );
  const texts = components.filter(({ length }) => length > 1).map((ops) => formatIndexes(ops));
  return [...new Set(texts)].toSorted();
}

function formatIndexes(operations: readonly KafkaOperation[]): string {
  return operations.map(({ completion }) => completion.index).join(" ");
}

describe("findCycles", () => {
  test("finds the same components as a brute-force search", () => {
    let found = 0;
    for (let seed = 0; seed < 1000; seed++) {
      const operations = randomOperations(new Random(seed, "cycles"));
      const components = findCycles(operations).flatMap(({ toEdn }) => {
        const result = toEdn();
        const indexes = result instanceof EdnMap ? result.get("scc") : undefined;
        return indexes instanceof EdnSet ? [indexes.items.join(" ")] : [];
      });
      expect([seed, ...components.toSorted()]).toEqual([seed, ...bruteForceComponents(operations)]);
      found += components.length;
    }
    expect(found).toBeGreaterThan(200);
  });
});
