/** The output that scripts written for Maelstrom search: its closing line, and jepsen.log. */

import { join } from "node:path";
import { type Results } from "../../harness/store/results.ts";
import { writeText } from "../../harness/store/text-file.ts";
import { ExitCode } from "../exit.ts";

/** Maelstrom's closing lines, without their emoticons, by exit code. */
export const CLOSING_LINES: ReadonlyMap<number, string> = new Map([
  [ExitCode.valid, "Everything looks good!"],
  [ExitCode.invalid, "Analysis invalid!"],
  [ExitCode.unknown, "Errors occurred during analysis, but no anomalies found."],
]);

/** Writes the results and the closing line to jepsen.log, unless the run has neither. */
export function writeJepsenLog(directory: string, exitCode: number, results?: Results): void {
  const parts = [results?.edn, CLOSING_LINES.get(exitCode)].filter((part) => part !== undefined);
  if (parts.length > 0) writeText(join(directory, "jepsen.log"), `${parts.join("\n\n")}\n`);
}
