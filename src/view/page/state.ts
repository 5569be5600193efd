/** Viewer state. Listeners are notified of changes at most once per animation frame. */

import { type Colours } from "../pictures/space-time.ts";
import {
  makeValueCounter,
  suitableLayouts,
  findLinks,
  type ValueCounts,
  type Layout,
  type Link,
} from "../run/cluster.ts";
import { type Message } from "../run/messages.ts";
import { type RunView } from "../run/run.ts";
import {
  initialRange,
  defaultHiddenKinds,
  advancePlayback,
  selectMessages,
  enclosingRange,
  traceRange,
  type TimeRange,
  type MessageSelection,
  type MessageFilter,
} from "../run/selection.ts";
import { type Value } from "../run/carried-values.ts";
import { currentColours } from "./theme.ts";

export interface View extends MessageFilter, MessageSelection {
  /** The time range shown in the space-time diagram. */
  readonly range: TimeRange;
  /** The playback cursor. The cluster map shows the state of the nodes at this time. */
  readonly cursorMs: number;
  readonly selected: Message | undefined;
  readonly hovered: Message | undefined;
  /** The node under the pointer, in either the map or the diagram. */
  readonly hoveredNode: string | undefined;
  /** The node whose details panel stays open even when the pointer moves away. */
  readonly openNode: string | undefined;
  /** The event log's search text. */
  readonly search: string;
  /** True if the event log includes log lines that only repeat a message, such as `Sent {…}`. */
  readonly showsEchoes: boolean;
  /** True if each client has its own line in the diagram. Otherwise all clients share one line. */
  readonly areClientsExpanded: boolean;
  /** True to space the diagram's events evenly even when they could be drawn to scale. */
  readonly isEvenlySpaced: boolean;
  readonly layout: Layout;
  readonly isPlaying: boolean;
  /** Playback speed multiplier. */
  readonly speed: number;
}

/** Changing any of these fields recomputes the message selection. */
const FILTER_FIELDS = ["hiddenKinds", "nodeFilter", "tracedValue", "pinnedMessages"] as const;

/** Limits how far the diagram can zoom in. */
const MIN_RANGE_MS = 0.05;

/**
 * `before` is the view at the previous call. `before` is undefined when everything must be redrawn:
 * on the first call, and after a theme change.
 */
type Listener = (state: ViewerState, before: View | undefined) => void;

export class ViewerState {
  readonly run: RunView;
  readonly countsAt: (atMs: number) => ValueCounts;
  readonly links: readonly Link[];
  /** The map layouts that suit this run, best first. */
  readonly layouts: readonly Layout[];
  /** Updated when the theme changes. */
  colours: Colours = currentColours();
  #view: View;
  /** The view that listeners last rendered. */
  #renderedView: View | undefined;
  /** The other viewer in a side-by-side comparison. */
  #sibling: ViewerState | undefined;
  readonly #listeners: Listener[] = [];
  #isScheduled = false;

