/** Playback controls, and the overview strip that shows a whole run's faults and broadcasts. */

import { scaleLinear } from "d3-scale";
import { itemAt } from "../run/arrays.ts";
import { parseValue, type Value } from "../run/carried-values.ts";
import { holdersAt, getPropagation } from "../run/trace.ts";
import { truncate, formatTime } from "../run/format.ts";
import { button, prepareCanvas, element, labelled, select } from "./dom.ts";
import { type ViewerState } from "./state.ts";

/** Playback speeds. At speed 1, a typical message takes one second to arrive. */
const SPEEDS = [0.25, 0.5, 1, 2, 5, 10, 50] as const;

/**
 * One animation frame counts as at most this much wall-clock time. Background tabs get no frames,
 * so without a limit playback would jump ahead when the user returns to the tab.
 */
const MAX_FRAME_MS = 250;

/** The play button, time slider and speed selector. */
export function playbackControls(state: ViewerState): HTMLElement {
  const { run } = state;
  let lastFrameMs = 0;
  const play = button("Play", { class: "primary" }, () => state.togglePlaying());
  const slider = element("input", {
    type: "range",
    min: run.startMs,
    max: run.endMs,
    step: "any",
    class: "scrubber",
    "aria-label": "Playback position",
  });
  slider.addEventListener("input", () => {
    const cursorMs = Number(slider.value);
    state.change({ isPlaying: false });
    state.moveTo(cursorMs);
  });
  const now = element("output", { class: "now" });
  const speeds = SPEEDS.map((multiplier) => [`${multiplier}`, `${multiplier} ×`] as const);
  const speed = select(speeds, `${state.view.speed}`, (value) =>
    state.change({ speed: Number(value) }),
  );
  state.listen(({ view }, before) => {
    if (before?.isPlaying !== view.isPlaying) {
      play.textContent = view.isPlaying ? "Pause" : "Play";
      lastFrameMs = performance.now();
      if (view.isPlaying) requestAnimationFrame(advance);
    }
    if (before?.cursorMs === view.cursorMs) return;
    slider.value = `${view.cursorMs}`;
    now.textContent = formatTime(view.cursorMs);
    slider.setAttribute("aria-valuetext", formatTime(view.cursorMs));
  });
  const timeAndSpeed = element("div", { class: "group" }, [now, labelled("Speed", speed)]);
  return element("div", { class: "player" }, [play, slider, timeAndSpeed]);

  function advance(nowMs: number): void {
    if (!state.view.isPlaying) return;
    state.advance(Math.min(MAX_FRAME_MS, Math.max(0, nowMs - lastFrameMs)));
    lastFrameMs = nowMs;
    requestAnimationFrame(advance);
  }
}

const HEIGHT = 44;
const FAULT_HEIGHT = 6;

/** A drag shorter than this counts as a click. */
const DRAG_THRESHOLD_PX = 3;

/**
 * The overview strip. Faults are drawn along its top. Below them is one row per broadcast value or,
 * if the run has no values, a histogram of messages.
 *
 * Dragging sets the diagram's time range. Clicking a row shows only the messages that carried that
 * row's value, and clicking the histogram moves the playback cursor.
 */
