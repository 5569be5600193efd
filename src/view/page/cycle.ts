/**
 * Draws a dependency cycle between transactions. Each client has a horizontal lane, and the
 * client's transactions are boxes in that lane. An arrow leads from each transaction to the one
 * that must follow it. The x axis shows event order rather than time, so that even a brief
 * transaction gets a box that is wide enough for its label.
 */

import { type Cycle } from "../../harness/checkers/checker.ts";
import { formatProcess } from "../../harness/history/calls.ts";
import { svgElement } from "./dom.ts";

const WIDTH = 360;
const LANE_LABEL_WIDTH = 62;
const LANE_HEIGHT = 84;
const BOX_HEIGHT = 24;
/** Arrows curve by this much, so that arrows in opposite directions do not overlap. */
const BEND_PX = 30;
/** Approximate width of one label character. */
const CHARACTER_WIDTH_PX = 6.4;

interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
}

export function cycleDiagram(cycle: Cycle): SVGSVGElement {
  const lanes = [...new Set(cycle.map(({ process }) => process))];
  const step = (WIDTH - LANE_LABEL_WIDTH - 2) / Math.max(...cycle.map(({ to }) => to));
  const boxes = cycle.map(({ process, from, to, reason }) => {
    const y = lanes.indexOf(process) * LANE_HEIGHT + (LANE_HEIGHT - BOX_HEIGHT) / 2;
    return { x: LANE_LABEL_WIDTH + from * step, y, width: (to - from) * step, reason };
  });
  const names = lanes.map((process, lane) =>
    label(30, (lane + 0.5) * LANE_HEIGHT, formatProcess(process)),
  );
  const parts = boxes.flatMap((box, index) => {
    const { x, y, width, reason } = box;
    const size = { width: `${width}`, height: `${BOX_HEIGHT}`, rx: "4" };
    return [
      svgElement("rect", { x: `${x}`, y: `${y}`, ...size }),
      label(x + width / 2, y + BOX_HEIGHT / 2, `T${index + 1}`),
      ...arrow(box, boxes[index + 1] ?? boxes[0] ?? box, reason),
    ];
  });
  const markerGeometry = { viewBox: "0 0 8 8", refX: "7", refY: "4", orient: "auto" };
  const head = svgElement("path", { d: "M0 0L8 4L0 8" });
  const marker = { id: "cycle-head", markerWidth: "8", markerHeight: "8", ...markerGeometry };
  const attributes = { viewBox: `0 0 ${WIDTH} ${lanes.length * LANE_HEIGHT}`, class: "cycle" };
  return svgElement("svg", { ...attributes, "aria-hidden": "true" }, [
    svgElement("marker", marker, [head]),
    ...names,
    // Sorting by tag name puts <text> last, so labels are painted over the arrows.
    ...parts.toSorted((a, b) => a.tagName.localeCompare(b.tagName)),
  ]);
}

/**
 * Returns an arrow between two boxes, and the arrow's label. Downward arrows curve to the left and
 * upward arrows to the right, so that they do not overlap. An arrow between two boxes in the same
 * lane arcs above the boxes.
 */
function arrow(source: Box, target: Box, reason: string): Element[] {
  const side = Math.sign(target.y - source.y);
  const fraction = 0.5 - side / 6;
  const fromX = source.x + fraction * source.width;
  const toX = target.x + fraction * target.width;
  const fromY = source.y + (side > 0 ? BOX_HEIGHT : 0);
  const toY = target.y + (side < 0 ? BOX_HEIGHT : 0);
  const bendX = (fromX + toX) / 2 - side * BEND_PX;
  const bendY = (fromY + toY) / 2 - (side === 0 ? BEND_PX : 0);
  const d = `M${fromX} ${fromY}Q${bendX} ${bendY} ${toX} ${toY}`;
  // Put the label a third of the way along the curve, clear of the opposite arrow's label.
  const x = (4 * fromX + 4 * bendX + toX) / 9;
  const y = (4 * fromY + 4 * bendY + toY) / 9;
  const labelX = Math.min(x, WIDTH - (CHARACTER_WIDTH_PX / 2) * reason.length);
  return [svgElement("path", { d, "marker-end": "url(#cycle-head)" }), label(labelX, y, reason)];
}

function label(x: number, y: number, text: string): Element {
  const position = {
    x: `${x}`,
    y: `${y}`,
    "text-anchor": "middle",
    "dominant-baseline": "central",
  };
  return svgElement("text", position, [new Text(text)]);
}
