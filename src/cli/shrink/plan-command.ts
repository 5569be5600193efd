/**
 * Turns a plan into an `eddy test` command. A plan is the shrinker's description of a run: its
 * options, plus an explicit list of its operations and faults.
 */

import { DEFAULT_OPTIONS, toTestArgs, toTestOptions, type Plan } from "../../tester/tester.ts";
import { tokenize } from "../options.ts";
import { parseTestArgs } from "../test/command.ts";
import { makeInstance } from "../test/instance.ts";
import { OPTIONS } from "../test/options.ts";
import { type TestCommand } from "../test/settings.ts";

/** Options that a plan does not set. They are passed on as the user gave them. */
const INHERITED_OPTIONS: ReadonlySet<string> = new Set([
  "bin",
  "command",
  "durable",
  "faithful",
  "init-timeout",
  "no-jitter",
  "store",
  "topology",
  "virtual",
]);

/**
 * Returns the test that runs `plan`. The node program and the checker's options come from `base`.
 * If `base` runs a Gossip Glomers challenge, the challenge's performance limits are dropped.
 */
export function planCommand(base: TestCommand, plan: Plan): TestCommand {
  const { availability, consistencyModels } = base;
  const inherited = tokenize(base.repeatArgs, OPTIONS).filter(({ name }) =>
    INHERITED_OPTIONS.has(name),
  );
  const hasCustomModels = consistencyModels.join() !== DEFAULT_OPTIONS.consistencyModels.join();
  const planArgs = toTestArgs(plan);
  const repeatArgs = [
    // Remove the seed, because `makeInstance` appends it to the arguments of each test.
    ...planArgs.toSpliced(planArgs.indexOf("--seed"), 2),
    // Spell out these two options instead of inheriting them. If a challenge's preset supplied
    // them, they are not among the user's arguments, and the new command has no `--challenge` to
    // supply them again.
    ...(hasCustomModels ? ["--consistency-models", consistencyModels.join()] : []),
    ...(availability === undefined ? [] : ["--availability", `${availability}`]),
    ...inherited.flatMap(({ args }) => args),
  ];
  return { ...base, ...toTestOptions(plan), challenge: undefined, testCount: 1, repeatArgs };
}

/** The arguments that run this test, starting with "test". */
export function testArgs(command: TestCommand): readonly string[] {
  return makeInstance(command, 1).run.test?.args ?? [];
}

/** Parses `eddy test` arguments that are known not to contain `--help`. */
export function parseRecordedArgs(args: readonly string[]): TestCommand {
  const command = parseTestArgs(args);
  if (command === undefined) throw new Error("Unexpected --help in a recorded command line");
  return command;
}
