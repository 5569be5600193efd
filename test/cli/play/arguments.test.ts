import { expect, test } from "bun:test";
import { parsePlayArgs, playArgGroups } from "../../../src/cli/play/arguments.ts";

test.each([
  "--latency 0 --recovery 10 --topology grid --rate 5",
  "--challenge 5a --concurrency 1n",
  "--challenge 3c --nemesis partition",
  "--virtual --no-jitter",
])("the command that reopens a run describes the same run: %s", (options) => {
  const { initial, node } = parsePlayArgs([...options.split(" "), "--bin", import.meta.path])!;
  const reopen = playArgGroups({ ...initial, challenge: node.goal?.name }, false).flat();
  expect(parsePlayArgs(reopen)?.initial).toEqual(initial);
});
