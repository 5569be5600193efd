/** Viewer state. Listeners are notified of changes at most once per animation frame. */

import { type Colours } from "../pictures/space-time.ts";
import {
  countsOf,
  layoutsOf,
  linksOf,
  type Counts,
  type Layout,
  type Link,
} from "../run/cluster.ts";
import { type Message } from "../run/messages.ts";
import { type Run } from "../run/run.ts";
import {
  firstRange,
  hiddenAtFirst,
  playedUntil,
  selectMessages,
  spanOf,
  wayRange,
  type Range,
  type Selected,
  type Wanted,
} from "../run/selection.ts";
import { type Value } from "../run/carried-values.ts";
import { coloursNow } from "./theme.ts";

export interface View extends Wanted, Selected {
  /** The time range shown in the diagram. */
  readonly range: Range;
  /** The playback cursor: the time shown on the map. */
  readonly cursorMs: number;
  readonly selected: Message | undefined;
  readonly hovered: Message | undefined;
  /** The node under the pointer, in either the map or the diagram. */
  readonly pointed: string | undefined;
  /** The node whose details panel is pinned. */
  readonly opened: string | undefined;
  /** The event log's search text. */
  readonly search: string;
  /** True if each client has its own lane in the diagram. */
  readonly isUnfolded: boolean;
  /** True to space the diagram's events evenly, even when their times are far enough apart. */
  readonly isEven: boolean;
  readonly layout: Layout;
  readonly isPlaying: boolean;
  /** Playback speed multiplier. */
  readonly speed: number;
}

/** Changing any of these fields recomputes the message selection. */
const SELECTING = ["hiddenKinds", "only", "followed", "told"] as const;

/** Limits how far the diagram can zoom in. */
const NARROWEST_MS = 0.05;

type Changed = (state: State, before: View | undefined) => void;

export class State {
  readonly run: Run;
  readonly countsAt: (atMs: number) => Counts;
  readonly links: readonly Link[];
  /** The map layouts that suit this run, best first. */
  readonly layouts: readonly Layout[];
  /** Updated when the theme changes. */
  colours: Colours = coloursNow();
  #view: View;
  /** The view that listeners last rendered. */
  #shown: View | undefined;
  /** The other viewer in a side-by-side comparison. */
  #beside: State | undefined;
  readonly #listeners: Changed[] = [];
  #isScheduled = false;

