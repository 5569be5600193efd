/**
 * Drawing code for the space-time diagram, shared by the web UI and messages.svg. Each node is
 * drawn as a line, called a lane. The diagram also shows the faults, and the periods in which each
 * node held the traced value. The traced value is the broadcast value that the user chose to
 * follow.
 *
 * Time runs along the x axis. For messages.svg, `SvgPen` swaps the axes so that time runs
 * downwards.
 */

import { isClient } from "../../node/message.ts";
import { isServer } from "../../node/services.ts";
import { type ColourName } from "../palette.ts";
import { type Fault, type ValueChange, type RunView } from "../run/run.ts";

/** The subset of the canvas 2D API that the diagram uses. `SvgPen` implements it to produce SVG. */
export interface Pen {
  /**
   * The diagram sets `strokeStyle` and `fillStyle` only to colours. Their type is `unknown` so that
   * a canvas context, which also allows gradients, satisfies this interface.
   */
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
  /** Only full circles need to be supported. */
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
  readonly run: RunView;
  readonly colours: Colours;
  /** Plot bounds in pixels. */
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
  /**
   * The x coordinate of an event. It depends on the event's time, or on the event's index if the
   * diagram spaces events evenly.
   */
  readonly eventX: (timeMs: number, eventIndex: number) => number;
  readonly timeX: (timeMs: number) => number;
  /** Attaches a tooltip to whatever `draw` draws, if the output format supports it. */
  readonly withTooltip: (title: () => string, draw: () => void) => void;
}

/** The diagram's lanes: one per client, node or service. */
export interface Lanes {
  readonly labels: readonly string[];
  readonly laneHeight: number;
  /** The y coordinate of the centre of a participant's lane. */
  readonly laneY: (name: string) => number;
}

/** Label of the single lane that all clients share when they are not shown individually. */
export const CLIENTS_LANE = "clients";

/**
 * Lays out lanes for the clients, then the nodes, then the services. To put all clients in one
 * lane, pass `[CLIENTS_LANE]` as `clients`.
 */
export function layOutLanes(
  { nodes, services }: RunView,
  clients: readonly string[],
  top: number,
  getLaneHeight: (count: number) => number,
): Lanes {
  const labels = [...clients, ...nodes, ...services];
  const laneHeight = getLaneHeight(labels.length);
  const indices = new Map(labels.map((label, index) => [label, index]));
  const laneY = (name: string): number => {
    const index =
      indices.get(name) ?? (isClient(name) ? indices.get(CLIENTS_LANE) : undefined) ?? -1;
    return top + (index + 0.5) * laneHeight;
  };
  return { labels, laneHeight, laneY };
}

/**
 * Shades the period of a fault. A fault that affects all messages, such as loss, shades the whole
 * plot. A partition shades the lane of each affected node. The more peers a node is cut off from,
 * the stronger the shading of its lane.
 */
export function drawFault(scene: Scene, fault: Fault): void {
  const { pen, colours, run, left, right, top, bottom, laneHeight } = scene;
  const { affects, colour, effect, cuts } = fault;
  const from = Math.max(left, scene.timeX(fault.startMs));
  const to = Math.min(right, scene.timeX(fault.endMs));
  if (to < left || from > right) return;
  const width = Math.max(1, to - from);
  if (affects === "messages") {
    pen.globalAlpha = 0.16;
    pen.fillStyle = colours[colour];
    scene.withTooltip(
      () => effect,
      () => pen.fillRect(from, top, width, bottom - top),
    );
  }
  pen.fillStyle = colours.cut;
  for (const [node, sources] of cuts) {
    pen.globalAlpha = 0.08 + 0.34 * (sources.length / Math.max(1, run.nodes.length - 1));
    scene.withTooltip(
      () => `${node} cannot receive from ${sources.join(", ")}`,
      () => pen.fillRect(from, scene.laneY(node) - laneHeight / 2, width, laneHeight),
    );
  }
  pen.globalAlpha = 1;
}

/** Draws a lane's line. The line has a gap while the node is down, and is dotted during a pause. */
export function drawLane(scene: Scene, label: string): void {
  const { pen, colours, run, left, right } = scene;
  const y = Math.round(scene.laneY(label)) + 0.5;
  pen.strokeStyle = isServer(label) ? colours.muted : colours.line;
  pen.lineWidth = 1;
  let from = left;
  for (const { kind, nodes, startMs, endMs } of run.faults) {
    if (!nodes.includes(label)) continue;
    const isKill = kind !== "pause";
    const start = scene.timeX(startMs);
    // If the fault lasts to the end of the run, no restart or resume marker is drawn.
    const end = endMs < run.endMs ? scene.timeX(endMs) : Infinity;
    if (end < left || start > right) continue;
    drawSegment(pen, from, start, y);
    if (!isKill) {
      pen.setLineDash([1, 5]);
      drawSegment(pen, Math.max(left, start), Math.min(right, end), y);
      pen.setLineDash([]);
    }
    drawGapMarkers(scene, isKill, start, end, y);
    from = Math.max(from, end);
  }
  drawSegment(pen, from, right, y);
}

/** Marks a kill with a cross, a pause with two bars, and a restart or resume with a triangle. */
function drawGapMarkers(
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
  if (from >= left && isKill) addCross(pen, from, y, 5);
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

function drawSegment(pen: Pen, from: number, to: number, y: number): void {
  if (to <= from) return;
  pen.beginPath();
  pen.moveTo(from, y);
  pen.lineTo(to, y);
  pen.stroke();
}

export function addCross(pen: Pen, x: number, y: number, size: number): void {
  pen.moveTo(x - size, y - size);
  pen.lineTo(x + size, y + size);
  pen.moveTo(x + size, y - size);
  pen.lineTo(x - size, y + size);
}

/** Draws a thick line on each node's lane for the periods when the node holds the traced value. */
export function drawHoldings(scene: Scene, changes: readonly ValueChange[]): void {
  const { pen, colours, right, laneHeight } = scene;
  const heldSince = new Map<string, number>();
  pen.lineWidth = Math.min(4, laneHeight * 0.6);
  pen.strokeStyle = colours.good;
  for (const { node, timeMs, eventIndex, isGain } of changes) {
    const x = scene.eventX(timeMs, eventIndex);
    if (isGain) {
      heldSince.set(node, x);
    } else {
      drawSegment(pen, heldSince.get(node) ?? x, x, scene.laneY(node));
      heldSince.delete(node);
    }
  }
  for (const [node, from] of heldSince) drawSegment(pen, from, right, scene.laneY(node));
}

/** Draws a dot where a node gains the traced value. */
export function drawGains(scene: Scene, changes: readonly ValueChange[]): void {
  const { pen, colours, left, right, laneHeight } = scene;
  const radius = Math.min(4.5, laneHeight * 0.6);
  pen.fillStyle = colours.good;
  pen.strokeStyle = colours.surface;
  pen.lineWidth = radius / 3;
  for (const { node, timeMs, eventIndex, isGain } of changes) {
    const x = scene.eventX(timeMs, eventIndex);
    if (!isGain || x < left || x > right) continue;
    pen.beginPath();
    pen.arc(x, scene.laneY(node), radius, 0, 2 * Math.PI);
    pen.fill();
    pen.stroke();
  }
}
