/**
 * The playground's state and its transitions. Transitions are pure functions, and everything on the
 * page is derived from the state that they return.
 */

import { type RunView } from "../view/run/run.ts";
import { countMissing } from "./answers.ts";
import { OWN, type Experiment } from "./experiment.ts";
import { type Lesson } from "./lessons.ts";
import { type Fallback, type OwnNode, type ShownRun, type ShrinkResult } from "./own-node.ts";
import { type ClockKind } from "../harness/spec.ts";
import { formatFragment, formatPageFragment, parseFragment } from "./url-fragment.ts";

export interface AppState extends Environment {
  /**
   * Describes the URL that was last opened. Opening a URL always creates a new object, even for the
   * same lesson, so that views know when to reset.
   */
  readonly visit: Visit;
  /** True while a lesson waits for the user's guess. Meanwhile, the page shows only the nodes. */
  readonly isAwaitingGuess: boolean;
  /** The experiment to show. Replacing the request cancels the current run and starts a new one. */
  readonly request: Request;
  /**
   * The experiment that the settings show and that edits apply to. It differs from the requested
   * one while a recheck is on screen. Saving the node repeats the request, because the new code may
   * need no recheck.
   */
  readonly experiment: Experiment;
  readonly result: Result;
  readonly clock: Clock;
  /** The outcome of the last run that ended. */
  readonly outcome: Outcome;
  /** The position at which playback is paused, or undefined while the run is playing. */
  readonly positionMs: number | undefined;
  /** True if playback has reached the end of the run. */
  readonly isAtEnd: boolean;
  /** The undo history. In both stacks, the top is the last element. */
  readonly undoStack: readonly Snapshot[];
  readonly redoStack: readonly Snapshot[];
  /** True once the user has asked to shrink the current run. */
  readonly isShrinkRequested: boolean;
  /** True while the page has lost its connection to the server that runs the user's node. */
  readonly isDisconnected: boolean;
  readonly areLessonsShown: boolean;
  /** Error messages, shown above the run. */
  readonly problems: readonly string[];
  /** The text of the status line, below the run. */
  readonly status: string;
}

export interface Environment {
  /** Set if the page runs a node that the user wrote, rather than a built-in strategy. */
  readonly own: OwnNode | undefined;
  readonly prefersReducedMotion: boolean;
}

interface Visit {
  readonly lesson: Lesson | undefined;
}

/** The clock that the user's node runs on. */
interface Clock {
  readonly kind: ClockKind;
  /** Set if the server fell back from virtual to real time. Absent if the user chose real time. */
  readonly fallback?: Fallback;
}

/** An entry in the undo history. */
interface Snapshot {
  readonly experiment: Experiment;
  /**
   * Cached runs, which are shown instead of new ones. The undo history caches runs only for a
   * user's node.
   * Those runs cannot be recomputed, because the node's code may have changed since they ran.
   */
  readonly runs?: readonly ShownRun[] | undefined;
  /** The clock to run on. Defaults to the current clock. */
  readonly clock?: Clock;
  /** Replaces the default heading once the run is shown. */
  readonly heading?: string | undefined;
  /** For a run produced by shrinking, an explanation of its failure. */
  readonly cause?: string | undefined;
}

export interface Request extends Snapshot {
  /** True to start playback once the run is shown. */
  readonly autoplay: boolean;
  /** The change that caused this rerun, such as "main.go saved". */
  readonly change?: string;
}

export type Result =
  /** `progress` says what is delaying the run, if anything. */
  | { readonly phase: "running"; readonly progress?: string | undefined }
  | { readonly phase: "failed"; readonly heading: string | undefined }
  | {
      readonly phase: "done";
      readonly heading: string | undefined;
      /** One run for each strategy being compared. */
      readonly runs: readonly ShownRun[];
      /** True if the outcome differs from that of the previous run. */
      readonly hasOutcomeChanged: boolean;
    };

/**
 * The outcome of a run. Besides the verdicts "valid", "invalid" and "unknown", it can be:
 *
 * - "incomplete": the run is valid, but some node lacks a value.
 * - "stopped": the run ended without a verdict.
 * - "broken": the run could not start.
 */
type Outcome = "valid" | "incomplete" | "invalid" | "unknown" | "stopped" | "broken";

/**
 * Playback starts this long before the experiment's first step, measured on the run's clock. At the
 * default playback speed, this lead-in takes three seconds to play.
 */
const LEAD_IN_MS = 300;

/**
 * The maximum length of the undo history for a user's node. Each entry holds a run, so the limit
 * bounds memory use.
 */
export const MAX_CACHED_RUNS = 10;

