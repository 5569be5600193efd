import { describe, expect, test } from "bun:test";
import { parseFuzzArgs } from "../../../src/cli/fuzz/command.ts";
import { parseTestArgs } from "../../../src/cli/test/command.ts";
import { makeInstance } from "../../../src/cli/test/instance.ts";

describe.each([
  ["test", (line: string) => parseTestArgs(line.split(" "))],
  ["fuzz", (line: string) => parseFuzzArgs(line.split(" "))?.test],
])("eddy %s --bin", (subcommand, parse) => {
  test("passes stray words to the node, and repeats them once, after --", () => {
    const command = parse("a --bin ./node --verbose true --seed 1 -- --b");
    expect(command?.nodeArgs).toEqual(["a", "true", "--b"]);
    expect(command?.notes).toEqual([expect.stringContaining("passing a true to the node")]);
    expect(command && makeInstance(command, 1).run.test?.args.join(" ")).toBe(
      "test --bin ./node --verbose --seed 1 -- a true --b",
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
