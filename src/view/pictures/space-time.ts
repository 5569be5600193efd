/**
 * The space-time diagram, on a page as in messages.svg: the lines of the nodes with their gaps, the faults
 * behind them, and when each node had a value. Time runs to the right; messages.svg turns that down.
 */

import { isClient } from "../../node/message.ts";
import { isServer } from "../../node/services.ts";
import { type ColourName } from "../palette.ts";
import { type Fault, type Moment, type Run } from "../run/run.ts";

/** The part of a canvas that the diagram is drawn with: `svgPen` writes SVG by the same calls. */
export interface Pen {
  /** A colour. Unknown, since a canvas would also give back a gradient. */
  strokeStyle: unknown;
  fillStyle: unknown;
  globalAlpha: number;
  lineWidth: number;
  font: string;
  textAlign: string;
  textBaseline: string;
  beginPath(): void;
  moveTo(x: number, y: number): void;
  lineTo(x: number, y: number): void;
  closePath(): void;
  /** Only whole circles are drawn. */
  arc(x: number, y: number, radius: number, from: number, to: number): void;
  setLineDash(lengths: number[]): void;
  stroke(): void;
  fill(): void;
  fillRect(x: number, y: number, width: number, height: number): void;
  save(): void;
  translate(x: number, y: number): void;
  rotate(angle: number): void;
  fillText(text: string, x: number, y: number): void;
  restore(): void;
}

export interface Colours extends Readonly<Record<ColourName, string>> {
  readonly font: string;
}

export interface Scene extends Lanes {
  readonly pen: Pen;
  readonly run: Run;
  readonly colours: Colours;
  /** The plot, in pixels. */
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
  /** The pixel of an event, by its time or by its index among all events. */
  readonly xOf: (timeMs: number, at: number) => number;
  readonly xOfTime: (timeMs: number) => number;
  /** Draws something that can be asked what it is, where the medium can answer. */
  readonly titled: (title: () => string, draw: () => void) => void;
}

/** A line for each name that takes part. */
export interface Lanes {
  readonly labels: readonly string[];
  /** The height of one lane. */
  readonly laneHeight: number;
  /** The pixel in the middle of the lane of a name. */
  readonly yOf: (name: string) => number;
}

/** The label of the lane that has all clients. */
export const CLIENTS = "clients";

/** One lane for all clients or one for each of these; then the nodes, and the services last. */
export function lanesOf(
  { nodes, services }: Run,
  clients: readonly string[],
  top: number,
  heightOf: (count: number) => number,
): Lanes {
  const labels = [...clients, ...nodes, ...services];
  const laneHeight = heightOf(labels.length);
  const indices = new Map(labels.map((label, index) => [label, index]));
  const yOf = (name: string): number => {
    const index = indices.get(name) ?? (isClient(name) ? indices.get(CLIENTS) : undefined) ?? -1;
    return top + (index + 0.5) * laneHeight;
  };
  return { labels, laneHeight, yOf };
}

/** Shades each node that a fault cuts off, the more the less it hears, or all where messages get lost. */
export function drawFault(scene: Scene, fault: Fault): void {
  const { pen, colours, run, left, right, top, bottom, laneHeight } = scene;
  const { hits, colour, effect, cuts } = fault;
  const from = Math.max(left, scene.xOfTime(fault.startMs));
  const to = Math.min(right, scene.xOfTime(fault.endMs));
  if (to < left || from > right) return;
  const width = Math.max(1, to - from);
  if (hits === "messages") {
    pen.globalAlpha = 0.16;
    pen.fillStyle = colours[colour];
    scene.titled(
      () => effect,
      () => pen.fillRect(from, top, width, bottom - top),
    );
  }
  pen.fillStyle = colours.cut;
  for (const [node, sources] of cuts) {
    pen.globalAlpha = 0.08 + 0.34 * (sources.length / Math.max(1, run.nodes.length - 1));
    scene.titled(
      () => `${node} cannot receive from ${sources.join(", ")}`,
      () => pen.fillRect(from, scene.yOf(node) - laneHeight / 2, width, laneHeight),
    );
  }
  pen.globalAlpha = 1;
}

