/**
 * Renders latency.svg, which plots each value's stable latency over the course of the run. The
 * stable latency is the time from a value's acknowledgement until every read returns the value.
 * Periods with faults are shaded.
 */

import { scaleLinear } from "d3-scale";
import { stableLatencies } from "../run/metrics.ts";
import { type RunView } from "../run/run.ts";
import { formatCoordinate, tooltip, svgDocument, tag, text } from "./svg.ts";

const WIDTH = 800;
const HEIGHT = 360;
const LEFT = 70;
const RIGHT = WIDTH - 20;
const TOP = 44;
const BOTTOM = HEIGHT - 46;

export function latencySvg({ record, faults, endMs }: RunView): string {
  const latencies = stableLatencies(record);
  const maxLatencyMs = latencies.reduce((max, { latencyMs = 0 }) => Math.max(max, latencyMs), 1);
  const x = scaleLinear([0, endMs / 1000], [LEFT, RIGHT]);
  const y = scaleLinear([0, maxLatencyMs], [BOTTOM, TOP + 14]).nice();
  const percentiles = record.verdict.metrics.stableLatency;
  const isAnyStable = latencies.some(({ latencyMs }) => latencyMs !== undefined);
  const parts = [
    text(LEFT, 18, "", "Stable latency per value"),
    text(
      LEFT,
      34,
      "small",
      isAnyStable ? `${percentiles}, measured from the acknowledgement` : "No value became stable.",
    ),
  ];
  for (const { kind, colour, detail, startMs, endMs } of faults) {
    const from = x(startMs / 1000);
    const width = Math.max(1, x(endMs / 1000) - from);
    const shade = { x: from, y: TOP, width, height: BOTTOM - TOP, class: `f-${colour}` };
    parts.push(tag("rect", { ...shade, "fill-opacity": 0.2 }, tooltip(`${kind}, ${detail}`)));
  }
  for (const tick of y.ticks(6)) {
    const d = `M${LEFT} ${formatCoordinate(y(tick))}H${RIGHT}`;
    parts.push(tag("path", { d, class: "s-line" }));
    parts.push(text(LEFT - 8, y(tick) + 4, "end", `${tick.toLocaleString("en")} ms`));
  }
  for (const tick of x.ticks(10)) {
    parts.push(tag("path", { d: `M${formatCoordinate(x(tick))} ${BOTTOM}v5`, class: "s-muted" }));
    parts.push(text(x(tick), BOTTOM + 18, "middle", `${tick} s`));
  }
  let dots = "";
  let crosses = "";
  for (const { atMs, latencyMs } of latencies) {
    const pointX = x(atMs / 1000);
    // Draw each dot as a zero-length line with round caps, which takes a third as many bytes as a
    // <circle>.
    if (latencyMs !== undefined)
      dots += `M${formatCoordinate(pointX)} ${formatCoordinate(y(latencyMs))}h0`;
    else crosses += `M${formatCoordinate(pointX - 4)} ${TOP + 2}l8 8m0 -8l-8 8`;
  }
  if (dots !== "") {
    const style = { class: "s-kind-0", "stroke-width": 4, "stroke-linecap": "round" };
    parts.push(tag("path", { d: dots, ...style, fill: "none" }));
  }
  if (crosses !== "") {
    parts.push(tag("path", { d: crosses, class: "s-bad", "stroke-width": 2, fill: "none" }));
    parts.push(text(RIGHT, 34, "end", "✕ lost"));
  }
  return svgDocument(WIDTH, HEIGHT, "Stable latency per value", parts);
}
