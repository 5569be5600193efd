import { expect, test } from "bun:test";
import {
  commandArgs,
  splitContenders,
  DEFAULT_EXPERIMENT,
  displayName,
} from "../../src/play/experiment.ts";
import { shellQuote } from "../../src/tester/history/text.ts";
import { LESSONS } from "../../src/play/lessons.ts";
import { toTestOptions } from "../../src/play/run-experiment.ts";
import { parseTestArgs } from "../../src/cli/test/command.ts";

test("an experiment's command line includes the test options, the scenario and the node's options", () => {
  const steps = [
    { atMs: 2000, action: "kill", nodes: ["n3"] },
    { atMs: 2500, action: "broadcast", value: "it's", node: "n1" },
  ] as const;
  const faults = ["partition", "loss"] as const;
  const tree = { strategy: "tree", flushMs: 50, fanout: 2 } as const;
  const args = commandArgs({ ...DEFAULT_EXPERIMENT, steps, faults, ...tree });
  expect(args.map(shellQuote).join(" ")).toBe(
    "test --virtual --node-count 9 --topology grid --latency 100 --latency-dist constant " +
      "--rate 5 --time-limit 10 --recovery 5 --seed 1 --nemesis partition,loss --nemesis-interval 3 " +
      `--scenario '2s kill n3; 2500ms broadcast "it'\\''s" at n1' ` +
      "-- --strategy tree --flush-ms 50 --fanout 2",
  );
});

test("the tree strategy's options are omitted when another strategy is selected", () => {
  const experiment = { ...DEFAULT_EXPERIMENT, strategy: "relay", flushMs: 50 } as const;
  expect(displayName(experiment)).toBe("relay");
  expect(commandArgs(experiment).slice(-3)).toEqual(["--", "--strategy", "relay"]);
});

test("parsing an experiment's command line gives the same test options that the page uses", () => {
  for (const { experiment } of LESSONS) {
    for (const contender of splitContenders(experiment)) {
      expect(parseTestArgs(commandArgs(contender).slice(1))).toMatchObject(
        toTestOptions(contender),
      );
    }
  }
});
