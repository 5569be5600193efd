/**
 * Explores the strategies other than `tree`, with one fault ("deviation") per run.
 * `bun test/explore.ts` goes further, with two deviations and four nodes.
 */

import { describe, expect, test } from "bun:test";
import { describeFailures } from "./describe.ts";
import { explore } from "./explorer.ts";
import { RELIABLE_SCENARIOS, findScenario } from "./scenarios.ts";

const NAMES = RELIABLE_SCENARIOS.filter(
  ({ strategy, nodes }) => strategy !== "tree" && nodes < 4,
).map(({ name }) => name);

describe("direct, retry and resend", () => {
  test.each(NAMES)("%s meets its guarantees in every schedule with one deviation", (name) => {
    expect(describeFailures(explore(findScenario(name), { deviations: 1 }))).toEqual([]);
  });
});
