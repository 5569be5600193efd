/** Draws the diagram's time axis, playback cursor and lane labels. */

import { type ScaleLinear } from "d3-scale";
import { type Scene } from "../pictures/space-time.ts";
import { timeText } from "../run/words.ts";
import { type State } from "./state.ts";

/** Draws grid lines and time labels, skipping those that would overlap. */
export function drawAxis(
  pen: CanvasRenderingContext2D,
  { colours, left, right, top, bottom }: Scene,
  x: ScaleLinear<number, number>,
): void {
  const stops = x.domain().slice(1, -1);
  pen.font = `11px ${colours.font}`;
  pen.fillStyle = colours.muted;
  pen.strokeStyle = colours.line;
  pen.lineWidth = 1;
  pen.textAlign = "center";
  pen.textBaseline = "middle";
  pen.beginPath();
  let last = { place: -Infinity, text: "" };
  for (const tick of stops.length > 0 ? stops : x.ticks((right - left) / 110)) {
    const place = Math.round(x(tick)) + 0.5;
    const text = timeText(tick);
    if (place - last.place < 70 || text === last.text) continue;
    last = { place, text };
    pen.moveTo(place, top - 4);
    pen.lineTo(place, bottom);
    pen.fillText(text, Math.min(right - 22, Math.max(left + 18, place)), top - 12);
  }
  pen.stroke();
}

/** Draws the playback cursor, which marks the time shown on the map. */
export function drawMoment(state: State, pen: CanvasRenderingContext2D, scene: Scene): void {
  const { colours, left, right, top, bottom } = scene;
  const { cursorMs } = state.view;
  const x = scene.xOfTime(cursorMs);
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

export function drawNames(state: State, pen: CanvasRenderingContext2D, scene: Scene): void {
  const { colours, left, top, bottom, labels, laneHeight } = scene;
  const { only, pointed } = state.view;
  const size = laneHeight < 18 ? 10 : 12;
  pen.textAlign = "right";
  pen.textBaseline = "middle";
  // Draw the filtered and hovered nodes first, so their labels win when space is short.
  const isChosen = (label: string): boolean => label === only || label === pointed;
  const taken: number[] = [];
  for (const label of [...labels.filter(isChosen), ...labels]) {
    const y = scene.yOf(label);
    if (y < top || y > bottom || taken.some((other) => Math.abs(other - y) < size - 1)) continue;
    taken.push(y);
    pen.font = `${isChosen(label) ? "700 " : ""}${size}px ${colours.font}`;
    pen.fillStyle = only === "" || label === only ? colours.text : colours.muted;
    pen.fillText(label, left - 8, y, left - 10);
  }
}