/** Returns the state for a newly opened URL, with an empty undo history. */
export function openLink({ own, prefersReducedMotion }: Environment, fragment: string): AppState {
  const { experiment, lesson, atMs, problems } = parseFragment(fragment || (own?.fragment ?? ""));
  const isOriginalLesson = lesson !== undefined && isSame(lesson.experiment, experiment);
  return {
    own,
    prefersReducedMotion,
    visit: { lesson },
    isAwaitingGuess: isOriginalLesson && atMs === undefined,
    request: { experiment, autoplay: atMs === undefined },
    experiment,
    result: { phase: "running" },
    clock: { kind: own?.clock ?? "virtual" },
    outcome: "stopped",
    positionMs: atMs,
    isAtEnd: false,
    undoStack: [],
    redoStack: [],
    isShrinkRequested: false,
    isDisconnected: false,
    areLessonsShown: true,
    problems: problems.map((text) => `Problem in the URL: ${text}`),
    status: "",
  };
}

/** Opens another URL in the same page. */
export function navigate(state: AppState, fragment: string): AppState {
  const { areLessonsShown, isDisconnected, clock } = state;
  return { ...openLink(state, fragment), areLessonsShown, isDisconnected, clock };
}

/** Reveals a lesson's run after the user has guessed. */
export function reveal(state: AppState): AppState {
  const { experiment } = state.request;
  const request = { experiment, runs: shownRuns(state), autoplay: true };
  return { ...start(state, request), positionMs: leadInMs(experiment) };
}

/**
 * Runs an edited experiment. If the user made the edit on the map of the nodes, `editedAtMs` is the
 * time at which the edit takes effect, and the playback position moves to that time.
 */
export function edit(state: AppState, experiment: Experiment, editedAtMs?: number): AppState {
  if (isSame(experiment, state.experiment)) return state;
  return switchTo(pushUndo(state), { experiment }, editedAtMs);
}

/** Runs the minimal experiment that shrinking found. */
export function showShrunk(state: AppState, shrunk: ShrinkResult): AppState {
  const { experiment } = parseFragment(shrunk.fragment);
  const clock = shrunk.clock === state.clock.kind ? state.clock : { kind: shrunk.clock };
  const { heading, cause } = shrunk;
  return switchTo(pushUndo(state), { experiment, clock, heading, cause });
}

export function undo(state: AppState): AppState {
  const target = state.undoStack.at(-1);
  if (target === undefined) return state;
  const undoStack = state.undoStack.slice(0, -1);
  const redoStack = [...state.redoStack, snapshot(state)];
  return switchTo({ ...state, undoStack, redoStack }, target);
}

export function redo(state: AppState): AppState {
  const target = state.redoStack.at(-1);
  if (target === undefined) return state;
  const undoStack = [...state.undoStack, snapshot(state)];
  const redoStack = state.redoStack.slice(0, -1);
  return switchTo({ ...state, undoStack, redoStack }, target);
}

/** Reruns the user's node after a change such as "main.go saved". */
export function rerunAfterSave(state: AppState, change: string): AppState {
  const { fallback } = state.clock;
  // The change may have fixed whatever forced the fallback to real time. Try virtual time again,
  // unless the last attempt in virtual time took a long time to fail.
  const clock: Clock = fallback?.isCostly === false ? { kind: "virtual" } : state.clock;
  return rerun(state, clock, change);
}

export function switchClock(state: AppState, kind: ClockKind): AppState {
  return rerun(state, { kind }, `Switched to ${kind} time`);
}

export function fallBack(state: AppState, fallback: Fallback): AppState {
  return { ...state, clock: { kind: "real", fallback } };
}

export function reportProgress(state: AppState, progress: string | undefined): AppState {
  return { ...state, result: { phase: "running", progress } };
}

export function finishRun(state: AppState, runs: readonly ShownRun[]): AppState {
  const outcome = classifyOutcome(runs[0]);
  const heading = describeChange(state, outcome) ?? state.request.heading;
  const hasOutcomeChanged = outcome !== state.outcome;
  // A recheck runs one contender, so the request supplies the strategy that it is compared with.
  const experiment = { ...state.request.experiment, ...runs[0]?.recheck };
  const result = { phase: "done", heading, runs, hasOutcomeChanged } as const;
  return {
    ...state,
    experiment: isSame(experiment, state.experiment) ? state.experiment : experiment,
    outcome,
    result,
  };
}

export function failRun(state: AppState, reason: string): AppState {
  return {
    ...state,
    outcome: "broken",
    result: { phase: "failed", heading: describeChange(state, "broken") },
    problems: [state.own === undefined ? `Cannot run this experiment. ${reason}.` : reason],
  };
}

