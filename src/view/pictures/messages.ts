/**
 * Renders messages.svg, a Lamport diagram in Maelstrom's style. Each node is a vertical line,
 * called a lane. Each network event is drawn one step below the previous one, regardless of the
 * time between them.
 *
 * The drawing code is shared with the web UI, where time runs from left to right. In this diagram
 * time runs downwards, because `SvgPen` swaps the axes. So a `Scene`'s x, left and right are
 * vertical here, and its y, top and bottom are horizontal.
 */

import { mapPalette } from "../palette.ts";
import { binarySearch, itemAt } from "../run/arrays.ts";
import { type Message } from "../run/messages.ts";
import { type RunView } from "../run/run.ts";
import { describeTiming } from "../run/descriptions.ts";
import { type Value } from "../run/carried-values.ts";
import { messagesCarrying, getPropagation } from "../run/trace.ts";
import { truncate, formatTime } from "../run/format.ts";
import { layOutArrows, drawArrows } from "./arrows.ts";
import {
  CLIENTS_LANE,
  drawFault,
  drawGains,
  drawHoldings,
  drawLane,
  layOutLanes,
  type Scene,
} from "./space-time.ts";
import { tooltip, svgDocument, SvgPen, tag, text } from "./svg.ts";

/**
 * The default limit on the number of events drawn. Maelstrom has the same limit. Browsers are slow
 * to render a diagram with more events.
 */
const MAX_EVENTS = 10_000;

/** With more events than this, arrow labels would overlap. */
const MAX_LABELLED_EVENTS = 300;

/** If there are more clients than this, they all share one lane. */
const MAX_CLIENT_LANES = 5;

interface MessagesSvgOptions {
  /** Time range, relative to the first operation. */
  readonly fromMs?: number | undefined;
  readonly toMs?: number | undefined;
  /** Show only the messages that carried this value, and the replies to those messages. */
  readonly value?: Value | undefined;
  readonly maxEvents?: number | undefined;
}

const TOP = 34;
const LEFT = 74;
const RIGHT = 34;
const FOOTER = 30;

export function messagesSvg(run: RunView, options: MessagesSvgOptions = {}): string {
  const { fromMs = -Infinity, toMs = Infinity, value, maxEvents = MAX_EVENTS } = options;
  const messages =
    value === undefined
      ? run.messages.filter(({ kind }) => kind.id !== "client init")
      : messagesCarrying(run, value);
  const matching = messages
    .flatMap((message) => eventIndices(message))
    .filter(
      (eventIndex) =>
        itemAt(run.eventMs, eventIndex) >= fromMs && itemAt(run.eventMs, eventIndex) <= toMs,
    )
    .toSorted((a, b) => a - b);
  const events = matching.slice(0, maxEvents);
  const isUnfiltered = fromMs === -Infinity && toMs === Infinity && value === undefined;
  const total = matching.length + (isUnfiltered ? run.missingEvents : 0);
  const used = new Set(events);
  const shown = messages.filter((message) =>
    eventIndices(message).some((eventIndex) => used.has(eventIndex)),
  );
  const parts: string[] = [];
  const scene = makeScene(run, events, shown, parts);
  const { changes } = getPropagation(run, value);
  const style = { hasHeads: true, hasLabels: events.length <= MAX_LABELLED_EVENTS };

  for (const fault of run.faults) drawFault(scene, fault);
  for (const label of scene.labels) drawLane(scene, label);
  drawHoldings(scene, changes);
  for (const message of shown) {
    scene.withTooltip(
      () => tooltipText(message),
      () => drawArrows(scene, layOutArrows(scene, [message]), style),
    );
  }
  drawGains(scene, changes);

  const width = scene.bottom + RIGHT;
  const height = scene.right + FOOTER;
  // A nested <svg> clips arrows that extend beyond the plot.
  const plot = {
    y: TOP,
    width,
    height: scene.right - TOP,
    viewBox: `0 ${TOP} ${width} ${scene.right - TOP}`,
  };
  const title =
    value === undefined
      ? "Messages"
      : `Messages that carried value ${truncate(`${value}`)}, and their replies`;
  const truncationNote = `The first ${events.length.toLocaleString("en")} of ${total.toLocaleString("en")} events.`;
  const isTruncated = total > events.length;
  return svgDocument(width, height + (isTruncated ? 18 : 0), title, [
    ...scene.labels.map((label) => text(scene.laneY(label), TOP - 14, "name", label)),
    ...timeLabels(scene, events),
    tag("svg", plot, `\n${parts.join("\n")}\n`),
    ...legend(run, shown, scene.right + 18),
    ...(isTruncated ? [text(LEFT, scene.right + 36, "small", truncationNote)] : []),
  ]);
}