  /**
   * `before` is the viewer state of the previous run. Any of its view settings that also apply to
   * this run are carried over.
   */
  constructor(run: RunView, before?: ViewerState) {
    this.run = run;
    this.countsAt = makeValueCounter(run);
    this.links = findLinks(run);
    this.layouts = suitableLayouts(run, this.links);
    const previousView = before?.view;
    const filter = {
      hiddenKinds: previousView?.hiddenKinds ?? defaultHiddenKinds(run),
      nodeFilter: run.nodes.find((name) => name === previousView?.nodeFilter) ?? "",
      tracedValue: this.#ifInRun(previousView?.tracedValue),
      pinnedMessages: undefined,
    };
    const selected = selectMessages(run, filter);
    this.#view = {
      ...filter,
      ...selected,
      range: initialRange(run, selected),
      cursorMs: Math.min(previousView?.cursorMs ?? Math.max(0, run.startMs), run.endMs),
      selected: undefined,
      hovered: undefined,
      hoveredNode: undefined,
      openNode: undefined,
      search: previousView?.search ?? "",
      showsEchoes: previousView?.showsEchoes ?? false,
      areClientsExpanded: previousView?.areClientsExpanded ?? false,
      isEvenlySpaced: previousView?.isEvenlySpaced ?? false,
      layout: this.#inheritedLayout(before) ?? this.layouts[0] ?? "circle",
      isPlaying: false,
      speed: previousView?.speed ?? 1,
    };
    if (before) {
      const [from, to] = before.view.range;
      const wasFullRange = from <= before.run.startMs && to >= before.run.endMs;
      this.showRange(...(wasFullRange ? this.fullRange : ([from, to] as const)));
    }
  }

  /** The layout that the user chose for the previous run, if that layout also suits this run. */
  #inheritedLayout(before: ViewerState | undefined): Layout | undefined {
    const layout = before?.view.layout;
    // The first layout is the default, so it does not count as the user's choice.
    const isChosen = layout !== before?.layouts[0];
    return isChosen ? this.layouts.find((name) => name === layout) : undefined;
  }

  get view(): View {
    return this.#view;
  }

  listen(listener: Listener): void {
    this.#listeners.push(listener);
  }

  /** Keeps the cursor, time range and traced value in sync with another viewer from now on. */
  syncWith(other: ViewerState): void {
    this.#sibling = other;
    other.#sibling = this;
    this.#syncSibling(this.#view);
  }

  change(change: Partial<View>): void {
    this.#update(change);
    this.#syncSibling(change);
  }

  #syncSibling(change: Partial<View>): void {
    const other = this.#sibling;
    if (other === undefined) return;
    const { cursorMs, range, tracedValue } = { ...other.view, ...change };
    other.#update({ cursorMs, range, tracedValue: other.#ifInRun(tracedValue) });
  }

  /** Returns the value if it occurs in this run. */
  #ifInRun(value: Value | undefined): Value | undefined {
    return value !== undefined && this.run.values.has(value) ? value : undefined;
  }

  #update(change: Partial<View>): void {
    const before = this.#view;
    const view = { ...before, ...change };
    // Most pointer moves change nothing, so skip no-op updates.
    const previousValues = Object.values(before);
    if (Object.values(view).every((value, index) => value === previousValues[index])) return;
    const isSameFilter = FILTER_FIELDS.every((name) => view[name] === before[name]);
    this.#view = isSameFilter ? view : { ...view, ...selectMessages(this.run, view) };
    this.refresh();
  }

  /** Schedules a call to every listener on the next animation frame. */
  refresh(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    requestAnimationFrame(() => {
      this.#isScheduled = false;
      const before = this.#renderedView;
      this.#renderedView = this.#view;
      for (const listener of this.#listeners) listener(this, before);
    });
  }

  /** Redraws everything after a theme change. */
  recolour(): void {
    this.colours = currentColours();
    this.#renderedView = undefined;
    this.refresh();
  }

  get fullRange(): TimeRange {
    return [this.run.startMs, this.run.endMs];
  }

  /** Shows a time range, clamped to the run. */
  showRange(from: number, to: number): void {
    const [first, last] = this.fullRange;
    const width = Math.min(Math.max(to - from, MIN_RANGE_MS), last - first);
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

  /** Moves the cursor. If the move takes the cursor out of view, pans the diagram to follow it. */
  moveTo(cursorMs: number): void {
    const [from, to] = this.#view.range;
    const isShown = (timeMs: number): boolean => timeMs >= from && timeMs <= to;
    const wasShown = isShown(this.#view.cursorMs);
    this.change({ cursorMs });
    if (wasShown && !isShown(cursorMs)) this.#showFromCursor([from, to]);
  }

  /** Shows a range that is as wide as the given range, and that starts just before the cursor. */
  #showFromCursor([from, to]: TimeRange): void {
    const start = this.#view.cursorMs - (to - from) * 0.1;
    this.showRange(start, start + to - from);
  }

  get isAtEnd(): boolean {
    return this.#view.cursorMs >= this.run.endMs;
  }

  /**
   * The time range that playback covers. This is the range of the pinned messages if there are any,
   * or else of the traced value if there is one, or else of the whole workload.
   */
  get #playbackRange(): TimeRange {
    const { run } = this;
    const { tracedValue, pinnedMessages, selection } = this.#view;
    if (pinnedMessages !== undefined) {
      const [firstMs, lastMs] = enclosingRange(pinnedMessages);
      // If the run stopped early, play to its end. The error that stopped the run comes after the
      // pinned messages, and should be shown too.
      return [firstMs, run.record.stopped === undefined ? lastMs : run.endMs];
    }
    if (tracedValue !== undefined) return traceRange(run, selection, tracedValue);
    return [Math.max(0, run.startMs), run.endMs];
  }

  /** Resumes playback. If playback has finished, restarts just before the playback range begins. */
  play(): void {
    const [firstMs, lastMs] = this.#playbackRange;
    if (this.#view.cursorMs >= lastMs) this.moveTo(Math.max(this.run.startMs, firstMs - 1));
    this.change({ isPlaying: true });
  }

  togglePlaying(): void {
    if (this.#view.isPlaying) this.change({ isPlaying: false });
    else this.play();
  }

  /** Advances playback by `elapsedMs` of wall-clock time. */
  advance(elapsedMs: number): void {
    const { cursorMs, speed } = this.#view;
    const [, lastMs] = this.#playbackRange;
    const nextMs = advancePlayback(this.run, this.#view, cursorMs, elapsedMs * speed);
    this.moveTo(Math.min(lastMs, nextMs));
    if (nextMs >= lastMs) this.change({ isPlaying: false });
  }

  /**
   * Opens a node's details panel and keeps it open. This also pauses playback, because the panel's
   * buttons act on the time at the playback cursor.
   */
  open(node: string): void {
    this.change({ openNode: node, selected: undefined, isPlaying: false });
  }

  /** Closes the details panel. */
  close(): void {
    this.change({ openNode: undefined, selected: undefined, hoveredNode: undefined });
  }

  /**
   * Moves the cursor forwards (1) or backwards (−1) to the nearest time at which a visible message
   * starts or ends, and selects that message.
   */
  step(direction: 1 | -1): void {
    const { selection, cursorMs } = this.#view;
    let next: { readonly message: Message; readonly timeMs: number } | undefined;
    let minDistanceMs = Infinity;
    for (const message of selection) {
      for (const timeMs of [message.sendMs, message.endMs]) {
        const distanceMs = (timeMs - cursorMs) * direction;
        if (distanceMs <= 0 || distanceMs >= minDistanceMs) continue;
        minDistanceMs = distanceMs;
        next = { message, timeMs };
      }
    }
    if (next === undefined) return;
    this.change({ selected: next.message, openNode: undefined, isPlaying: false });
    this.moveTo(next.timeMs);
  }

  /**
   * Traces a value by showing only the messages that carried it. Pass undefined to show all
   * messages again.
   */
  trace(tracedValue: Value | undefined): void {
    this.#focusOn({ tracedValue, pinnedMessages: undefined });
  }

  /** Shows only these messages. */
  pinMessages(pinnedMessages: readonly Message[]): void {
    this.#focusOn({ tracedValue: undefined, pinnedMessages });
  }

  #focusOn(focus: Pick<View, "tracedValue" | "pinnedMessages">): void {
    const { tracedValue, pinnedMessages } = this.#view;
    this.change({ ...focus, selected: undefined });
    if (focus.tracedValue === undefined && focus.pinnedMessages === undefined) {
      const wasFocused = tracedValue !== undefined || pinnedMessages !== undefined;
      if (wasFocused) this.#showFromCursor(initialRange(this.run, this.#view));
      return;
    }
    const [firstMs, lastMs] = this.#playbackRange;
    // The range is empty if no node received the traced value.
    if (firstMs > lastMs) return;
    // Move the cursor to the end of the range, so that the map shows which nodes received the
    // traced value.
    this.change({ cursorMs: lastMs });
    const marginMs = (lastMs - firstMs) * 0.1 + 1;
    this.showRange(firstMs - marginMs, lastMs + marginMs);
  }
}
