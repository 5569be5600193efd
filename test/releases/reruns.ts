/**
 * Repeats the test runs that past releases stored, by executing each run's command again. Checks
 * that the `--json` output still has all the keys that the release printed.
 */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { isRecord } from "../support/json.ts";
import { find, runLine } from "./workspace.ts";

interface Output {
  readonly run: { readonly repeat: string; readonly "exit-code": number };
}

/**
 * Registers a test for the command of each selected run. `isSelected` receives the run's path, such
 * as "0.2.0/store/echo".
 */
export function testReruns(directory: string, isSelected: (run: string) => boolean): void {
  const read = (file: string): string => readFileSync(join(directory, file), "utf8");
  const readOutput = (run: string): Output => JSON.parse(read(join(run, "output.json")));
  const allRuns = find(directory, "store/*/output.json").map((file) => dirname(file));
  // Group the runs that have the same command and the same node source code. A command that several
  // releases share is then executed only once.
  const byCommand = Map.groupBy(allRuns, (run) => {
    const { repeat } = readOutput(run).run;
    const [, program] = / --bin (\S+)/u.exec(repeat) ?? [];
    return program ? `${repeat}\n${read(join(run, "../..", program))}` : repeat;
  });
  const cases = [...byCommand.values()]
    .filter((runs) => runs.some((run) => isSelected(run)))
    .map((runs) => [runs.join(", "), runs] as const);

  test.each(cases)("%s: the command still prints every recorded JSON key", async (_, runs) => {
    const [first = ""] = runs;
    const { run } = readOutput(first);
    const { exitCode, output } = await runLine(join(directory, first, "../.."), run.repeat);
    expect(exitCode).toBe(run["exit-code"]);
    for (const each of runs) {
      expect([each, ...missingKeys(JSON.parse(output), readOutput(each))]).toEqual([each]);
    }
  });
}

/**
 * Returns the paths of the recorded keys that are missing from `current` or have another type
 * there. A recorded null matches anything, and an empty list matches any list.
 */
function missingKeys(current: unknown, recorded: unknown, path = ""): readonly string[] {
  if (recorded === null) return [];
  if (Array.isArray(recorded) && Array.isArray(current)) {
    return recorded.length > 0 && current.length > 0
      ? missingKeys(current[0], recorded[0], `${path}[]`)
      : [];
  }
  if (!isRecord(recorded) || !isRecord(current))
    return typeof current === typeof recorded ? [] : [path];
  return Object.keys(recorded).flatMap((key) =>
    missingKeys(current[key], recorded[key], `${path}.${key}`),
  );
}