/** Indices of a message's send, recv and drop events. */
function eventIndices({ sendIndex, endIndex, copies }: Message): readonly number[] {
  return [sendIndex, endIndex, ...copies.map((copy) => copy.endIndex)].filter(
    (eventIndex) => eventIndex >= 0,
  );
}

/**
 * Creates a scene that draws into `parts` and places `events` one step apart. Events before or
 * after those in `events` are placed outside the plot, at the same spacing. An arrow that crosses
 * the edge of the plot therefore still has a point to aim at.
 */
function makeScene(
  run: RunView,
  events: readonly number[],
  shown: readonly Message[],
  parts: string[],
): Scene {
  const used = new Set(shown.flatMap(({ src, dest }) => [src, dest]));
  const clients = run.clients.filter((name) => used.has(name));
  const isCollapsed = clients.length > MAX_CLIENT_LANES;
  const lanes = layOutLanes(run, isCollapsed ? [CLIENTS_LANE] : clients, LEFT, (count) =>
    count > 12 ? 64 : 110,
  );
  const step = events.length > 400 ? 10 : 15;
  const first = events[0] ?? 0;
  const last = events.at(-1) ?? 0;
  const eventX = (_: number, eventIndex: number): number => {
    if (eventIndex < first) return TOP + (eventIndex - first + 1) * step;
    if (eventIndex > last) return TOP + (events.length + eventIndex - last) * step;
    return TOP + (binarySearch(events, (event) => event >= eventIndex) + 1) * step;
  };
  return {
    ...lanes,
    pen: new SvgPen(parts),
    run,
    // Map each colour name to itself. The SVG's stylesheet turns the names into the colours of the
    // current theme.
    colours: { ...mapPalette((_, name) => name), font: "" },
    left: TOP,
    right: TOP + (events.length + 1) * step,
    top: LEFT,
    bottom: LEFT + lanes.labels.length * lanes.laneHeight,
    eventX,
    timeX(timeMs) {
      const nextEvent = binarySearch(run.eventMs, (eventMs) => eventMs >= timeMs);
      return eventX(timeMs, nextEvent) - step / 2;
    },
    withTooltip(title, draw) {
      const before = parts.length;
      draw();
      const drawn = parts.splice(before);
      if (drawn.length > 0) parts.push(tag("g", {}, `${tooltip(title())}${drawn.join("")}`));
    },
  };
}

function tooltipText(message: Message): string {
  const { src, dest, body = "(body not recorded)" } = message;
  return `${src} → ${dest}, ${describeTiming(message)}\n${truncate(body, 300)}`;
}

/** Time labels for the left margin, skipping repeats and labels that would overlap. */
function timeLabels(scene: Scene, events: readonly number[]): string[] {
  const labels: string[] = [];
  let lastY = -Infinity;
  let lastText = "";
  for (const eventIndex of events) {
    const y = scene.eventX(0, eventIndex);
    const label = formatTime(itemAt(scene.run.eventMs, eventIndex));
    if (label === lastText || y - lastY < 14) continue;
    labels.push(text(LEFT - 12, y + 4, "end", label));
    lastY = y;
    lastText = label;
  }
  return labels;
}

/** A legend with the colour of each message kind shown. */
function legend(run: RunView, shown: readonly Message[], y: number): string[] {
  const used = new Set(shown.map(({ kind }) => kind));
  let x = LEFT;
  const parts: string[] = [];
  for (const kind of run.kinds.filter((candidate) => used.has(candidate))) {
    const name = `${truncate(kind.name)}${kind.isClient ? ", clients" : ""}`;
    parts.push(
      tag("path", { d: `M${x} ${y - 4}h16`, class: `s-${kind.colour}`, "stroke-width": 3 }),
      text(x + 21, y, "small", name),
    );
    x += 34 + name.length * 6.2;
  }
  if (shown.some(({ end }) => end === "drop")) parts.push(text(x, y, "small", "✕ dropped"));
  return parts;
}