  /** `before` is the previous run's state. Its view settings carry over where they apply to this run. */
  constructor(run: Run, before?: State) {
    this.run = run;
    this.countsAt = countsOf(run);
    this.links = linksOf(run);
    this.layouts = layoutsOf(run, this.links);
    const kept = before?.view;
    const wanted = {
      hiddenKinds: kept?.hiddenKinds ?? hiddenAtFirst(run),
      only: run.nodes.find((name) => name === kept?.only) ?? "",
      followed: this.#known(kept?.followed),
      told: undefined,
    };
    const selected = selectMessages(run, wanted);
    this.#view = {
      ...wanted,
      ...selected,
      range: firstRange(run, selected),
      cursorMs: Math.min(kept?.cursorMs ?? Math.max(0, run.startMs), run.endMs),
      selected: undefined,
      hovered: undefined,
      pointed: undefined,
      opened: undefined,
      search: kept?.search ?? "",
      isUnfolded: kept?.isUnfolded ?? false,
      isEven: kept?.isEven ?? false,
      layout: this.#keptLayout(before) ?? this.layouts[0] ?? "circle",
      isPlaying: false,
      speed: kept?.speed ?? 1,
    };
    if (before) {
      const [from, to] = before.view.range;
      const wasWhole = from <= before.run.startMs && to >= before.run.endMs;
      this.showRange(...(wasWhole ? this.whole : ([from, to] as const)));
    }
  }

  /** The layout the user chose for the previous run, if it also suits this one. */
  #keptLayout(before: State | undefined): Layout | undefined {
    const layout = before?.view.layout;
    const isChosen = layout !== before?.layouts[0];
    return isChosen ? this.layouts.find((name) => name === layout) : undefined;
  }

  get view(): View {
    return this.#view;
  }

  listen(changed: Changed): void {
    this.#listeners.push(changed);
  }

  /** Keeps the cursor, time range and traced value in sync with another viewer from now on. */
  showWith(other: State): void {
    this.#beside = other;
    other.#beside = this;
    this.#share(this.#view);
  }

  change(change: Partial<View>): void {
    this.#change(change);
    this.#share(change);
  }

  #share(change: Partial<View>): void {
    const other = this.#beside;
    if (other === undefined) return;
    const { cursorMs, range, followed } = { ...other.view, ...change };
    other.#change({ cursorMs, range, followed: other.#known(followed) });
  }

  /** Returns the value if it occurs in this run. */
  #known(value: Value | undefined): Value | undefined {
    return value !== undefined && this.run.values.has(value) ? value : undefined;
  }

  #change(change: Partial<View>): void {
    const before = this.#view;
    const view = { ...before, ...change };
    // Skip no-op updates, which most pointer moves are.
    const known = Object.values(before);
    if (Object.values(view).every((value, index) => value === known[index])) return;
    const isSelected = SELECTING.every((name) => view[name] === before[name]);
    this.#view = isSelected ? view : { ...view, ...selectMessages(this.run, view) };
    this.refresh();
  }

  /** Schedules a call to every listener on the next animation frame. */
  refresh(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    requestAnimationFrame(() => {
      this.#isScheduled = false;
      const before = this.#shown;
      this.#shown = this.#view;
      for (const changed of this.#listeners) changed(this, before);
    });
  }

  /** Redraws everything after a theme change. */
  recolour(): void {
    this.colours = coloursNow();
    this.#shown = undefined;
    this.refresh();
  }

  get whole(): Range {
    return [this.run.startMs, this.run.endMs];
  }

  /** Shows a time range, clamped to the run. */
  showRange(from: number, to: number): void {
    const [first, last] = this.whole;
    const width = Math.min(Math.max(to - from, NARROWEST_MS), last - first);
    const start = Math.min(Math.max(from, first), last - width);
    this.change({ range: [start, start + width] });
  }

  /** Scales the visible range by `factor` around `timeMs`, by default its centre. */
  zoom(factor: number, timeMs?: number): void {
    const [from, to] = this.#view.range;
    const centre = timeMs ?? (from + to) / 2;
    this.showRange(centre - (centre - from) * factor, centre + (to - centre) * factor);
  }

  pan(distanceMs: number): void {
    const [from, to] = this.#view.range;
    this.showRange(from + distanceMs, to + distanceMs);
  }

  /** Moves the cursor, and pans the diagram if that takes the cursor out of view. */
  moveTo(cursorMs: number): void {
    const [from, to] = this.#view.range;
    const isShown = (timeMs: number): boolean => timeMs >= from && timeMs <= to;
    const wasShown = isShown(this.#view.cursorMs);
    this.change({ cursorMs });
    if (wasShown && !isShown(cursorMs)) this.#showFromMoment([from, to]);
  }

  /** Shows a range of the same width that starts just before the cursor. */
  #showFromMoment([from, to]: Range): void {
    const start = this.#view.cursorMs - (to - from) * 0.1;
    this.showRange(start, start + to - from);
  }

  get isOver(): boolean {
    return this.#view.cursorMs >= this.run.endMs;
  }

  /** The range that playback covers: the pinned messages, the traced value, or else the whole workload. */
  get #played(): Range {
    const { run } = this;
    const { followed, told, selection } = this.#view;
    if (told !== undefined) {
      const [firstMs, lastMs] = spanOf(told);
      // If the run was aborted, include the error, which comes after these messages.
      return [firstMs, run.record.stopped === undefined ? lastMs : run.endMs];
    }
    if (followed !== undefined) return wayRange(run, selection, followed);
    return [Math.max(0, run.startMs), run.endMs];
  }

  /** Resumes playback, or restarts it from just before the beginning if it has finished. */
  play(): void {
    const [firstMs, lastMs] = this.#played;
    if (this.#view.cursorMs >= lastMs) this.moveTo(Math.max(this.run.startMs, firstMs - 1));
    this.change({ isPlaying: true });
  }

  togglePlaying(): void {
    if (this.#view.isPlaying) this.change({ isPlaying: false });
    else this.play();
  }

  /** Advances playback by `elapsedMs` of wall-clock time. */
  advance(passedMs: number): void {
    const { cursorMs, speed } = this.#view;
    const [, lastMs] = this.#played;
    const nextMs = playedUntil(this.run, this.#view, cursorMs, passedMs * speed);
    this.moveTo(Math.min(lastMs, nextMs));
    if (nextMs >= lastMs) this.change({ isPlaying: false });
  }

  /** Pins a node's details panel. Pauses playback, because the panel's actions apply at the cursor. */
  open(node: string): void {
    this.change({ opened: node, selected: undefined, isPlaying: false });
  }

  /** Closes the details panel. */
  close(): void {
    this.change({ opened: undefined, selected: undefined, pointed: undefined });
  }

  /** Moves to the next or previous event among the visible messages, and selects its message. */
  step(way: 1 | -1): void {
    const { selection, cursorMs } = this.#view;
    const events = selection.flatMap((message) => [
      { message, timeMs: message.sendMs },
      { message, timeMs: message.endMs },
    ]);
    const [next] = events
      .filter(({ timeMs }) => (timeMs - cursorMs) * way > 0 && timeMs < Infinity)
      .toSorted((one, other) => (one.timeMs - other.timeMs) * way);
    if (next === undefined) return;
    this.change({ selected: next.message, opened: undefined, isPlaying: false });
    this.moveTo(next.timeMs);
  }

  /** Traces a value by showing only the messages that carried it. Pass undefined to show all messages again. */
  follow(followed: Value | undefined): void {
    this.#showOnly({ followed, told: undefined });
  }

  /** Shows only these messages. */
  tell(told: readonly Message[]): void {
    this.#showOnly({ followed: undefined, told });
  }

  #showOnly(only: Pick<View, "followed" | "told">): void {
    const { followed, told } = this.#view;
    this.change({ ...only, selected: undefined });
    if (only.followed === undefined && only.told === undefined) {
      const wasLess = followed !== undefined || told !== undefined;
      if (wasLess) this.#showFromMoment(firstRange(this.run, this.#view));
      return;
    }
    const [firstMs, lastMs] = this.#played;
    // The range is empty if no node received the value.
    if (firstMs > lastMs) return;
    // Jump to the end, where the map shows which nodes received the value.
    this.change({ cursorMs: lastMs });
    const around = (lastMs - firstMs) * 0.1 + 1;
    this.showRange(firstMs - around, lastMs + around);
  }
}
