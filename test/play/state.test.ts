import { beforeAll, describe, expect, test } from "bun:test";
import { DEFAULT_EXPERIMENT } from "../../src/play/experiment.ts";
import { DEFAULT_OWN_EXPERIMENT, type OwnNode } from "../../src/play/own-node.ts";
import { play } from "../../src/play/run-experiment.ts";
import {
  edit,
  experimentOf,
  failRun,
  finishRun,
  MAX_CACHED_RUNS,
  navigate,
  openLink,
  redo,
  rerunAfterSave,
  reveal,
  undo,
  type AppState,
} from "../../src/play/state.ts";
import { formatFragment } from "../../src/play/url-fragment.ts";
import { type Run } from "../../src/view/run/run.ts";

const OWN_NODE: OwnNode = {
  name: "node.py",
  workload: "broadcast",
  address: formatFragment(DEFAULT_OWN_EXPERIMENT),
  eddy: "eddy",
};

let runs: readonly Run[];
beforeAll(async () => {
  runs = [await play({ ...DEFAULT_EXPERIMENT, nodeCount: 2, timeLimitSeconds: 1 })];
});

/** The state after a link has been opened and its run shown. */
function shown(fragment: string, own?: OwnNode): AppState {
  return finishRun(openLink({ own, prefersReducedMotion: false }, fragment), runs);
}

function withSeed(state: AppState, seed: number): AppState {
  return edit(state, { ...experimentOf(state), seed });
}

describe("the undo history", () => {
  test("steps back and forth through edits, and a new edit discards the redo stack", () => {
    const undone = undo(withSeed(withSeed(shown(""), 2), 3));
    expect(experimentOf(undone).seed).toBe(2);
    expect(experimentOf(redo(undone)).seed).toBe(3);
    expect(withSeed(undone, 4).redoStack).toEqual([]);
    expect(navigate(undone, "seed=5")).toMatchObject({ undoStack: [], redoStack: [] });
  });

  test("ignores an edit that changes nothing", () => {
    const state = shown("seed=2");
    expect(withSeed(state, 2)).toBe(state);
  });

  test("keeps a bounded number of runs, and only those of a user's node", () => {
    expect(undo(withSeed(shown(""), 2)).request.runs).toBeUndefined();
    let state = shown("", OWN_NODE);
    for (let save = 0; save < 2 * MAX_CACHED_RUNS; save++) {
      state = finishRun(rerunAfterSave(state), runs);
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

test("an unmodified lesson waits for a guess, then reveals the run it has already computed", () => {
  const state = shown("lesson=flood");
  expect(state.isAwaitingGuess).toBe(true);
  expect(reveal(state).isAwaitingGuess).toBe(false);
  expect(reveal(state).request.runs).toBe(runs);
  expect(shown("lesson=flood&seed=99").isAwaitingGuess).toBe(false);
});

test("a save reports how the outcome changed", () => {
  const broken = failRun(rerunAfterSave(shown("", OWN_NODE)), "syntax error");
  expect(broken).toMatchObject({
    result: { heading: "node.py saved: was valid, now broken" },
    problems: ["syntax error"],
  });
  expect(finishRun(rerunAfterSave(broken), runs)).toMatchObject({
    result: { heading: "node.py saved: was broken, now valid" },
    problems: [],
  });
});
