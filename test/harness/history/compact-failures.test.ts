import { expect, test } from "bun:test";
import { join } from "node:path";
import { makeNodeResolver } from "../../../src/harness/history/calls.ts";
import { compactOperation, type Operation } from "../../../src/harness/history/history.ts";
import { ReadStore } from "../../../src/harness/history/reads.ts";
import { decodeOutcome, encodeOutcome } from "../../../src/harness/pool/outcome-codec.ts";
import { type Outcome } from "../../../src/harness/run/outcome.ts";
import { openHistory, writeHistory } from "../../../src/harness/store/run-writer.ts";
import { readHistoryFile } from "../../../src/harness/store/history-reader.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { checkRun } from "../../../src/harness/verdict/checked-run.ts";
import { type Failure } from "../../../src/harness/workloads/failure.ts";
import { completeOptions } from "../../../src/harness/workloads/test-options.ts";
import { emptyDirectory } from "../../support/directory.ts";
import fc from "../../support/properties.ts";
import { parseShorthand } from "../verdict/histories.ts";

const directory = emptyDirectory();

const OPTIONS = completeOptions({ workload: "broadcast", nodes: ["n0", "n1"], concurrency: 4 });

/** Reads return any of a few values, in any order and any number of times. */
const list = fc.array(fc.constantFrom("0", "1", "2", "3", '"1"', "nil"), { maxLength: 6 });
const step = fc.tuple(fc.nat(3), fc.oneof(fc.nat(3), list));

/** A process's step starts an operation, which its next step completes, so operations overlap. */
const histories = fc
  .tuple(fc.array(step, { maxLength: 24, size: "max" }), list, list)
  .map(([steps, ...finals]) => {
    const pending = new Map<number, string>();
    const lines = steps.map(([process, action]) => {
      const completion = pending.get(process);
      if (pending.delete(process)) return completion;
      const isAdd = typeof action === "number";
      pending.set(
        process,
        `${process} ok ${isAdd ? `broadcast ${action}` : `read [${action.join(" ")}]`}`,
      );
      return `${process} invoke ${isAdd ? `broadcast ${action}` : "read nil"}`;
    });
    const finalReads = finals.flatMap((values, process) => [
      `${process} invoke read nil |:final? true`,
      `${process} ok read [${values.join(" ")}] |:final? true`,
    ]);
    return parseShorthand([...lines, ...pending.values(), ...finalReads].join("\n"));
  });

function failuresOf(history: readonly Operation[]): readonly Failure[] {
  return failuresIn(checkRun(history, { end: "complete", judgedWith: OPTIONS }));
}

test("a set's history has the same failures in every form in which it is kept or sent", async () => {
  const path = join(directory, "history.edn");
  const resolveNode = makeNodeResolver(OPTIONS.nodes, OPTIONS.concurrency);
  const seen = new Set<string>();
  const property = fc.asyncProperty(histories, async (full) => {
    const store = new ReadStore();
    const compact = full.map((entry) =>
      compactOperation(entry, resolveNode(Number(entry.process)), store),
    );
    const sent = decodeOutcome(
      encodeOutcome({ history: compact } as unknown as Outcome),
      OPTIONS,
    ).history;
    writeHistory(path, compact);
    const expanded = await readHistoryFile(path, resolveNode);
    const files = openHistory(directory, "compact");
    for (const [index, entry] of full.entries()) files.operation(entry, compact[index]!);
    files.close();
    const stored = await readHistoryFile(path, resolveNode);

    const expected = failuresOf(full);
    for (const form of [compact, sent, expanded, stored])
      expect(failuresOf(form)).toEqual(expected);
    for (const { title } of expected) seen.add(title);
  });
  await fc.assert(property, { numRuns: 150 });
  expect(seen).toEqual(
    new Set(["phantom value", "duplicated value", "lost value", "vanished value"]),
  );
});
