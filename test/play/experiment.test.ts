import { expect, test } from "bun:test";
import {
  toSpec,
  splitContenders,
  DEFAULT_EXPERIMENT,
  displayName,
} from "../../src/play/experiment.ts";
import { shellQuote } from "../../src/harness/history/text.ts";
import { LESSONS } from "../../src/play/lessons.ts";
import { toArgs } from "../../src/harness/args.ts";
import { parseSpec } from "../support/spec.ts";

test("an experiment's command line includes the test options, the scenario and the node's options", () => {
  const steps = [
    { atMs: 2000, action: "kill", nodes: ["n3"] },
    { atMs: 2500, action: "broadcast", value: "it's", node: "n1" },
  ] as const;
  const faults = ["partition", "loss"] as const;
  const tree = { strategy: "tree", flushMs: 50, fanout: 2 } as const;
  const args = toArgs(toSpec({ ...DEFAULT_EXPERIMENT, steps, faults, ...tree }));
  expect(args.map(shellQuote).join(" ")).toBe(
    "--virtual --node-count 9 --latency 100 " +
      "--time-limit 10 --recovery 5 --nemesis partition,loss --nemesis-interval 3 " +
      `--scenario '2s kill n3; 2500ms broadcast "it'\\''s" at n1' ` +
      "--seed 1 -- --flush-ms 50 --fanout 2",
  );
});

test("the tree strategy's options are omitted when another strategy is selected", () => {
  const experiment = { ...DEFAULT_EXPERIMENT, strategy: "relay", flushMs: 50 } as const;
  expect(displayName(experiment)).toBe("relay");
  expect(toArgs(toSpec(experiment)).slice(-3)).toEqual(["--", "--strategy", "relay"]);
});

test("parsing an experiment's command line gives the same test options that the page uses", () => {
  for (const { experiment } of LESSONS) {
    for (const contender of splitContenders(experiment)) {
      const spec = toSpec(contender);
      expect(parseSpec(toArgs(spec))).toEqual(spec);
    }
  }
});
