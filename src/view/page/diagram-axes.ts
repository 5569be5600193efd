/**
 * Draws the space-time diagram's time axis, its playback cursor, and the label of each lane (the
 * horizontal line of a node, client or service).
 */

import { type ScaleLinear } from "d3-scale";
import { type Scene } from "../pictures/space-time.ts";
import { formatTime } from "../run/format.ts";
import { type ViewerState } from "./state.ts";

/** Draws grid lines and their time labels. Skips a tick if it is too close to the previous one. */
export function drawAxis(
  pen: CanvasRenderingContext2D,
  { colours, left, right, top, bottom }: Scene,
  x: ScaleLinear<number, number>,
): void {
  // The diagram is either drawn to scale or has its events evenly spaced. In the second case, the
  // ticks go at the events' times, which are the points of `x`'s domain between its two ends.
  const eventTimes = x.domain().slice(1, -1);
  pen.font = `11px ${colours.font}`;
  pen.fillStyle = colours.muted;
  pen.strokeStyle = colours.line;
  pen.lineWidth = 1;
  pen.textAlign = "center";
  pen.textBaseline = "middle";
  pen.beginPath();
  let last = { x: -Infinity, text: "" };
  for (const tick of eventTimes.length > 0 ? eventTimes : x.ticks((right - left) / 110)) {
    const tickX = Math.round(x(tick)) + 0.5;
    const text = formatTime(tick);
    if (tickX - last.x < 70 || text === last.text) continue;
    last = { x: tickX, text };
    pen.moveTo(tickX, top - 4);
    pen.lineTo(tickX, bottom);
    pen.fillText(text, Math.min(right - 22, Math.max(left + 18, tickX)), top - 12);
  }
  pen.stroke();
}

/** Draws the playback cursor, which marks the moment that the cluster map is showing. */
export function drawCursor(state: ViewerState, pen: CanvasRenderingContext2D, scene: Scene): void {
  const { colours, left, right, top, bottom } = scene;
  const { cursorMs } = state.view;
  const x = scene.timeX(cursorMs);
  if (x < left || x > right) return;
  pen.strokeStyle = colours.accent;
  pen.fillStyle = colours.accent;
  pen.lineWidth = 1.5;
  pen.beginPath();
  pen.moveTo(x, top - 4);
  pen.lineTo(x, bottom);
  pen.stroke();
  pen.beginPath();
  pen.moveTo(x - 6, top - 9);
  pen.lineTo(x + 6, top - 9);
  pen.lineTo(x, top);
  pen.fill();
}

export function drawLaneLabels(
  state: ViewerState,
  pen: CanvasRenderingContext2D,
  scene: Scene,
): void {
  const { colours, left, top, bottom, labels, laneHeight } = scene;
  const { nodeFilter, hoveredNode } = state.view;
  const size = laneHeight < 18 ? 10 : 12;
  pen.textAlign = "right";
  pen.textBaseline = "middle";
  // A label is skipped if it would overlap an earlier one, so draw the emphasised labels first.
  // A node's label is emphasised if the node filter selects that node or the pointer is over it.
  const isEmphasised = (label: string): boolean => label === nodeFilter || label === hoveredNode;
  const usedYs: number[] = [];
  for (const label of [...labels.filter(isEmphasised), ...labels]) {
    const y = scene.laneY(label);
    if (y < top || y > bottom || usedYs.some((usedY) => Math.abs(usedY - y) < size - 1)) continue;
    usedYs.push(y);
    pen.font = `${isEmphasised(label) ? "700 " : ""}${size}px ${colours.font}`;
    pen.fillStyle = nodeFilter === "" || label === nodeFilter ? colours.text : colours.muted;
    pen.fillText(label, left - 8, y, left - 10);
  }
}
