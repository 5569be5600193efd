/** The interactive space-time diagram: rendering, zooming, panning, hovering and selection. */

import { scaleLinear, type ScaleLinear } from "d3-scale";
import { isServer } from "../../node/services.ts";
import { arrowsOf, drawArrows, markArrow, messageAt, type Arrow } from "../pictures/arrows.ts";
import {
  CLIENTS,
  drawFault,
  drawGains,
  drawHoldings,
  drawLane,
  lanesOf,
  type Lanes,
  type Scene,
} from "../pictures/space-time.ts";
import { type Message } from "../run/messages.ts";
import { itemAt } from "../run/lists.ts";
import { messagesNear } from "../run/selection.ts";
import { spreadOf } from "../run/way.ts";
import { timeText } from "../run/words.ts";
import { drawAxis, drawMoment, drawNames } from "./diagram-axes.ts";
import { contextOf, element } from "./dom.ts";
import { type State } from "./state.ts";

const AXIS_HEIGHT = 26;
const RIGHT_MARGIN = 10;

/** Lanes can shrink enough for 100 nodes to fit without scrolling. */
const HIGH = 100;
const LOW = 2.5;

/** More arrows than this per frame are unreadable and slow to draw. */
const ARROWS_AT_MOST = 3000;

/** Arrowheads and labels are omitted beyond these counts, to reduce clutter. */
const HEADS_AT_MOST = 1200;
const LABELS_AT_MOST = 60;

/** With shorter hops, arrows would be vertical, so events are spaced evenly instead. */
const HOP_MS = 1;

/** Automatic even spacing applies only up to this many messages. */
const EVEN_AT_MOST = 100;

/** Maximum distance from the cursor or a lane that still counts as a hit. */
const REACH = 7;

/** Shorter drags count as clicks. */
const SHORTEST = 3;

