import { expect, test } from "bun:test";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { toArgs } from "../../../src/harness/args.ts";
import { builtInBackend } from "../../../src/harness/clusters/in-process/backend.ts";
import { findGaps, suggestSeconds } from "../../../src/harness/fuzz/gaps.ts";
import { Schedule } from "../../../src/harness/fuzz/schedule.ts";
import { builtInNode, withClock } from "../../../src/harness/spec.ts";
import { runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";

const parse = (line: string) => parseFuzzArgs(`--seed 1 ${line}`.split(" "))!;

const ALL_FAULTS = ["partition", "kill", "pause", "one-way", "loss", "duplicate"];

test.each([
  ["--challenge 3b", true, ["burst"]],
  ["--challenge 3b", false, []],
  ["--challenge 3b --rate 5", true, []],
  ["--challenge 3d", true, ["partition", "burst", "long-partition"]],
  ["--challenge 3c --node-count 1", false, []],
  ["--challenge 3c --time-limit 3", false, ["partition"]],
  ["--challenge 3c --rate 5", false, ["partition", "long-partition"]],
  ["--challenge 3c --partition-kinds one", false, ["partition"]],
  [`--nemesis ${ALL_FAULTS.join(",")}`, false, [...ALL_FAULTS, "long-partition"]],
])("with %s and real time %p, the first runs cover %j", async (line, hasRealTime, names) => {
  const schedule = new Schedule(parse(line).space, hasRealTime);
  expect(schedule.basics.map(({ name }): string => name).toSorted()).toEqual(names.toSorted());
  for (const [index, basic] of schedule.basics.entries()) {
    const { spec, needsRealTime } = schedule.at(index);
    expect(parseSpec(toArgs(spec))).toEqual(spec);
    const run = withClock(spec, needsRealTime ? "real" : "virtual");
    const trial = await runTrial(run, builtInBackend(builtInNode(), false));
    const covered = schedule.basics.filter((other) => other.isCoveredBy(trial));
    const expected = basic.name === "long-partition" ? ["partition", basic.name] : [basic.name];
    expect(covered.map(({ name }): string => name)).toEqual(expect.arrayContaining(expected));
    if (basic.name !== "burst") expect(covered.map(({ name }) => name)).not.toContain("burst");
  }
});

test("the suggested time is enough for the longest run that is missing", () => {
  const options = parse("--challenge 3c --time 5");
  const { basics } = new Schedule(options.space, false);
  const gaps = findGaps(options, basics, 10);
  expect(gaps.map(({ name }) => name)).toEqual(["run-count", "partition", "long-partition"]);
  expect(suggestSeconds(gaps)).toBe(60);
  expect(findGaps(options, [], 20)).toEqual([]);
  expect(findGaps(parse("--test-count 3"), [], 3)).toEqual([]);
});
