/** Saves and stores the finding of a command, and tells the user how to replay it. */

import { mayBeRare } from "../../harness/fuzz/reproduce.ts";
import { failedAtStartup } from "../../harness/triage/suspects.ts";
import { type Trial } from "../../harness/pool/pool.ts";
import { type RunSpec } from "../../harness/spec.ts";
import { formatReplayCommand, formatTestCommand } from "../spec/repeat.ts";
import { type StoreOptions } from "../spec/settings.ts";
import { saveFinding, storeFinding } from "./files.ts";
import { type FindingFile } from "./format.ts";
import { WEAK_EVIDENCE } from "./output.ts";

export interface KeepOptions {
  /** The user's test, which supplies the node. */
  readonly test: RunSpec;
  readonly store: StoreOptions;
  /** The value of `--jobs`. A node that needed it for the search needs it for the replay too. */
  readonly jobs?: number | undefined;
  /** Where to save the finding. Undefined with `--no-save`. */
  readonly directory: string | undefined;
  /** Called if a file cannot be written. The finding must be reported all the same. */
  readonly onError: (error: unknown) => void;
}

/** A path is undefined if nothing was written there. */
export interface Kept {
  readonly savedPath: string | undefined;
  readonly runPath: string | undefined;
  /** The command that reproduces the finding. */
  readonly reproduce: string;
  /** True if that command may well pass while the bug is present. */
  readonly isRare: boolean;
}

/** A finding that has a `path` was read from that file, and is not saved again. */
export function keepFinding(
  finding: FindingFile & { readonly path?: string },
  trial: Trial,
  { test, store, jobs, directory, onError }: KeepOptions,
): Kept {
  const attempt = <Result>(write: () => Result): Result | undefined => {
    try {
      return write();
    } catch (error) {
      onError(error);
      return undefined;
    }
  };
  // Every run tests the start-up, and a failure there is often just a typo in the command.
  const isWorthSaving = directory !== undefined && !failedAtStartup(trial);
  const savedPath =
    finding.path ?? (isWorthSaving ? attempt(() => saveFinding(finding, directory)) : undefined);
  const stored = attempt(() => storeFinding(finding, trial, store));
  const path = savedPath ?? stored?.copyPath;
  const reproduce =
    path === undefined
      ? formatTestCommand(finding, store)
      : formatReplayCommand(path, test, store, jobs);
  return { savedPath, runPath: stored?.runPath, reproduce, isRare: mayBeRare(finding) };
}

export function formatKept({ savedPath, reproduce, isRare }: Kept): string {
  const lines = [
    savedPath && `Saved: ${savedPath}`,
    `Reproduce: ${reproduce}`,
    isRare && WEAK_EVIDENCE,
  ];
  return lines.filter(Boolean).join("\n");
}

export function keptToJson({ savedPath, runPath, reproduce }: Kept): object {
  return { reproduce, saved: savedPath ?? null, store: runPath ?? null };
}
