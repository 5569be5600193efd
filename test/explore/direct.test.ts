/**
 * Checks the reliable strategies other than `tree` in every schedule that has one injected fault
 * ("deviation"). A schedule is one run of a small cluster, with a particular order of events.
 * `bun test/explore.ts` goes further, with two deviations and four nodes.
 */

import { describe, expect, test } from "bun:test";
import { describeFailures } from "./describe.ts";
import { explore } from "./explorer.ts";
import { RELIABLE_SCENARIOS, findScenario } from "./scenarios.ts";

const NAMES = RELIABLE_SCENARIOS.filter(
  ({ strategy, nodes }) => strategy !== "tree" && nodes < 4,
).map(({ name }) => name);

describe("the direct, retry and resend strategies", () => {
  test.each(NAMES)("%s meets its guarantees in every schedule with one deviation", (name) => {
    expect(describeFailures(explore(findScenario(name), { deviations: 1 }))).toEqual([]);
  });
});
