/** Scenarios that are kept in the store, beside its runs, for `--scenario FILE`. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { getErrorCode } from "../../node/errors.ts";
import { formatStep, type Scenario } from "../run/faults/scenario.ts";
import { readEntries } from "./run-list.ts";
import { replaceText } from "./text-file.ts";

/** Not `.txt`, which `eddy test --replay store` would read as a saved finding. */
const EXTENSION = ".scenario";

/** Returns the file's path, which is the same for the same steps, or undefined if writing fails. */
export function storeScenario(store: string, scenario: Scenario): string | undefined {
  const text = scenario.map((step) => `${formatStep(step)}\n`).join("");
  const path = join(store, Bun.SHA256.hash(text, "hex").slice(0, 12) + EXTENSION);
  try {
    mkdirSync(store, { recursive: true });
    replaceText(path, text);
    return path;
  } catch (error) {
    if (getErrorCode(error) === undefined) throw error;
    return undefined;
  }
}

/** True if the store exists only because of `storeScenario`. */
export function hasOnlyScenarios(store: string): boolean {
  const entries = readEntries(store);
  return entries.length > 0 && entries.every(({ name }) => name.endsWith(EXTENSION));
}
