import { expect, test } from "bun:test";
import { parsePlayArgs, playArgGroups } from "../../../src/cli/play/arguments.ts";
import { formatScenario } from "../../../src/harness/run/faults/scenario.ts";

test.each([
  "--latency 0 --recovery 10 --topology grid --rate 5",
  "--challenge 5a --concurrency 1n",
  "--challenge 3c --nemesis partition",
  "--virtual --no-jitter",
  "--nodes a,b",
])("the command that reopens a run describes the same run: %s", (options) => {
  const { initial, node } = parsePlayArgs([...options.split(" "), "--bin", import.meta.path])!;
  const reopen = playArgGroups({ ...initial, challenge: node.goal?.name }, false).flat();
  expect(parsePlayArgs(reopen)?.initial).toEqual(initial);
});

test.each([
  [["--scenario", "0s isolate b"], "0s isolate b"],
  [[], "100ms broadcast 7 at b"],
])("the page's runs keep the given node names: %j", (args, steps) => {
  const play = parsePlayArgs(["--nodes", "b,n0", ...args, "--bin", import.meta.path])!;
  const { nodes, scenario } = play.specFor(play.node.fragment);
  expect([nodes, formatScenario(scenario)]).toEqual([["b", "n0"], steps]);
  const larger = play.specFor(play.node.fragment.replace("nodes=2", "nodes=4"));
  expect(larger.nodes).toEqual(["b", "n0", "n1", "n2"]);
});
