/** Fixtures for tests that read run directories. */

import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type StoredRun } from "../../../src/harness/verdict/checked-run.ts";
import { sharedDirectory } from "../../support/directory.ts";

/**
 * Returns a function that writes the given files to a new temporary directory. That function
 * returns the directory's path.
 */
export function directoryFactory(): (
  files: Readonly<Record<string, string | Uint8Array>>,
) => string {
  const root = sharedDirectory();
  return (files) => {
    const directory = mkdtempSync(join(root, "run-"));
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(join(directory, name, ".."), { recursive: true });
      writeFileSync(join(directory, name), content);
    }
    return directory;
  };
}

/** The minimal run.json of a completed run. */
export const RUN: StoredRun = {
  end: "complete",
  exitCode: 0,
  judgedWith: {},
  settings: [],
  remarks: [],
  repeat: "eddy test",
};
