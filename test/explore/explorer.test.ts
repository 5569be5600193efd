/**
 * Tests the explorer itself, mostly against broadcast strategies with known flaws. The explorer
 * runs a small cluster under many schedules. A schedule is a list of deviations, each of which is a
 * fault at a numbered step of an otherwise fault-free run. A scenario name such as "relay 2" gives
 * the cluster's strategy and its number of nodes.
 */

import { describe, expect, test } from "bun:test";
import { formatDeviations, DEVIATION_KINDS, parseDeviations } from "./deviations.ts";
import { describeSchedule } from "./describe.ts";
import { explore } from "./explorer.ts";
import { runSchedule } from "./schedule.ts";
import { findScenario } from "./scenarios.ts";
import { shrink } from "./shrink.ts";
import { walk } from "./walk.ts";

describe("the explorer finds the known flaws of the tutorial strategies", () => {
  test.each(["relay 2", "flood 2"])("%s loses a value if one message is dropped", (name) => {
    const { failures, schedules } = explore(findScenario(name), { deviations: 1 });
    expect(failures).toHaveLength(1);
    expect(formatDeviations(failures[0]?.deviations ?? [])).toBe("1 drop");
    expect(failures[0]?.text).toStartWith("Not converged after 5600 ms: n1 has 2 3, n2 has 1 2 3");
    expect(schedules).toBeLessThan(20);
  });

  test("`local` never converges and `storm` never quiesces, even without deviations", () => {
    expect(runSchedule(findScenario("local 2"), []).failure).toStartWith("Not converged");
    expect(runSchedule(findScenario("storm 2"), []).failure).toStartWith(
      "The cluster did not quiesce",
    );
  });

  test.each(["retry 2", "resend 2"])(
    "%s loses values that a killed node had acknowledged",
    (name) => {
      const scenario = findScenario(name);
      const kinds = [...scenario.kinds, "kill" as const];
      const { failures } = explore({ ...scenario, kinds }, { deviations: 1 });
      expect(failures[0]?.deviations.map(({ kind }) => kind)).toEqual(["kill"]);
    },
  );
});

describe("a schedule", () => {
  test("is described step by step, with a command to reproduce it", () => {
    const text = describeSchedule(findScenario("relay 2"), [{ step: 1, kind: "drop" }]);
    expect(text.split("\n")).toEqual([
      "    0      0 ms  c1 → n2  broadcast 1",
      "    1    100 ms  n2 → n1  broadcast 1  (drop: the message is lost)",
      "    2    150 ms  c1 → n1  broadcast 2",
      "    3    250 ms  n1 → n2  broadcast 2",
      "    4    450 ms  c1 → n2  broadcast 3",
      "    5    550 ms  n2 → n1  broadcast 3",
      "    6   1000 ms  n1 runs its timers",
      "    7   1000 ms  n2 runs its timers",
      "Not converged after 5600 ms: n1 has 2 3, n2 has 1 2 3; expected 1 2 3",
      'repeat: bun test/explore.ts --repeat "relay 2: 1 drop"',
    ]);
  });

  test("round-trips through its text form, and invalid text is rejected", () => {
    const deviations = DEVIATION_KINDS.map((kind, step) => `${step} ${kind}`).join(", ");
    expect(formatDeviations(parseDeviations(deviations))).toBe(deviations);
    expect(parseDeviations("nothing")).toEqual([]);
    expect(() => parseDeviations("3 drops")).toThrow('Invalid deviation "3 drops"');
    expect(() => findScenario("tree 99")).toThrow(
      'Unknown scenario "tree 99". Choose one of: tree 2',
    );
  });

  test("is shrunk by removing deviations, making them milder and moving them earlier", () => {
    const deviations = parseDeviations("0 behind, 2 part");
    expect(runSchedule(findScenario("relay 2"), deviations).failure).toBeDefined();
    expect(formatDeviations(shrink(findScenario("relay 2"), deviations))).toBe("1 drop");
  });

  test("is not applicable if a deviation's step does not exist or is of the wrong kind", () => {
    expect(runSchedule(findScenario("relay 2"), [{ step: 500, kind: "drop" }]).isApplicable).toBe(
      false,
    );
    expect(runSchedule(findScenario("relay 2"), [{ step: 0, kind: "drop" }]).isApplicable).toBe(
      false,
    );
  });

  test("can be sampled at random, with the requested number of deviations", () => {
    for (const name of ["tree 2", "mistaken 2", "retry 2"]) {
      let left = 5;
      const { schedules, failures } = walk(findScenario(name), 3, 1, () => left-- > 0);
      expect(failures).toEqual([]);
      expect(schedules).toBeGreaterThanOrEqual(15);
    }
    const { failures } = walk(findScenario("relay 2"), 3, 1, () => true);
    expect(failures).toHaveLength(1);
  });

  test("gives the same run every time", () => {
    const deviations = parseDeviations("5 down, 20 late");
    const first = describeSchedule(findScenario("tree 3"), deviations);
    expect(describeSchedule(findScenario("tree 3"), deviations)).toBe(first);
  });
});