/** While a node is down it has no line, while it stands still a dotted one. */
export function drawLane(scene: Scene, label: string): void {
  const { pen, colours, run, left, right } = scene;
  const y = Math.round(scene.yOf(label)) + 0.5;
  pen.strokeStyle = isServer(label) ? colours.muted : colours.line;
  pen.lineWidth = 1;
  let from = left;
  for (const { kind, nodes, startMs, endMs } of run.faults) {
    if (!nodes.includes(label)) continue;
    const isKill = kind !== "pause";
    const gap = scene.xOfTime(startMs);
    // One that never goes on has no end.
    const end = endMs < run.endMs ? scene.xOfTime(endMs) : Infinity;
    if (end < left || gap > right) continue;
    segment(pen, from, gap, y);
    if (!isKill) {
      pen.setLineDash([1, 5]);
      segment(pen, Math.max(left, gap), Math.min(right, end), y);
      pen.setLineDash([]);
    }
    drawGapEnds(scene, isKill, gap, end, y);
    from = Math.max(from, end);
  }
  segment(pen, from, right, y);
}

/** A cross for a kill, two bars for a pause; a triangle where the node goes on. */
function drawGapEnds(
  { pen, colours, left, right }: Scene,
  isKill: boolean,
  from: number,
  to: number,
  y: number,
): void {
  pen.strokeStyle = isKill ? colours.bad : colours.muted;
  pen.fillStyle = pen.strokeStyle;
  pen.lineWidth = 2;
  pen.beginPath();
  if (from >= left && isKill) cross(pen, from, y, 5);
  else if (from >= left) {
    for (const x of [from - 2, from + 2]) {
      pen.moveTo(x, y - 5);
      pen.lineTo(x, y + 5);
    }
  }
  pen.stroke();
  if (to <= right) {
    pen.beginPath();
    pen.moveTo(to, y - 5);
    pen.lineTo(to + 7, y);
    pen.lineTo(to, y + 5);
    pen.fill();
  }
  pen.lineWidth = 1;
  pen.strokeStyle = colours.muted;
}

function segment(pen: Pen, from: number, to: number, y: number): void {
  if (to <= from) return;
  pen.beginPath();
  pen.moveTo(from, y);
  pen.lineTo(to, y);
  pen.stroke();
}

export function cross(pen: Pen, x: number, y: number, size: number): void {
  pen.moveTo(x - size, y - size);
  pen.lineTo(x + size, y + size);
  pen.moveTo(x + size, y - size);
  pen.lineTo(x - size, y + size);
}

/** A thick line while a node has the value that is followed. */
export function drawHoldings(scene: Scene, moments: readonly Moment[]): void {
  const { pen, colours, right, laneHeight } = scene;
  const since = new Map<string, number>();
  pen.lineWidth = Math.min(4, laneHeight * 0.6);
  pen.strokeStyle = colours.good;
  for (const { node, timeMs, at, isGain } of moments) {
    const x = scene.xOf(timeMs, at);
    if (isGain) {
      since.set(node, x);
    } else {
      segment(pen, since.get(node) ?? x, x, scene.yOf(node));
      since.delete(node);
    }
  }
  for (const [node, from] of since) segment(pen, from, right, scene.yOf(node));
}

/** A dot where a node got the value that is followed. */
export function drawGains(scene: Scene, moments: readonly Moment[]): void {
  const { pen, colours, left, right, laneHeight } = scene;
  const radius = Math.min(4.5, laneHeight * 0.6);
  pen.fillStyle = colours.good;
  pen.strokeStyle = colours.surface;
  pen.lineWidth = radius / 3;
  for (const { node, timeMs, at, isGain } of moments) {
    const x = scene.xOf(timeMs, at);
    if (!isGain || x < left || x > right) continue;
    pen.beginPath();
    pen.arc(x, scene.yOf(node), radius, 0, 2 * Math.PI);
    pen.fill();
    pen.stroke();
  }
}
