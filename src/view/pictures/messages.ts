/**
 * Renders messages.svg, a Lamport diagram in Maelstrom's style. Each node is a vertical line, and each network
 * event moves one step down regardless of the time elapsed.
 */

import { mapPalette } from "../palette.ts";
import { firstWhere, itemAt } from "../run/lists.ts";
import { type Message } from "../run/messages.ts";
import { type Run } from "../run/run.ts";
import { timesOf } from "../run/sentences.ts";
import { type Value } from "../run/carried-values.ts";
import { messagesWith, spreadOf } from "../run/way.ts";
import { short, timeText } from "../run/words.ts";
import { arrowsOf, drawArrows } from "./arrows.ts";
import {
  CLIENTS,
  drawFault,
  drawGains,
  drawHoldings,
  drawLane,
  lanesOf,
  type Scene,
} from "./space-time.ts";
import { hint, picture, SvgPen, tag, text } from "./svg.ts";

/** The same limit as Maelstrom's messages.svg. Browsers render larger files slowly. */
const EVENTS_AT_MOST = 10_000;

/** With more events than this, arrow labels would overlap. */
const LABELLED_EVENTS_AT_MOST = 300;

/** With more clients than this, they share one lane. */
const CLIENTS_AT_MOST = 5;

interface Part {
  /** Time range, relative to the first operation. */
  readonly fromMs?: number | undefined;
  readonly toMs?: number | undefined;
  /** Show only the messages that carried this value, and their replies. */
  readonly value?: Value | undefined;
  readonly eventsAtMost?: number | undefined;
}

const TOP = 34;
const LEFT = 74;
const RIGHT = 34;
const FOOT = 30;

export function messagesSvg(run: Run, part: Part = {}): string {
  const { fromMs = -Infinity, toMs = Infinity, value, eventsAtMost = EVENTS_AT_MOST } = part;
  const messages =
    value === undefined
      ? run.messages.filter(({ kind }) => kind.id !== "client init")
      : messagesWith(run, value);
  const all = messages
    .flatMap((message) => eventsOf(message))
    .filter((at) => itemAt(run.eventMs, at) >= fromMs && itemAt(run.eventMs, at) <= toMs)
    .toSorted((one, other) => one - other);
  const events = all.slice(0, eventsAtMost);
  const isWhole = fromMs === -Infinity && toMs === Infinity && value === undefined;
  const total = all.length + (isWhole ? run.missingEvents : 0);
  const used = new Set(events);
  const shown = messages.filter((message) => eventsOf(message).some((at) => used.has(at)));
  const parts: string[] = [];
  const scene = sceneOf(run, events, shown, parts);
  const { moments } = spreadOf(run, value);
  const style = { hasHeads: true, hasLabels: events.length <= LABELLED_EVENTS_AT_MOST };

  for (const fault of run.faults) drawFault(scene, fault);
  for (const label of scene.labels) drawLane(scene, label);
  drawHoldings(scene, moments);
  for (const message of shown) {
    scene.titled(
      () => titleOf(message),
      () => drawArrows(scene, arrowsOf(scene, [message]), style),
    );
  }
  drawGains(scene, moments);

  const width = scene.bottom + RIGHT;
  const height = scene.right + FOOT;
  // A nested <svg> clips arrows that extend beyond the range.
  const plot = {
    y: TOP,
    width,
    height: scene.right - TOP,
    viewBox: `0 ${TOP} ${width} ${scene.right - TOP}`,
  };
  const title =
    value === undefined
      ? "Messages"
      : `Messages that carried value ${short(`${value}`)}, and their replies`;
  const cutOff = `The first ${events.length.toLocaleString("en")} of ${total.toLocaleString("en")} events.`;
  const isCutOff = total > events.length;
  return picture(width, height + (isCutOff ? 18 : 0), title, [
    ...scene.labels.map((label) => text(scene.yOf(label), TOP - 14, "name", label)),
    ...times(scene, events),
    tag("svg", plot, `\n${parts.join("\n")}\n`),
    ...legend(run, shown, scene.right + 18),
    ...(isCutOff ? [text(LEFT, scene.right + 36, "small", cutOff)] : []),
  ]);
}