export function overviewStrip(state: ViewerState): readonly HTMLElement[] {
  const { run } = state;
  const { nodes, messages, faults, startMs, endMs } = run;
  /** The values in the order in which they were broadcast. The first one is the bottom row. */
  const values = run.record.values.texts.map(parseValue);
  const hasValues = values.length > 0;
  // The strip is hidden from screen readers, because the slider and the keyboard shortcuts offer
  // the same controls.
  const canvas = element("canvas", { "aria-hidden": "true" });
  const visibleRange = element("div", { class: "visible-range", hidden: !run.hasJournal });
  const now = element("div", { class: "cursor-line" });
  const root = element("div", { class: "overview frame" }, [canvas, visibleRange, now]);
  const percent = scaleLinear([startMs, endMs], [0, 100]);
  let x = percent;
  /** The x coordinate where the current drag started, if any. */
  let dragFrom: number | undefined;

  root.addEventListener("pointerdown", ({ pointerId, offsetX }) => {
    root.setPointerCapture(pointerId);
    dragFrom = offsetX;
  });
  root.addEventListener("pointermove", ({ offsetX, offsetY }) => {
    if (dragFrom === undefined) root.title = tooltipAt(x.invert(offsetX), offsetY);
    else if (isDrag(offsetX)) {
      const [from = 0, to = 0] = [dragFrom, offsetX].map(x.invert).toSorted((a, b) => a - b);
      state.showRange(from, to);
    }
  });
  root.addEventListener("pointerup", ({ offsetX, offsetY }) => {
    if (!isDrag(offsetX)) {
      if (hasValues) state.trace(valueAt(offsetY));
      else state.moveTo(x.invert(offsetX));
    }
    dragFrom = undefined;
  });
  state.listen(({ view }, before) => {
    // Redraw only on the first render and after a theme change.
    if (before === undefined) draw();
    const [from, to] = view.range;
    visibleRange.style.inset = `0 ${100 - percent(to)}% 0 ${percent(from)}%`;
    now.style.left = `${percent(view.cursorMs)}%`;
  });
  new ResizeObserver(draw).observe(root);
  return [
    element("span", { class: "note", text: hasValues ? "values" : "messages" }),
    root,
    element("span", {
      class: "note",
      text: hasValues ? "One row per value; yellow once every node has it." : "",
    }),
  ];

  function isDrag(offsetX: number): boolean {
    return dragFrom !== undefined && Math.abs(offsetX - dragFrom) >= DRAG_THRESHOLD_PX;
  }

  function valueAt(offsetY: number): Value {
    const fraction = 1 - (offsetY - FAULT_HEIGHT) / (HEIGHT - FAULT_HEIGHT);
    const index = Math.floor(fraction * values.length);
    return itemAt(values, Math.min(values.length - 1, Math.max(0, index)));
  }

  function tooltipAt(timeMs: number, offsetY: number): string {
    if (!hasValues) return formatTime(timeMs);
    const value = valueAt(offsetY);
    const { broadcastMs = NaN } = getPropagation(run, value);
    const coverage =
      broadcastMs <= timeMs
        ? `on ${holdersAt(run, value, timeMs).size} of ${nodes.length} nodes`
        : "not broadcast yet";
    return `Value ${truncate(`${value}`)} at ${formatTime(timeMs)}: ${coverage}`;
  }

  function draw(): void {
    const width = root.clientWidth;
    x = scaleLinear([startMs, endMs], [0, width]);
    const pen = prepareCanvas(canvas, width, HEIGHT);
    pen.fillStyle = state.colours.muted;
    if (hasValues) drawValues(pen, width);
    else drawMessages(pen);
    for (const fault of faults) {
      pen.fillStyle = state.colours[fault.colour];
      const from = x(fault.startMs);
      pen.fillRect(from, 0, Math.max(2, x(fault.endMs) - from), FAULT_HEIGHT);
    }
  }

  /** Draws a histogram of the messages' send times. Each bar is 2 px wide. */
  function drawMessages(pen: CanvasRenderingContext2D): void {
    const bars = Map.groupBy(messages, ({ sendMs }) => Math.floor(x(sendMs) / 2));
    const tallest = Math.max(...[...bars.values()].map(({ length }) => length));
    for (const [bar, { length }] of bars) {
      const height = Math.max(1, (length / tallest) * (HEIGHT - FAULT_HEIGHT - 2));
      pen.fillRect(bar * 2, HEIGHT - height, 2, height);
    }
  }

  /**
   * Draws one row per value. A row starts when its value is broadcast, and gets brighter as more
   * nodes receive the value. If there are more values than pixel rows, several values share a row.
   */
  function drawValues(pen: CanvasRenderingContext2D, width: number): void {
    const plotHeight = HEIGHT - FAULT_HEIGHT;
    const perRow = Math.ceil(values.length / plotHeight);
    const rows = Math.ceil(values.length / perRow);
    const rowEdge = (row: number): number => Math.round(HEIGHT - (plotHeight * row) / rows);
    const columnAt = (timeMs: number): number => Math.min(width - 1, Math.floor(x(timeMs)));
    for (let row = 0; row < rows; row++) {
      const propagations = values
        .slice(row * perRow, (row + 1) * perRow)
        .map((value) => getPropagation(run, value));
      const changes = propagations.flatMap((propagation) => propagation.changes);
      const byColumn = Map.groupBy(changes, ({ timeMs }) => columnAt(timeMs));
      const firstColumn = columnAt(propagations[0]?.broadcastMs ?? startMs);
      let holders = 0;
      for (let column = 0; column < width; column++) {
        for (const { isGain } of byColumn.get(column) ?? []) holders += isGain ? 1 : -1;
        if (column < firstColumn) continue;
        pen.fillStyle = coverageColour(holders / propagations.length / nodes.length);
        pen.fillRect(column, rowEdge(row + 1), 1, rowEdge(row) - rowEdge(row + 1));
      }
    }
  }
}

/**
 * Maps the fraction of nodes that hold a value to a colour-blind-safe scale from dark to bright.
 */
const coverageColour = scaleLinear<string>([0, 0.5, 1], ["#00204d", "#7c7b78", "#ffe945"]);
