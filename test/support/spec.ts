import { parseTestArgs } from "../../src/cli/spec/parse.ts";
import { type RunSpec } from "../../src/harness/spec.ts";

/** Parses the options of `eddy test`, given as a list or as one space-separated string. */
export function parseSpec(args: string | readonly string[]): RunSpec {
  const command = parseTestArgs(typeof args === "string" ? args.split(" ") : args);
  if (command === undefined) throw new Error("Unexpected --help");
  return command.spec;
}

/** A short run in virtual time that consists of these scenario steps. */
export function scriptedSpec(args: string, ...steps: readonly string[]): RunSpec {
  const options = `--virtual --rate 0 --time-limit 2 --seed 1 ${args}`.split(" ");
  return parseSpec([...options, "--scenario", steps.join("; ")]);
}
