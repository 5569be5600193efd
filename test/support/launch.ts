import { type Launch } from "../../src/harness/clusters/process/command.ts";
import { type ProcessOptions } from "../../src/harness/clusters/process/process-options.ts";

/** Starts every node with exactly these options, whatever the run's directory is. */
export function fixedLaunch(options: ProcessOptions): Launch {
  return { prepare: () => options };
}
