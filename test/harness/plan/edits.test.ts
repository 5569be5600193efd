import { describe, expect, test } from "bun:test";
import { renumberNodes } from "../../../src/harness/plan/edits.ts";
import { type Plan } from "../../../src/harness/plan/plan.ts";
import { planFromHistory } from "../../../src/harness/plan/recorded-plan.ts";
import { scriptedSpec } from "../../support/spec.ts";

function planOn(first: string, second: string): Plan {
  const spec = scriptedSpec(
    `--nodes ${first},${second} --concurrency 6`,
    `0s cut ${first} from ${second}`,
    `0.1s drop ${second} to ${first}`,
    `0.2s kill ${second}`,
    "1s heal",
  );
  return planFromHistory([], spec);
}

describe("a plan that is renumbered from n0", () => {
  test("keeps its concurrency", () => {
    const { options } = renumberNodes(planOn("n1", "n2"));
    expect(options).toMatchObject({ nodes: ["n0", "n1"], concurrency: 6 });
  });

  test("keeps every fault, under the new names", () => {
    const { faults } = renumberNodes(planOn("n1", "n2"));
    expect(faults).toHaveLength(4);
    expect(faults).toEqual(planOn("n0", "n1").faults);
  });
});
