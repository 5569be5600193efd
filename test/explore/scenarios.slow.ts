import { expect, setDefaultTimeout, test } from "bun:test";
import { describeFailures } from "./describe.ts";
import { explore } from "./explorer.ts";
import { RELIABLE_SCENARIOS } from "./scenarios.ts";

setDefaultTimeout(3_600_000);

test.each([...RELIABLE_SCENARIOS])(
  "$name meets its guarantees in every schedule with up to two deviations",
  (scenario) => expect(describeFailures(explore(scenario, { deviations: 2 }))).toEqual([]),
);
