import { expect, test } from "bun:test";
import { Dismissals } from "../../../src/harness/fuzz/dismissals.ts";
import { type Suspect } from "../../../src/harness/triage/confirm.ts";
import { type Failure } from "../../../src/harness/workloads/failure.ts";
import { runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { echoNode } from "../node-programs.ts";

const TRIAL = await runTrial(parseSpec("--virtual -w echo --time-limit 0"), echoNode);

/** A node's silence towards requests of type `f`, in a run with this latency. */
function hang(latencyMs: number, f = "send"): Suspect {
  const failure: Failure = {
    kind: "hang",
    type: "no-reply",
    title: "hang",
    text: "",
    atFault: [],
    proof: [],
    silence: { f, isUnderFaults: false },
  };
  return { runNumber: 1, trial: { ...TRIAL, spec: { ...TRIAL.spec, latencyMs } }, failure };
}

function afterFalseAlarms(...suspects: readonly Suspect[]): Dismissals {
  const dismissals = new Dismissals();
  for (const suspect of suspects) dismissals.record(suspect, "cleared");
  return dismissals;
}

test.each([
  [[300], 2, false],
  [[300], 300, true],
  [[300], 500, true],
  [[300, 10], 10, true],
  [[10, 300], 10, true],
  [[10, 300], 2, false],
])("after false alarms at %j ms, a suspect at %d ms is skipped: %p", (alarmsMs, ms, isSkipped) => {
  const dismissals = afterFalseAlarms(...alarmsMs.map((alarmMs) => hang(alarmMs)));
  expect(dismissals.trySkip(hang(ms))).toBe(isSkipped);
});

test("each false alarm doubles the number of suspects to skip, up to a limit", () => {
  const dismissals = new Dismissals();
  const counts = Array.from({ length: 7 }, () => {
    dismissals.record(hang(0), "cleared");
    return Array.from({ length: 100 }).filter(() => dismissals.trySkip(hang(0))).length;
  });
  expect(counts).toEqual([1, 2, 4, 8, 16, 32, 32]);
});

test("a suspect with less latency is not counted as skipped, and uses up no skip", () => {
  const dismissals = afterFalseAlarms(hang(300));
  expect([2, 300, 300].map((ms) => dismissals.trySkip(hang(ms)))).toEqual([false, true, false]);
  expect(dismissals.all.map(({ wasSkipped }) => wasSkipped)).toEqual([false, true]);
});

test("the latency of another variant's false alarm does not count", () => {
  const dismissals = afterFalseAlarms(hang(0, "poll"), hang(300, "send"));
  expect(["send", "poll"].map((f) => dismissals.trySkip(hang(2, f)))).toEqual([false, true]);
});