/** Indices of a message's send, recv and drop events. */
function eventsOf({ sendAt, endAt, copies }: Message): readonly number[] {
  return [sendAt, endAt, ...copies.map((copy) => copy.endAt)].filter((at) => at >= 0);
}

/** Spaces the shown events one step apart. Events outside the range are extrapolated at one step per event. */
function sceneOf(
  run: Run,
  events: readonly number[],
  shown: readonly Message[],
  parts: string[],
): Scene {
  const used = new Set(shown.flatMap(({ src, dest }) => [src, dest]));
  const clients = run.clients.filter((name) => used.has(name));
  const isFolded = clients.length > CLIENTS_AT_MOST;
  const lanes = lanesOf(run, isFolded ? [CLIENTS] : clients, LEFT, (count) =>
    count > 12 ? 64 : 110,
  );
  const step = events.length > 400 ? 10 : 15;
  const first = events[0] ?? 0;
  const last = events.at(-1) ?? 0;
  const xOf = (_: number, at: number): number => {
    if (at < first) return TOP + (at - first + 1) * step;
    if (at > last) return TOP + (events.length + at - last) * step;
    return TOP + (firstWhere(events, (event) => event >= at) + 1) * step;
  };
  return {
    ...lanes,
    pen: new SvgPen(parts),
    run,
    // Pass colour names through; the stylesheet resolves them for the current theme.
    colours: { ...mapPalette((_, name) => name), font: "" },
    left: TOP,
    right: TOP + (events.length + 1) * step,
    top: LEFT,
    bottom: LEFT + lanes.labels.length * lanes.laneHeight,
    xOf,
    xOfTime(timeMs) {
      const nextEvent = firstWhere(run.eventMs, (eventMs) => eventMs >= timeMs);
      return xOf(timeMs, nextEvent) - step / 2;
    },
    titled(title, draw) {
      const before = parts.length;
      draw();
      const drawn = parts.splice(before);
      if (drawn.length > 0) parts.push(tag("g", {}, `${hint(title())}${drawn.join("")}`));
    },
  };
}

function titleOf(message: Message): string {
  const { src, dest, body = "(body not recorded)" } = message;
  return `${src} → ${dest}, ${timesOf(message)}\n${short(body, 300)}`;
}

/** Time labels for the left margin, skipping repeats and labels that would overlap. */
function times(scene: Scene, events: readonly number[]): string[] {
  const found: string[] = [];
  let lastY = -Infinity;
  let lastText = "";
  for (const at of events) {
    const y = scene.xOf(0, at);
    const shown = timeText(itemAt(scene.run.eventMs, at));
    if (shown === lastText || y - lastY < 14) continue;
    found.push(text(LEFT - 12, y + 4, "end", shown));
    lastY = y;
    lastText = shown;
  }
  return found;
}

/** A legend with the colour of each message kind shown. */
function legend(run: Run, shown: readonly Message[], y: number): string[] {
  const used = new Set(shown.map(({ kind }) => kind));
  let x = LEFT;
  const parts: string[] = [];
  for (const kind of run.kinds.filter((each) => used.has(each))) {
    const name = `${short(kind.name)}${kind.isClient ? ", clients" : ""}`;
    parts.push(
      tag("path", { d: `M${x} ${y - 4}h16`, class: `s-${kind.colour}`, "stroke-width": 3 }),
      text(x + 21, y, "small", name),
    );
    x += 34 + name.length * 6.2;
  }
  if (shown.some(({ end }) => end === "drop")) parts.push(text(x, y, "small", "✕ dropped"));
  return parts;
}
