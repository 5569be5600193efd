import { describe, expect, test } from "bun:test";
import { chmodSync, cpSync, existsSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runEddy, runCommand } from "../support/process.ts";
import { until } from "../support/waiting.ts";
import { emptyDirectory } from "../support/directory.ts";

const RECORDED = join(import.meta.dir, "../recorded/grid-5");

const directory = emptyDirectory();

describe.skipIf(process.platform !== "linux")("--open", () => {
  test("passes the report to xdg-open", async () => {
    const opener = join(directory, "xdg-open");
    writeFileSync(
      opener,
      `#!/bin/sh\nprintf %s "$1" > ${directory}/seen\nmv ${directory}/seen ${directory}/opened\n`,
    );
    chmodSync(opener, 0o755);
    const args = ["test", "--virtual", "--seed", "1", "--time-limit", "1", "--open"];
    const { exitCode } = await runEddy("", [...args, "--store", directory], {
      env: { PATH: `${directory}:${process.env["PATH"]}` },
    });
    expect(exitCode).toBe(0);
    await until(() => existsSync(join(directory, "opened")));
    const opened = readFileSync(join(directory, "opened"), "utf8");
    expect(realpathSync(opened)).toBe(realpathSync(join(directory, "latest/report.html")));
  });

  test("without xdg-open, eddy test prints the report's path and succeeds", async () => {
    const args = ["test", "--virtual", "--seed", "1", "--time-limit", "1", "--open"];
    const { exitCode, stdout, stderr } = await runEddy("", [...args, "--store", directory], {
      env: { PATH: directory },
    });
    expect(exitCode).toBe(0);
    expect(stdout).toContain("\nResults: ");
    expect(stderr).toMatch(/Cannot open .*\/report\.html: xdg-open is not installed\n/u);
  });

  test("without xdg-open, eddy report prints a warning and succeeds", async () => {
    const target = join(directory, "page.html");
    const { exitCode, stderr } = await runEddy("", ["report", "--open", "-o", target, RECORDED], {
      env: { PATH: directory },
    });
    expect([exitCode, stderr]).toEqual([0, `Cannot open ${target}: xdg-open is not installed\n`]);
  });
});

test("report --history expands a compact history to the full format", async () => {
  for (const format of ["full", "compact"]) {
    const load = ["--virtual", "--seed", "1", "--time-limit", "2", "--rate", "20"];
    await runCommand("test", ...load, "--history", format, "--store", `${directory}/${format}`);
  }
  const latest = `${directory}/compact/latest`;
  const { exitCode, output } = await runCommand("report", "--history", latest);
  expect([exitCode, output]).toEqual([0, `${latest}/history-full.edn\n`]);
  const expanded = readFileSync(`${latest}/history-full.edn`, "utf8");
  expect(expanded).toBe(readFileSync(`${directory}/full/latest/history.edn`, "utf8"));
});

test("warns about a damaged journal and shows the readable part", async () => {
  const stored = join(import.meta.dir, "../releases/common/store/broadcast-invalid");
  cpSync(stored, directory, { recursive: true });
  const path = `${directory}/journal.jsonl`;
  const journal = readFileSync(path, "utf8");
  const lines = journal.trimEnd().split("\n");
  const damaged = `${path} is corrupt or truncated, so the diagrams are missing some messages.\n`;
  const compressed =
    "Cannot draw the message diagram: journal.jsonl is in xz format; extract it first with unxz\n";
  for (const [text, warning, omittedLines] of [
    [journal, "", "0"],
    [journal.slice(0, journal.length / 2), damaged, expect.stringMatching(/^[1-9]\d+$/u)],
    ["", damaged, undefined],
    [`[${lines.join(",")}]`, damaged, undefined],
    ["\u{fd}7zXZ\0", compressed, undefined],
  ] as const) {
    writeFileSync(path, text, "latin1");
    const { exitCode, errors } = await runCommand("report", directory);
    const html = readFileSync(`${directory}/report.html`, "utf8");
    const [, found] = /id="journal" data-omitted-lines="(\d+)"/u.exec(html) ?? [];
    expect([exitCode, errors, found]).toEqual([0, warning, omittedLines]);
  }
});

test("report --value names the SVG file after the value, with escapes decoded and unsafe characters replaced", async () => {
  const scenario = ["a/b", "é", "日本"].map((text) => `0s broadcast "${text}" at n1`).join("; ");
  const steps = ["--rate", "0", "--scenario", scenario];
  await runCommand("test", "--virtual", "--time-limit", "1", ...steps, "--store", directory);
  for (const [value, name] of [
    ['"a/b"', "_a_b_"],
    ['"é"', "_é_"],
    ['"日本"', "_日本_"],
    ['"\\u65e5\\u672c"', "_日本_"],
  ] as const) {
    const args = ["--svg", "--value", value, "-o", directory, `${directory}/latest`];
    const { output } = await runCommand("report", ...args);
    expect(output).toStartWith(`${directory}/messages-${name}.svg\n`);
  }
});
