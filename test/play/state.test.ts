import { beforeAll, describe, expect, test } from "bun:test";
import { DEFAULT_EXPERIMENT } from "../../src/play/experiment.ts";
import { DEFAULT_OWN_EXPERIMENT, type OwnNode, type RunDetails } from "../../src/play/own-node.ts";
import { play } from "../../src/play/run-experiment.ts";
import {
  canShrink,
  edit,
  currentExperiment,
  failRun,
  fallBack,
  finishRun,
  MAX_CACHED_RUNS,
  navigate,
  openLink,
  redo,
  rerunAfterSave,
  reveal,
  switchClock,
  undo,
  type AppState,
} from "../../src/play/state.ts";
import { formatFragment } from "../../src/play/url-fragment.ts";
import { type RunView } from "../../src/view/run/run.ts";

const OWN_NODE: OwnNode = {
  name: "node.py",
  workload: "broadcast",
  fragment: formatFragment(DEFAULT_OWN_EXPERIMENT),
  clock: "virtual",
  hasFixedRecovery: false,
  rerunHint: "",
};

let runs: readonly RunView[];
beforeAll(async () => {
  runs = [await play({ ...DEFAULT_EXPERIMENT, nodeCount: 2, timeLimitSeconds: 1 })];
});

/** The state after the page has opened a URL with this fragment and has shown the run. */
function shown(fragment: string, own?: OwnNode): AppState {
  return finishRun(openLink({ own, prefersReducedMotion: false }, fragment), runs);
}

function save(state: AppState): AppState {
  return rerunAfterSave(state, "node.py saved");
}

function withSeed(state: AppState, seed: number): AppState {
  return edit(state, { ...currentExperiment(state), seed });
}

describe("the undo history", () => {
  test("steps back and forth through edits, and discards the redo stack after a new edit", () => {
    const undone = undo(withSeed(withSeed(shown(""), 2), 3));
    expect(currentExperiment(undone).seed).toBe(2);
    expect(currentExperiment(redo(undone)).seed).toBe(3);
    expect(withSeed(undone, 4).redoStack).toEqual([]);
    expect(navigate(undone, "seed=5")).toMatchObject({ undoStack: [], redoStack: [] });
  });

  test("ignores an edit that changes nothing", () => {
    const state = shown("seed=2");
    expect(withSeed(state, 2)).toBe(state);
  });

  test("caches a bounded number of runs, and only for a user's node", () => {
    expect(undo(withSeed(shown(""), 2)).request.runs).toBeUndefined();
    let state = shown("", OWN_NODE);
    for (let count = 0; count < 2 * MAX_CACHED_RUNS; count++) {
      state = finishRun(save(state), runs);
    }
    expect(state.undoStack).toHaveLength(MAX_CACHED_RUNS);
    expect(undo(state).request.runs).toBe(runs);
  });
});

test("an edit keeps the playback position, unless playback had ended", () => {
  const state = shown("at=700");
  expect(withSeed(state, 2)).toMatchObject({ positionMs: 700, request: { autoplay: false } });
  const ended = { ...state, isAtEnd: true };
  expect(withSeed(ended, 2)).toMatchObject({ positionMs: 0, request: { autoplay: true } });
  expect(withSeed({ ...ended, prefersReducedMotion: true }, 2).positionMs).toBe(700);
});

test("edits apply to a recheck while it is on screen, but a save repeats the requested run", () => {
  const recheck = { ...DEFAULT_OWN_EXPERIMENT, recoverySeconds: 10 };
  const rechecked = runs.map((run) => ({ ...run, recheck }));
  const state = finishRun(shown(`${OWN_NODE.fragment}&versus=tree`, OWN_NODE), rechecked);
  expect(withSeed(state, 2).request.experiment).toEqual({ ...recheck, versus: "tree", seed: 2 });
  expect(currentExperiment(finishRun(undo(withSeed(state, 2)), rechecked))).toEqual(
    state.experiment,
  );
  const saving = save(state);
  expect(saving.request.experiment.recoverySeconds).toBe(1);
  expect(currentExperiment(saving).recoverySeconds).toBe(10);
  expect(currentExperiment(finishRun(saving, runs)).recoverySeconds).toBe(1);
});

test("an unmodified lesson waits for a guess, then reveals the run without recomputing it", () => {
  const state = shown("lesson=flood");
  expect(state.isAwaitingGuess).toBe(true);
  expect(reveal(state).isAwaitingGuess).toBe(false);
  expect(reveal(state).request.runs).toBe(runs);
  expect(shown("lesson=flood&seed=99").isAwaitingGuess).toBe(false);
});

test("saving the node's source reruns the test and reports how the outcome changed", () => {
  const broken = failRun(save(shown("", OWN_NODE)), "syntax error");
  expect(broken).toMatchObject({
    result: { heading: "node.py saved: was valid, now broken" },
    problems: ["syntax error"],
  });
  expect(finishRun(save(broken), runs)).toMatchObject({
    result: { heading: "node.py saved: was broken, now valid" },
    problems: [],
  });
});

test("saving the source retries virtual time, unless virtual time was slow to fail or the user chose real time", () => {
  const state = shown("", OWN_NODE);
  const afterFallback = (isCostly: boolean): AppState => fallBack(state, { text: "", isCostly });
  expect(withSeed(afterFallback(false), 2).clock.kind).toBe("real");
  expect(save(afterFallback(false)).clock).toEqual({ kind: "virtual" });
  expect(save(afterFallback(true)).clock.kind).toBe("real");
  expect(save(switchClock(state, "real")).clock).toEqual({ kind: "real" });
  expect(undo(switchClock(state, "real")).clock).toEqual({ kind: "virtual" });
});

function offersShrinking(failures: RunDetails["failures"], isShrunk = false): boolean {
  const details: RunDetails = {
    fragment: "",
    clock: "virtual",
    failures,
    isShrunk,
    playCommand: [],
    testCommand: [],
  };
  const invalid = runs.map((run) => {
    const verdict = { ...run.record.verdict, validity: "invalid" as const };
    return { ...run, record: { ...run.record, verdict }, details };
  });
  return canShrink(finishRun(shown("", OWN_NODE), invalid));
}

test("shrinking is offered for a run with a failure, but not for one that only exceeds a performance limit", () => {
  expect([
    offersShrinking(["crash"]),
    offersShrinking([]),
    offersShrinking(["crash"], true),
  ]).toEqual([true, false, false]);
});
