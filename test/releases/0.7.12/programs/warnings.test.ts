import { expect, test } from "bun:test";
import { nodeNames, simulate } from "eddy/testing";
import { makeNode } from "../../common/programs/g-set.ts";

test("onWarning receives simulate's warnings", async () => {
  const warnings: string[] = [];
  const { problems } = await simulate(
    { workload: "g-set", nodes: nodeNames(3), rate: 20, timeLimitSeconds: 1, seed: 1 },
    (host) => {
      clearTimeout(setTimeout(() => {}, 1));
      return makeNode(host);
    },
    { onWarning: (text) => void warnings.push(text) },
  );
  expect(problems).toEqual([]);
  expect(warnings).toHaveLength(1);
});
