/** Tests of the runs that `eddy fuzz` and `eddy shrink` store from a recording. */

import { describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { storeTrial } from "../../../src/cli/run/store.ts";
import { builtInBackend } from "../../../src/harness/clusters/in-process/backend.ts";
import { execute } from "../../../src/harness/execute.ts";
import { combineObservers } from "../../../src/harness/run/observer.ts";
import { SEARCH_LIMITS, startRecording } from "../../../src/harness/run/recording.ts";
import { builtInNode } from "../../../src/harness/spec.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { runEddy } from "../../support/process.ts";
import { parseSpec } from "../../support/spec.ts";

const directory = emptyDirectory();

function eddy(line: string) {
  return runEddy("", line.split(" "), { cwd: directory });
}

function latest(file: string): string {
  return join(directory, "store/latest", file);
}

test("if a trial's recording overflowed, its journal ends with the number of missing events", async () => {
  const spec = parseSpec("--virtual --seed 1 --time-limit 2");
  const full = startRecording();
  const short = startRecording({ ...SEARCH_LIMITS, events: 10 });
  const observer = combineObservers(full.observer, short.observer);
  const result = await execute(spec, builtInBackend(builtInNode(), false), { observer });
  const store = { directory: join(directory, "store"), historyFormat: "full" } as const;
  storeTrial({ ...result, recording: short.recording }, store);
  const lines = readFileSync(latest("journal.jsonl"), "utf8").trimEnd().split("\n");
  expect(lines.slice(10).map((line): unknown => JSON.parse(line))).toEqual([
    { event: "truncated", missing: full.recording.events.length - 10 },
  ]);
  expect(await eddy("report store/latest")).toMatchObject({ exitCode: 0, stderr: "" });
});

/** Checks the files of the latest run, and the Reproduce command in `output`. */
async function expectFormat(format: string, output: string): Promise<void> {
  const reproduce = /^Reproduce: .*$/mu.exec(output)?.[0];
  expect(reproduce?.match(/--history (\w+)/u)?.[1] ?? "full").toBe(format);
  const { settings, exitCode } = await Bun.file(latest("run.json")).json();
  expect(await Bun.file(latest("results.json")).json()).toMatchObject({ "valid?": false });
  expect(settings).toContainEqual(["history", format]);
  expect(exitCode).toBe(1);
  expect(existsSync(latest("report.html"))).toBe(true);
  expect(existsSync(latest("history.edn"))).toBe(format !== "none");
  const checked = await eddy("check store/latest");
  if (format === "none") {
    expect(checked.stderr).toContain("the test ran with --history none");
    return;
  }
  const history = readFileSync(latest("history.edn"), "utf8");
  expect(history.includes("#eddy/read")).toBe(format === "compact");
  expect(checked.exitCode).toBe(exitCode);
  expect(checked.stdout).toContain("1 value lost");
}

describe("--history", () => {
  const OPTIONS = "--virtual --seed 1 --node-count 2 --time-limit 2";
  /** With this strategy, nodes never share their values. */
  const NODE = "-- --strategy local";

  test.each(["compact", "none"])("%s applies to the run that eddy fuzz stores", async (format) => {
    const { exitCode, stdout } = await eddy(`fuzz ${OPTIONS} --jobs 1 --history ${format} ${NODE}`);
    expect(exitCode).toBe(1);
    await expectFormat(format, stdout);
  });

  test.each([
    ["full", "shrink --history compact", "compact"],
    ["full", "shrink --history none", "none"],
    ["compact", "shrink", "compact"],
    ["compact", "shrink --history full", "full"],
  ])("after a run with a %s history, eddy %s stores a %s one", async (original, line, format) => {
    await eddy(`test ${OPTIONS} --history ${original} ${NODE}`);
    const { exitCode, stdout } = await eddy(line);
    expect(exitCode).toBe(0);
    await expectFormat(format, stdout);
  });
});
