/** A search does not pass a node that never served one type of operation. */

import { describe, expect, test } from "bun:test";
import { Coverage } from "../../../src/harness/fuzz/coverage.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { inProcessPool, runTrial } from "../../support/runs.ts";
import { search } from "../../support/search.ts";
import { scriptedSpec } from "../../support/spec.ts";
import { ask, logNode, send } from "../triage/log-node.ts";

const directory = emptyDirectory();

const KAFKA = "-w kafka --node-count 1";

const refusesAssign = logNode({ rejects: ({ type }) => type === "list_committed_offsets" });
const ASSIGN = ask({ type: "assign", keys: ["a"] });

test("a type is failing from its 100th request until one succeeds, across runs", async () => {
  // The run also has a final crash, which fails, and a final assign, which succeeds.
  const spec = scriptedSpec(KAFKA, send("a", 1), ASSIGN);
  const refused = await runTrial(spec, refusesAssign);
  const coverage = new Coverage();
  for (let count = 0; count < 99; count++) coverage.record(refused);
  expect(coverage.failingTypes).toEqual([]);
  coverage.record(refused);
  expect(coverage.failingTypes).toEqual(["assign"]);
  coverage.record(await runTrial(spec, logNode()));
  coverage.record(refused);
  expect(coverage.failingTypes).toEqual([]);
});

describe("a search", () => {
  const SEARCH = `${KAFKA} --time-limit 2 --test-count 150`;

  test("is unknown if every assign fails, and names its request", async () => {
    const { exitCode, text, json } = await search(
      SEARCH,
      inProcessPool(() => refusesAssign),
    );
    expect(exitCode).toBe(2);
    expect(json).toMatchObject({ "valid?": "unknown", finding: null });
    expect(text).toStartWith("Unknown: ");
    expect(text).toContain(
      "No assign succeeded in any run. That operation uses list_committed_offsets.",
    );
  });

  test("is unknown if every commit fails, although empty polls succeed", async () => {
    const node = logNode({ rejects: ({ type }) => type === "commit_offsets" });
    const { exitCode, text } = await search(
      SEARCH,
      inProcessPool(() => node),
    );
    expect(exitCode).toBe(2);
    expect(text).toContain(
      "No poll succeeded in any run, except polls that returned nothing. That operation uses poll and commit_offsets.",
    );
  });

  test.each([
    [[], 0, "Valid"],
    [[ASSIGN], 2, "No operation succeeded in any run, except polls that returned nothing."],
  ])("of an empty poll and the refused steps %j exits with %d", async (steps, code, sentence) => {
    const path = `${directory}/steps.txt`;
    await Bun.write(path, [ask({ type: "poll" }), ...steps].join("\n"));
    const args = `${KAFKA} --rate 0 --latency 0 --test-count 1 --scenario ${path}`;
    const { exitCode, text } = await search(
      args,
      inProcessPool(() => refusesAssign),
    );
    expect([exitCode, text]).toEqual([code, expect.stringContaining(sentence)]);
  });

  test("passes a node that is slow to assign, and mostly refuses", async () => {
    let assignCount = 0;
    const node = logNode({
      delayMs: ({ type }) => (type === "list_committed_offsets" ? 1000 : 0),
      rejects: ({ type }) => type === "list_committed_offsets" && ++assignCount % 10 !== 0,
    });
    const { exitCode } = await search(
      SEARCH,
      inProcessPool(() => node),
    );
    expect(assignCount).toBeGreaterThan(100);
    expect(exitCode).toBe(0);
  });

  test("passes a scenario whose requests of one type all fail", async () => {
    const path = `${directory}/steps.txt`;
    await Bun.write(path, [send("a", 1), ...Array(100).fill(ASSIGN)].join("\n"));
    const args = `${KAFKA} --rate 0 --latency 0 --test-count 1 --scenario ${path}`;
    const { exitCode, coverage, text } = await search(
      args,
      inProcessPool(() => refusesAssign),
    );
    expect([exitCode, coverage.failingTypes]).toEqual([0, ["assign"]]);
    expect(text).not.toContain("succeeded");
  });
});
