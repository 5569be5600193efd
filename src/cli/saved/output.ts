/** Presents the replay of a saved finding as text, as JSON and as an exit code. */

import { isClean, isVacuous, type Replay } from "../../harness/fuzz/replay.ts";
import { mayBeRare } from "../../harness/fuzz/reproduce.ts";
import { formatList, pluralize } from "../../harness/history/text.ts";
import { describeEcho } from "../../harness/run/storm-traffic.ts";
import { titleOf } from "../../harness/triage/naming.ts";
import { ExitCode } from "../exit.ts";
import { findingExitCode } from "../fuzz/finding.ts";
import { exceptTrivial } from "../fuzz/output.ts";
import { wrap } from "../text.ts";

export function replayExitCode(replay: Replay): number {
  if (replay.finding !== undefined) return findingExitCode(replay.finding);
  return isClean(replay) && !isVacuous(replay) ? ExitCode.valid : ExitCode.unknown;
}

/** The value of `valid?` in JSON output. */
export function toValidity(exitCode: number): boolean | "unknown" | null {
  return ({ 0: true, 1: false, 2: "unknown" } as const)[exitCode] ?? null;
}

export const WEAK_EVIDENCE =
  "This failure may be rare, so a replay that passes is weak evidence of a fix.";

/** For example, "Replayed FILE: passed (8 runs in real time)". */
export function describeReplay(replay: Replay): string {
  const { saved, clocks, dismissedCount } = replay;
  const used = [...new Set(clocks)];
  const details = [
    pluralize(clocks.length, "run") + (used.length > 0 ? ` in ${used.join(" and ")} time` : ""),
    used.some((clock) => clock !== saved.spec.clock) && `saved in ${saved.spec.clock} time`,
    dismissedCount > 0 && `${pluralize(dismissedCount, "suspected failure")} dismissed`,
  ];
  const line = `Replayed ${saved.path}: ${describeResult(replay)} (${details.filter(Boolean).join("; ")})`;
  const doubt = replayExitCode(replay) === ExitCode.valid ? describeDoubt(replay) : undefined;
  return doubt === undefined ? line : `${line}\n${doubt}`;
}

/** Says why a pass is weak evidence, if it is. */
function describeDoubt({ saved, echo }: Replay): string | undefined {
  if (saved.failure.type !== "overload" || echo === undefined) {
    return mayBeRare(saved) ? WEAK_EVIDENCE : undefined;
  }
  return wrap(
    `${describeEcho(echo)}\n    ${echo.body}\n` +
      "This pass is weak evidence of a fix: on a busy machine, a storm can stay under the budget.",
  );
}

function describeResult(replay: Replay): string {
  const { finding, undecided, wasServed, isComplete, types } = replay;
  if (finding !== undefined) return finding.status === "slow" ? titleOf(finding) : "failed";
  if (undecided !== undefined) return `unconfirmed ${undecided.failure.title}`;
  if (!isComplete) return "unfinished";
  if (isVacuous(replay)) return "inconclusive, because no request succeeded";
  if (!wasServed) return "passed, although no request succeeded";
  const { unserved, trivial } = types;
  if (unserved.length === 0) return "passed";
  const exception = exceptTrivial(unserved.filter((f) => trivial.has(f)));
  return `passed, although no ${formatList(unserved, "or")} succeeded${exception}`;
}

export function replayToJson(replay: Replay): object {
  const { saved, clocks, dismissedCount } = replay;
  return {
    file: saved.path,
    "valid?": toValidity(replayExitCode(replay)),
    "run-count": clocks.length,
    "real-time-run-count": clocks.filter((clock) => clock === "real").length,
    "dismissed-count": dismissedCount,
  };
}
