import { expect, test } from "bun:test";
import { description } from "../../package.json";
import { runEddy, runCommand as run } from "../support/process.ts";

test.each(["check", "compare", "fuzz", "play", "report", "serve", "shrink", "test"])(
  "%s --help prints usage within 80 columns",
  async (name) => {
    const { exitCode, stdout: output, stderr: errors } = await runEddy("", [name, "--help"]);
    expect(exitCode).toBe(0);
    expect(errors).toBe("");
    expect(output).toStartWith(`usage: eddy ${name} [options]`);
    for (const line of output.split("\n")) expect(line.length).toBeLessThanOrEqual(80);
  },
);

test("--help shows the description from package.json", async () => {
  const { stdout } = await runEddy("", ["--help"]);
  expect(stdout.replaceAll("\n", " ")).toContain(description);
});

test("help and help COMMAND are aliases for --help", async () => {
  expect(await runEddy("", ["help"])).toEqual(await runEddy("", ["--help"]));
  expect(await runEddy("", ["help", "test"])).toEqual(await runEddy("", ["test", "--help"]));
});

test("test --help starts with three examples and the most used options", async () => {
  const { output } = await run("test", "--help");
  expect(output.split("\n").slice(2, 5)).toEqual(
    Array.from({ length: 3 }, () => expect.stringMatching(/^ {2}eddy test --/u)),
  );
  const options = [...output.matchAll(/^ {2}(--[a-z-]+)/gmu)].map(([, name]) => name);
  expect(options.slice(0, 6)).toEqual([
    "--bin",
    "--command",
    "--challenge",
    "--nemesis",
    "--time-limit",
    "--seed",
  ]);
});
