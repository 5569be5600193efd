import { describe, expect, test } from "bun:test";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { parsePlayArgs } from "../../../src/cli/play/arguments.ts";
import { parseTestArgs } from "../../../src/cli/spec/parse.ts";
import { testCommandArgs } from "../../../src/cli/spec/repeat.ts";

describe.each([
  ["test", (line: string) => parseTestArgs(line.split(" "))],
  [
    "fuzz",
    (line: string) => {
      const command = parseFuzzArgs(line.split(" "));
      return command && { ...command, spec: command.space.base };
    },
  ],
])("eddy %s --bin", (subcommand, parse) => {
  test("passes stray words to the node, and repeats them once, after --", () => {
    const { spec, notes, output } = parse("a --bin ./node --verbose true --seed 1 -- --b")!;
    expect(spec.node).toEqual({ kind: "bin", path: "./node", args: ["a", "true", "--b"] });
    expect(notes).toEqual([expect.stringContaining("passing a true to the node")]);
    expect(testCommandArgs({ spec }, output.store, output.flags).join(" ")).toBe(
      "test --verbose --bin ./node --seed 1 -- a true --b",
    );
  });

  test.each(["time-limit 5", "time_limit=5", "timeLimit 5"])("rejects %s", (words) => {
    expect(() => parse(`--bin ./node ${words}`)).toThrow("Did you mean --time-limit?");
    expect(() => parse(`--bin ./node ${words}`)).toThrow(` ${subcommand} --bin ./node -- ${words}`);
  });
});

test("eddy fuzz recognises its own options without their dashes", () => {
  expect(() => parseFuzzArgs(["--bin", "./node", "jobs", "2"])).toThrow("Did you mean --jobs?");
});

test("eddy play passes stray words to the node", () => {
  const command = parsePlayArgs(["a", "--bin", import.meta.path, "--", "--b"]);
  expect(command?.initial.node).toEqual({
    kind: "bin",
    path: import.meta.path,
    args: ["a", "--b"],
  });
  expect(command?.notes).toEqual([expect.stringContaining("passing a to the node")]);
});
