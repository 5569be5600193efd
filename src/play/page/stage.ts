/**
 * The main area of the playground page. It runs the requested experiment and shows the result. If
 * the experiment compares two strategies, their runs are shown side by side. Each side shows a
 * "contender", which is the experiment for one of the strategies.
 */

import { getErrorMessage } from "../../node/errors.ts";
import { type Scenario } from "../../harness/run/faults/scenario.ts";
import { element } from "../../view/page/dom.ts";
import { showInitialFocus } from "../../view/page/focus.ts";
import { type ViewerState } from "../../view/page/state.ts";
import { type Viewer } from "../../view/page/viewer.ts";
import { findValue } from "../../view/run/carried-values.ts";
import { splitContenders, displayName, OWN, type Experiment } from "../experiment.ts";
import { acceptsValues, type ShownRun } from "../own-node.ts";
import {
  edit,
  failRun,
  fallBack,
  finishRun,
  isLessonModified,
  reportProgress,
  type Request,
  type Result,
} from "../state.ts";
import { extendWith, withSteps } from "../steps.ts";
import { comparison } from "./comparison.ts";
import { Side } from "./side.ts";
import { type Store } from "./store.ts";

export class Stage {
  readonly root: HTMLElement = element("div", { class: "sides" });
  readonly #store: Store;
  /** One side for each strategy being compared. The first side controls playback. */
  readonly #sides: Side[] = [];

  constructor(store: Store) {
    this.#store = store;
    store.watch(
      ({ visit }) => visit,
      () => this.#clear(),
    );
    store.watch(
      ({ request }) => request,
      (request) => void this.#compute(request),
    );
    store.watch(
      ({ result }) => result,
      (result) => this.#render(result),
    );
  }