export function diagram(state: State): HTMLElement {
  const { run } = state;
  const canvas = element("canvas", { role: "img", class: "diagram-canvas" });
  const spacer = element("div");
  const frame = element("div", { class: "diagram-frame frame" }, [canvas, spacer]);
  const note = element("p", { class: "note" });
  const root = element("div", { class: "diagram" }, [frame, note]);
  /** What was drawn last. */
  let lanes = lanesNow();
  let arrows: readonly Arrow[] = [];
  let x = scaleLinear();
  /** Whether a press drags the moment that is shown. */
  let isDragging = false;
  /** Whether the last press moved the axis: then it was no click. */
  let wasPull = false;
  /** The x of each pointer that is down. */
  const held = new Map<number, number>();

  canvas.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    canvas.setPointerCapture(event.pointerId);
    wasPull = false;
    isDragging = isAtMoment(event);
    if (isDragging) state.change({ isPlaying: false });
    else held.set(event.pointerId, event.offsetX);
  });
  canvas.addEventListener("pointermove", (event) => {
    if (isDragging) dragTo(event);
    else if (held.has(event.pointerId)) pull(event);
    else point(event);
  });
  for (const end of ["pointerup", "pointercancel"] as const) {
    canvas.addEventListener(end, ({ pointerId }) => {
      isDragging = false;
      held.delete(pointerId);
    });
  }
  canvas.addEventListener("pointerleave", () =>
    state.change({ hovered: undefined, pointed: undefined }),
  );
  canvas.addEventListener("click", clicked);
  canvas.addEventListener("dblclick", ({ offsetX }) => state.zoom(0.4, x.invert(offsetX)));
  canvas.addEventListener("wheel", wheel, { passive: false });
  frame.addEventListener("scroll", () => state.refresh());
  state.listen(draw);
  new ResizeObserver(() => state.refresh()).observe(frame);
  return root;

  function lanesNow(): Lanes {
    const clients = state.view.isUnfolded || run.clients.length === 0 ? run.clients : [CLIENTS];
    const height = frame.clientHeight - AXIS_HEIGHT - 4;
    return lanesOf(run, clients, AXIS_HEIGHT - frame.scrollTop, (count) =>
      Math.max(LOW, Math.min(HIGH, height / count)),
    );
  }

  function edges(): { readonly left: number; readonly right: number } {
    const longest = Math.max(...lanes.labels.map(({ length }) => length));
    const left = Math.min(90, 22 + longest * 6);
    return { left, right: Math.max(left + 50, frame.clientWidth - RIGHT_MARGIN) };
  }

  /** From a time to a pixel. Each of these events has the same room. */
  function scaleOf(events: readonly number[]): ScaleLinear<number, number> {
    const { left, right } = edges();
    const [from, to] = state.view.range;
    const times = [from, ...events.map((at) => itemAt(run.eventMs, at)), to];
    const step = (right - left) / (times.length - 1);
    return scaleLinear(
      times,
      times.map((_, index) => left + index * step),
    );
  }

  /** The events in sight, if time cannot tell them apart, or if somebody wants them so. */
  function evenEvents(messages: readonly Message[]): readonly number[] {
    const { hopMs, range, isEven } = state.view;
    if (!isEven && (hopMs >= HOP_MS || messages.length > EVEN_AT_MOST)) return [];
    const events = new Set(messages.flatMap(({ sendAt, endAt }) => [sendAt, endAt]));
    return [...events]
      .filter((at) => {
        const timeMs = run.eventMs[at] ?? Infinity;
        return timeMs >= range[0] && timeMs <= range[1];
      })
      .toSorted((one, other) => one - other);
  }

  /** At the moment that is shown, or at the axis, which both drag it. */
  function isAtMoment({ offsetX, offsetY }: MouseEvent): boolean {
    const { left, right } = edges();
    if (offsetX < left || offsetX > right) return false;
    return offsetY < AXIS_HEIGHT || Math.abs(offsetX - x(state.view.cursorMs)) <= REACH;
  }

  /** Moves along the time with one pointer. With two it stretches it: what is under the other one stays there. */
  function pull({ pointerId, offsetX }: PointerEvent): void {
    const before = held.get(pointerId) ?? 0;
    if (!wasPull && Math.abs(offsetX - before) < SHORTEST) return;
    wasPull = true;
    held.set(pointerId, offsetX);
    const other = [...held].find(([id]) => id !== pointerId)?.[1];
    if (other === undefined) pan(before - offsetX);
    else {
      const factor = Math.abs(before - other) / Math.max(1, Math.abs(offsetX - other));
      state.zoom(factor, x.invert(other));
    }
  }

  function pan(pixels: number): void {
    const { left, right } = edges();
    const [from, to] = state.view.range;
    state.pan((pixels * (to - from)) / (right - left));
  }

  function dragTo({ offsetX }: MouseEvent): void {
    const { left, right } = edges();
    state.change({ cursorMs: x.invert(Math.min(right, Math.max(left, offsetX))) });
  }

  function point(event: PointerEvent): void {
    const isMoment = isAtMoment(event);
    const hovered = isMoment ? undefined : messageAt(arrows, event.offsetX, event.offsetY);
    const pointed = hovered === undefined ? nodeAt(event) : undefined;
    const isLink = hovered !== undefined || (pointed !== undefined && event.offsetX < edges().left);
    canvas.style.cursor = isMoment ? "ew-resize" : isLink ? "pointer" : "";
    state.change({ hovered, pointed });
  }

  /** The node whose line is under the pointer, or whose name is. */
  function nodeAt({ offsetX, offsetY }: MouseEvent): string | undefined {
    const half = lanes.laneHeight / 2;
    const reach = offsetX < edges().left ? half : Math.min(REACH, half);
    return lanes.labels.find(
      (label) => isServer(label) && Math.abs(lanes.yOf(label) - offsetY) <= reach,
    );
  }

  /** Sideways the wheel moves along the axis, with Ctrl it zooms. Alone it scrolls, as everywhere. */
  function wheel(event: WheelEvent): void {
    const { shiftKey, ctrlKey, metaKey, deltaX, deltaY, deltaMode, offsetX } = event;
    const isZoom = ctrlKey || metaKey;
    if (!isZoom && !shiftKey && Math.abs(deltaX) <= Math.abs(deltaY)) return;
    event.preventDefault();
    if (isZoom) state.zoom(2 ** (deltaY * (deltaMode === 1 ? 0.05 : 0.004)), x.invert(offsetX));
    else pan(deltaX || deltaY);
  }

  function clicked(event: MouseEvent): void {
    if (wasPull) return;
    if (event.offsetX < edges().left) {
      const node = nodeAt(event);
      if (node !== undefined) state.open(node);
    } else if (isAtMoment(event)) {
      dragTo(event);
    } else {
      const selected = messageAt(arrows, event.offsetX, event.offsetY);
      if (selected === undefined) dragTo(event);
      state.change({ selected, opened: undefined });
    }
  }

  function draw(): void {
    const height = frame.clientHeight;
    if (height === 0) return;
    lanes = lanesNow();
    const hidden = lanes.labels.length * lanes.laneHeight + AXIS_HEIGHT + 4 - height;
    spacer.style.height = `${Math.max(0, hidden)}px`;
    const { messages, stride } = shownMessages();
    const events = evenEvents(messages);
    x = scaleOf(events);
    const places = new Map(events.map((at, index) => [at, itemAt(x.range(), index + 1)]));
    const pen = contextOf(canvas, frame.clientWidth, height);
    const scene: Scene = {
      ...lanes,
      ...edges(),
      pen,
      run,
      colours: state.colours,
      top: AXIS_HEIGHT,
      bottom: height - 2,
      xOf: (timeMs, at) => places.get(at) ?? x(timeMs),
      xOfTime: x,
      titled: (_, drawIt) => drawIt(),
    };
    arrows = arrowsOf(scene, messages);
    drawAxis(pen, scene, x);
    pen.save();
    pen.beginPath();
    pen.rect(scene.left, scene.top, scene.right - scene.left, scene.bottom - scene.top);
    pen.clip();
    drawPlot(scene);
    pen.restore();
    drawMoment(state, pen, scene);
    drawNames(state, pen, scene);
    const notes = [
      events.length > 0 ? "Not to scale: events are evenly spaced." : "",
      stride > 1 ? `Showing 1 in ${stride} messages. Zoom in to see them all.` : "",
      hidden > 1 ? "Scroll the diagram to see more nodes." : "",
    ];
    note.textContent = notes.join(" ").trim();
    const [from, to] = state.view.range.map(timeText);
    canvas.ariaLabel = `Space-time diagram, ${from} to ${to}. The event log lists the same messages as text.`;
  }

  function drawPlot(scene: Scene): void {
    const { followed, selected, hovered } = state.view;
    const { moments } = spreadOf(run, followed);
    drawPointed(scene);
    for (const fault of run.faults) drawFault(scene, fault);
    for (const label of lanes.labels) drawLane(scene, label);
    drawHoldings(scene, moments);
    drawArrows(scene, arrows, {
      hasHeads: arrows.length <= HEADS_AT_MOST,
      hasLabels: arrows.length <= LABELS_AT_MOST,
    });
    for (const arrow of arrows) {
      if (arrow.message === selected || arrow.message === hovered) markArrow(scene, arrow);
    }
    drawGains(scene, moments);
  }

  /** The messages in sight, or one in `stride` where there are too many. */
  function shownMessages(): { readonly messages: readonly Message[]; readonly stride: number } {
    const { selection, range } = state.view;
    const messages = messagesNear(run, selection, range);
    // A power of two, and the same messages whatever else is in sight: they stay while the axis moves.
    const stride = 2 ** Math.max(0, Math.ceil(Math.log2(messages.length / ARROWS_AT_MOST)));
    return { messages: messages.filter(({ index }) => index % stride === 0), stride };
  }

  /** A band behind the line of the node that is pointed at. */
  function drawPointed({ pen, colours, left, right, yOf, laneHeight }: Scene): void {
    const { pointed } = state.view;
    if (pointed === undefined) return;
    const height = Math.min(laneHeight, 26);
    pen.globalAlpha = 0.16;
    pen.fillStyle = colours.accent;
    pen.fillRect(left, yOf(pointed) - height / 2, right - left, height);
    pen.globalAlpha = 1;
  }
}
