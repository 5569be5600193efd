import { parseFuzzArgs } from "../../src/cli/fuzz/command.ts";
import { fuzzExitCode, printResult, toJson } from "../../src/cli/fuzz/output.ts";
import { stdout } from "../../src/cli/terminal.ts";
import { fuzz, type FuzzResult } from "../../src/harness/fuzz/fuzz.ts";
import { type SearchObserver } from "../../src/harness/fuzz/search.ts";
import { type Pool } from "../../src/harness/pool/pool.ts";
import { NEVER_ABORTED } from "./runs.ts";

interface Searched extends FuzzResult {
  readonly suspectCount: number;
  /** The output, on one line. */
  readonly text: string;
  readonly json: object;
  readonly exitCode: number;
}

/** Does what `eddy fuzz` does with these options, on the given pool. */
export async function search(
  args: string,
  pool: Pool,
  observer: SearchObserver = {},
): Promise<Searched> {
  const command = parseFuzzArgs(`--command node --seed 1 --time 600 ${args}`.split(" "))!;
  let suspectCount = 0;
  const result = await fuzz(command, pool, NEVER_ABORTED, {
    onTrial(runNumber, trial, suspect) {
      if (suspect) suspectCount++;
      observer.onTrial?.(runNumber, trial, suspect);
    },
  });
  const report = { ...result, command, path: undefined, signalExitCode: undefined };
  const lines: string[] = [];
  printResult({ ...stdout, print: (line) => void lines.push(line) }, report);
  const text = lines.join(" ").replaceAll("\n", " ");
  return { ...result, suspectCount, text, json: toJson(report), exitCode: fuzzExitCode(report) };
}