  /** Redraws the runs after a theme change. */
  recolour(): void {
    for (const side of this.#sides) side.viewer?.state.recolour();
  }

  /** Discards the viewers when a URL is opened, so that their settings do not carry over. */
  #clear(): void {
    for (const side of this.#sides.splice(0)) side.close();
    this.root.replaceChildren();
    scrollTo(0, 0);
  }

  async #compute(request: Request): Promise<void> {
    const store = this.#store;
    const { own, clock, visit, isAwaitingGuess } = store.state;
    const contenders = splitContenders(request.experiment);
    for (const side of this.#sides.splice(contenders.length)) side.close();
    this.root.classList.toggle("are-two", contenders.length > 1);
    this.root.classList.toggle("is-waiting", isAwaitingGuess);
    // At rate 0 there is no generated load, so nearly all operations are final reads. Per-operation
    // metrics are then meaningless, and the stylesheet hides them.
    this.root.classList.toggle("is-without-load", request.experiment.rate === 0);
    const server = location.origin + location.pathname;
    const ownOptions = own && { own, server, clock: clock.kind };
    const challenge = visit.lesson?.challenge;
    const pending = contenders.map((contender, index) => {
      const side = (this.#sides[index] ??= this.#addSide());
      return side.compute({ contender, challenge, ownOptions }, request.runs?.[index]);
    });
    let runs: readonly ShownRun[];
    try {
      runs = await Promise.all(pending);
    } catch (error) {
      if (store.state.request === request) store.dispatch(failRun, getErrorMessage(error));
      return;
    }
    if (store.state.request === request) store.dispatch(finishRun, runs);
  }

  /** Shows the new runs once they are done. Until then, the previous runs stay on screen. */
  #render(result: Result): void {
    this.root.dataset["run"] = result.phase;
    if (result.phase !== "done") return;
    const { request, experiment, positionMs, isAwaitingGuess } = this.#store.state;
    // Only a shrunk run (a failing run reduced to a minimal one) has a `cause`. Such a run has a
    // timeline of its own, so the previous viewer's playback position and zoom do not apply.
    const isShrunk = request.cause !== undefined;
    if (isShrunk) for (const side of this.#sides) side.closeViewer();
    const contenders = splitContenders(experiment);
    const names = contenders.map((contender) => this.#label(contender));
    const viewers = contenders.flatMap((contender, index) => {
      const run = result.runs[index];
      return (run && this.#sides[index]?.show(run, contender, this.#label(contender))) ?? [];
    });
    if (isAwaitingGuess) return viewers.forEach(freezeAtStart);
    if (positionMs !== undefined && !isShrunk) {
      for (const { state } of viewers) state.moveTo(Math.min(positionMs, state.run.endMs));
    }
    for (const stale of this.root.querySelectorAll(":scope > :not(.side)")) stale.remove();
    const [first, second] = viewers;
    if (first === undefined) return;
    if (second !== undefined) {
      this.root.prepend(comparison(names, result.runs), first.playback);
      first.state.syncWith(second.state);
    }
    if (isShrunk) focusShrunkRun(first.state);
    else this.#startPlayback(first.state, result.hasOutcomeChanged);
    this.#store.set({ isAtEnd: first.state.isAtEnd });
  }

  /**
   * Starts playing the new run if autoplay was requested. With a user's node, the viewer instead
   * stays paused and focuses on the result in two cases. The first is a new experiment whose
   * outcome is not "valid". The second is a rerun whose outcome differs from the previous one.
   */
  #startPlayback(viewer: ViewerState, hasOutcomeChanged: boolean): void {
    const { state } = this.#store;
    const { autoplay } = state.request;
    const tracedValue = state.visit.lesson?.tracedValue;
    if (autoplay && tracedValue && !isLessonModified(state)) {
      viewer.trace(findValue(viewer.run, tracedValue));
    }
    const needsAttention = autoplay ? state.outcome !== "valid" : hasOutcomeChanged;
    if (state.own !== undefined && needsAttention) showInitialFocus(viewer);
    else if (autoplay && !state.prefersReducedMotion) viewer.play();
  }

  #label(contender: Experiment): string {
    const { own } = this.#store.state;
    return contender.strategy === OWN && own !== undefined ? own.name : displayName(contender);
  }

  #addSide(): Side {
    const store = this.#store;
    const side: Side = new Side({
      acceptsValues: acceptsValues(store.state.own),
      onAddSteps: (steps, atMs) => this.#addSteps(steps, atMs),
      onStatus: (status) => store.set({ status }),
      onProgress: ({ status, fallback }) => {
        if (fallback === undefined) store.dispatch(reportProgress, status);
        else store.dispatch(fallBack, fallback);
      },
      onSeek: ({ view, isAtEnd }) => {
        // Only the first side controls playback. This check also ignores the last report from a
        // side that has just been closed. That report only says that playback has stopped.
        if (side !== this.#sides[0]) return;
        store.set({ positionMs: view.isPlaying ? undefined : view.cursorMs, isAtEnd });
      },
    });
    if (this.#sides.length > 0) {
      // The first side controls playback, so pause that side when the user presses on the second.
      side.root.addEventListener("pointerdown", () =>
        this.#sides[0]?.viewer?.state.change({ isPlaying: false }),
      );
    }
    this.root.append(side.root);
    return side;
  }

  #addSteps(steps: Scenario, atMs: number): void {
    const { own, experiment } = this.#store.state;
    const edited =
      own === undefined
        ? { ...experiment, steps: withSteps(experiment.steps, steps) }
        : extendWith(experiment, steps, atMs);
    this.#store.dispatch(edit, edited, atMs);
  }
}

/**
 * Sets the initial view of a shrunk run. If the run stopped early, the view focuses on the failure.
 * If the run contains broadcasts, the view focuses on one broadcast value. Otherwise the view shows
 * the whole run, because every operation in a minimal run matters.
 */
function focusShrunkRun(viewer: ViewerState): void {
  const { stopped, values } = viewer.run.record;
  if (stopped !== undefined || values.texts.length > 0) showInitialFocus(viewer);
  // Space the events evenly. On a linear time axis, the long recovery period would take up most of
  // the width, and the operations of a race would be drawn on top of each other.
  else viewer.change({ isEvenlySpaced: true });
}

/**
 * Shows the start of the run and disables the viewer. While a lesson waits for the user to guess
 * the result, the viewer must not give the answer away.
 */
function freezeAtStart({ state, close }: Viewer): void {
  state.change({ cursorMs: state.run.startMs });
  close();
}
