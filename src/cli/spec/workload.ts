/**
 * The `-w` option. Loading a workload file runs its code, so it is a step apart from parsing, which
 * also serves the arguments in stored runs and saved findings.
 */

import { loadWorkload } from "../../harness/custom/load.ts";
import {
  isWorkloadName,
  WORKLOAD_NAMES,
  type WorkloadName,
} from "../../harness/workloads/index.ts";
import { LIBRARY } from "../library.ts";
import { asUsageError, oneOf, UsageError, type Parser } from "../option-values.ts";

export const WORKLOAD_FILE_HELP = "the run's workload file, if its workload is not built in";

/** A workload's name cannot contain any of these characters. */
export function isWorkloadPath(input: string): boolean {
  return /[./\\]/u.test(input);
}

export const workloadPath: Parser<string> = (option, input) => {
  if (isWorkloadPath(input)) return input;
  throw new UsageError(`--${option} must be a workload file, such as ./queue.ts, not "${input}"`);
};

/** Accepts a workload that is built in or already loaded. */
export const workloadName: Parser<WorkloadName> = (option, input) => {
  if (isWorkloadName(input)) return input;
  if (isWorkloadPath(input)) {
    throw new UsageError(
      `cannot use the workload file ${input} here; pass it with -w to eddy test, fuzz, shrink, ` +
        "check or report",
    );
  }
  return asUsageError(
    (message) => `${message}. To use your own workload, pass its file, such as ./queue.ts`,
    () => oneOf(WORKLOAD_NAMES)(option, input),
  );
};

/** Also accepts a file, and runs it. Use it only for what the user typed. */
export const workloadNameOrFile: Parser<WorkloadName> = (option, input) =>
  isWorkloadPath(input) ? loadWorkload(input, LIBRARY) : workloadName(option, input);
