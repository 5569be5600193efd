/** Prints the `Repeat` line of a run that a search or a replay cites, but does not store. */

import { option } from "../../harness/args.ts";
import { formatScenario } from "../../harness/run/faults/scenario.ts";
import { type RunSpec } from "../../harness/spec.ts";
import { storeScenario } from "../../harness/store/scenario-files.ts";
import { formatCommandLine } from "../self.ts";
import { testCommandArgs } from "../spec/repeat.ts";
import { type StoreOptions } from "../spec/settings.ts";
import { type Stream } from "../terminal.ts";

/** In characters: five lines of a terminal. */
const MAX_INLINE_LENGTH = 400;

/** Writes a long script to the store. If that fails, the script stays in the command. */
export function printRepeat(out: Stream, spec: RunSpec, store: StoreOptions): void {
  const isLong = formatScenario(spec.scenario).length > MAX_INLINE_LENGTH;
  const path = isLong ? storeScenario(store.directory, spec.scenario) : undefined;
  const inline = path === undefined ? spec : { ...spec, scenario: [] };
  const args = testCommandArgs({ spec: inline }, store, option("--scenario", path));
  out.print(`Repeat: ${formatCommandLine(args)}`);
}
