import { expect, test } from "bun:test";
import { makeNode } from "../../../src/broadcast/make-node.ts";
import { parseScenario } from "../../../src/tester/run/faults/scenario.ts";
import { completeOptions, nodeNames } from "../../../src/tester/workloads/test-options.ts";
import { failuresIn } from "../../../src/tester/shrink/set-failure.ts";
import { guessesFor } from "../../../src/tester/shrink/plans.ts";
import { checkHistory } from "../../../src/tester/verdict/verdict.ts";
import { runVirtual } from "../../../src/tester/virtual.ts";

test("what died with its node counts only for nodes that promise to keep it, and one node can show it", async () => {
  const nodes = nodeNames(1);
  const scenario = parseScenario("0s broadcast 7 at n0; 1s kill n0", nodes);
  const options = completeOptions({ nodes, scenario, rate: 0, timeLimitSeconds: 2 });
  const { history } = await runVirtual(options, (host) => makeNode(host, { strategy: "relay" }));
  const failuresOf = (isDurable: boolean) => {
    const judgedWith = { ...options, isDurable };
    return failuresIn({
      run: { end: "complete", judgedWith },
      history,
      verdict: checkHistory(history, judgedWith),
    });
  };
  expect(failuresOf(false)).toEqual([]);
  const text = "Value 7 was lost when every node that had it was killed";
  expect(failuresOf(true)).toEqual([{ kind: "missing", value: 7, text }]);
  const run = { ...options, history, values: [7] };
  expect(guessesFor(run).map((plan) => plan.nodes)).toContainEqual(nodes);
});