/** The URL fragment that reopens the current view, without the leading `#`. */
export function currentFragment({ request, visit, positionMs }: AppState): string {
  return formatPageFragment(request.experiment, { lesson: visit.lesson, atMs: positionMs });
}

export function currentExperiment({ experiment }: AppState): Experiment {
  return experiment;
}

/**
 * The runs that are shown. Undefined while they are being computed, or if computing them failed.
 */
export function shownRuns({ result }: AppState): readonly ShownRun[] | undefined {
  return result.phase === "done" ? result.runs : undefined;
}

/**
 * The notes to show above the run. They explain why the run is in real time, why a shrunk run
 * fails, and how to interpret the verdict.
 */
export function shownNotes(state: AppState): readonly string[] {
  const [run] = shownRuns(state) ?? [];
  const notes = [state.clock.fallback?.text, run && state.request.cause, ...(run?.notes ?? [])];
  return notes.filter((note) => note !== undefined);
}

/** True if the run that is shown has a failure, and shrinking has not been requested or done. */
export function canShrink(state: AppState): boolean {
  const details = shownRuns(state)?.[0]?.details;
  if (details === undefined || state.isShrinkRequested) return false;
  return details.failures.length > 0 && !details.isShrunk;
}

/** True if the user has edited the current lesson's experiment. */
export function isLessonModified({ visit: { lesson }, request }: AppState): boolean {
  return lesson !== undefined && !isSame(lesson.experiment, request.experiment);
}

function rerun(state: AppState, clock: Clock, change: string): AppState {
  const { experiment } = state.request;
  if (experiment.strategy !== OWN) return state;
  // Add the current run to the undo history only if it has finished.
  const base = state.result.phase === "done" ? pushUndo(state) : state;
  return start(base, { experiment, clock, autoplay: false, change });
}

function start(state: AppState, request: Request): AppState {
  return {
    ...state,
    request,
    clock: request.clock ?? state.clock,
    result: { phase: "running" },
    isAwaitingGuess: false,
    isShrinkRequested: false,
    problems: [],
    status: "",
  };
}

/**
 * Starts another experiment, and decides where its playback begins. The playback position is
 * normally kept. If playback had reached the end, keeping the position would show only the new
 * run's final state, so the new run plays from its lead-in instead. A run of the user's node also
 * plays from its lead-in. Neither exception applies if the user prefers reduced motion. After an
 * edit on the map, playback always continues from the time of the edit.
 */
function switchTo(state: AppState, target: Snapshot, editedAtMs?: number): AppState {
  const { own, isAtEnd, prefersReducedMotion, request, result } = state;
  const wantsReplay = isAtEnd || (own !== undefined && editedAtMs === undefined);
  const replays = wantsReplay && !prefersReducedMotion;
  const isAutoplayPending = request.autoplay && result.phase !== "done";
  return {
    ...start(state, { ...target, autoplay: replays || isAutoplayPending }),
    experiment: target.experiment,
    positionMs:
      editedAtMs ??
      (replays ? leadInMs(target.runs?.[0]?.recheck ?? target.experiment) : state.positionMs),
  };
}

function pushUndo(state: AppState): AppState {
  const stack = [...state.undoStack, snapshot(state)];
  const undoStack = state.own === undefined ? stack : stack.slice(-MAX_CACHED_RUNS);
  return { ...state, undoStack, redoStack: [] };
}

function snapshot({ own, request: { experiment, cause }, result, clock }: AppState): Snapshot {
  if (own === undefined || result.phase !== "done") return { experiment };
  return { experiment, runs: result.runs, heading: result.heading, cause, clock };
}

function classifyOutcome(run: RunView | undefined): Outcome {
  const validity = run?.record.verdict.validity;
  if (run === undefined || validity === undefined || validity === "none") return "stopped";
  return validity === "valid" && countMissing(run) > 0 ? "incomplete" : validity;
}

/** If a change such as a save caused this run, describes that change's effect on the outcome. */
function describeChange(
  { request, outcome: before }: AppState,
  outcome: Outcome,
): string | undefined {
  if (request.change === undefined) return undefined;
  const effect = outcome === before ? `still ${outcome}` : `was ${before}, now ${outcome}`;
  return `${request.change}: ${effect}`;
}

function leadInMs({ steps }: Experiment): number {
  return Math.max(0, (steps[0]?.atMs ?? 0) - LEAD_IN_MS);
}

function isSame(a: Experiment, b: Experiment): boolean {
  return formatFragment(a) === formatFragment(b);
}
