/** Charts of stable latency, request latency and message rate. */

import uPlot from "uplot";
import { stableLatencies, clientRequests } from "../run/metrics.ts";
import { itemAt } from "../run/arrays.ts";
import { type Kind } from "../run/messages.ts";
import { findValue } from "../run/carried-values.ts";
import { formatTime } from "../run/format.ts";
import { element } from "./dom.ts";
import { type ViewerState } from "./state.ts";

const HEIGHT = 240;

/**
 * Clicking a request's point shows that request in the space-time diagram, with this much time on
 * either side.
 */
const MARGIN_MS = 200;

interface Chart {
  readonly title: string;
  readonly description: string;
  /** Label of the x axis. */
  readonly label: string;
  /**
   * True if the x axis shows the time within the run. Such a chart shades the periods in which a
   * fault was active.
   */
  readonly isTime: boolean;
  /** Unit of the y axis. */
  readonly unit: string;
  readonly xs: readonly number[];
  readonly series: readonly Series[];
  /** Called with the data index of a clicked point. */
  readonly onClick?: (index: number) => void;
}

interface Series {
  readonly label: string;
  readonly colour: string;
  readonly shape?: "points" | "steps";
  readonly ys: readonly (number | null)[];
}

interface Charts {
  readonly root: HTMLElement;
  /** Destroys the plots, which would otherwise leak their window listeners. */
  close(): void;
}

/** `scrollToDiagram` is called when the user has changed the view by clicking a point. */
export function mountCharts(state: ViewerState, scrollToDiagram: () => void): Charts {
  const root = element("div", { class: "charts" });
  let plots: uPlot[] = [];
  // Build the charts only when everything must be redrawn, which is when `before` is undefined.
  // That happens on the first render, and after a theme change has replaced the colours.
  state.listen((_, before) => {
    if (before !== undefined) return;
    close();
    plots = [];
    const charts = [
      ...stableLatencyCharts(state),
      ...requestLatencyCharts(state),
      ...messageRateCharts(state),
    ];
    root.replaceChildren(...charts.map(figure));
    resize();
  });
  new ResizeObserver(resize).observe(root);
  return { root, close };

  function close(): void {
    for (const plot of plots) plot.destroy();
  }

  function resize(): void {
    for (const plot of plots) {
      const width = plot.root.parentElement?.clientWidth ?? 0;
      if (width > 0 && plot.width !== width) plot.setSize({ width, height: HEIGHT });
    }
  }

  function figure(chart: Chart): HTMLElement {
    const { title, description, xs, series, onClick } = chart;
    const body = element("div", {
      class: "plot",
      role: "img",
      "aria-label": `${title}. ${description}`,
    });
    if (xs.length === 0) {
      body.append(element("p", { class: "note", text: "No data." }));
    } else {
      const data: uPlot.AlignedData = [[...xs], ...series.map(({ ys }) => [...ys])];
      const plot = new uPlot(plotOptions(state, chart), data, body);
      plots.push(plot);
      plot.over.addEventListener("click", () => {
        const { idx: index } = plot.cursor;
        if (onClick === undefined || typeof index !== "number") return;
        onClick(index);
        scrollToDiagram();
      });
    }
    return element("figure", {}, [
      element("figcaption", {}, [
        element("h3", { text: title }),
        element("p", { class: "note", text: description }),
      ]),
      body,
    ]);
  }
}

/**
 * A series for lost values or unanswered requests. These have no latency, so they are plotted at
 * the top of the chart.
 */
function missingLatencySeries(
  { colours }: ViewerState,
  label: string,
  items: readonly { readonly latencyMs: number | undefined }[],
): Series {
  const top = items.reduce((max, { latencyMs = 0 }) => Math.max(max, latencyMs), 1) * 1.08;
  const ys = items.map(({ latencyMs }) => (latencyMs === undefined ? top : null));
  return { label, colour: colours.bad, shape: "points", ys };
}

function stableLatencyCharts(state: ViewerState): readonly Chart[] {
  const { colours, run } = state;
  const { values, challenge } = run.record;
  if (values.texts.length === 0) return [];
  const items = stableLatencies(run.record).toSorted((a, b) => a.atMs - b.atMs);
  const sorted = items.flatMap(({ latencyMs }) => latencyMs ?? []).toSorted((a, b) => a - b);
  // The cumulative distribution maps each latency to the percentage of values at or below it. It
  // starts at 0 ms.
  const cdf = new Map(sorted.length === 0 ? [] : [[0, 0]]);
  for (const [index, latencyMs] of sorted.entries()) {
    cdf.set(latencyMs, ((index + 1) / sorted.length) * 100);
  }
  const limits = challenge === undefined ? "" : `, with the limits of challenge ${challenge.name}`;
  return [
    {
      title: "Stable latency per value",
      description:
        "Time from the acknowledgement until every read returns the value. Click a point to trace its value.",
      label: "known at",
      isTime: true,
      unit: "ms",
      xs: items.map(({ atMs }) => atMs / 1000),
      series: [
        {
          label: "latency",
          colour: colours.accent,
          shape: "points",
          ys: items.map(({ latencyMs }) => latencyMs ?? null),
        },
        missingLatencySeries(state, "lost", items),
      ],
      onClick: (index) => state.trace(findValue(run, itemAt(items, index).text)),
    },
    {
      title: "Latency distribution",
      description: `Cumulative distribution of stable latency, excluding lost values${limits}.`,
      label: "latency",
      isTime: false,
      unit: "%",
      xs: [...cdf.keys()],
      series: [{ label: "values", colour: colours.accent, shape: "steps", ys: [...cdf.values()] }],
    },
  ];
}

/** Client request latencies, for workloads that do not broadcast values. */
function requestLatencyCharts(state: ViewerState): readonly Chart[] {
  const { run } = state;
  const items = run.record.values.texts.length > 0 ? [] : clientRequests(run);
  if (items.length === 0) return [];
  const kinds = new Set(items.map(({ message }) => message.kind));
  return [
    {
      title: "Request latency",
      description: "Time from a client's request to the reply. Click a point to show the request.",
      label: "sent at",
      isTime: true,
      unit: "ms",
      xs: items.map(({ message }) => message.sendMs / 1000),
      series: [
        ...[...kinds].map((kind) => ({
          ...seriesStyle(state, kind),
          shape: "points" as const,
          ys: items.map(({ message, latencyMs }) =>
            message.kind === kind ? (latencyMs ?? null) : null,
          ),
        })),
        missingLatencySeries(state, "no reply", items),
      ],
      onClick: (index) => {
        const { message, latencyMs = 0 } = itemAt(items, index);
        const { sendMs } = message;
        state.change({ selected: message, cursorMs: sendMs, isPlaying: false });
        state.showRange(sendMs - MARGIN_MS, sendMs + latencyMs + MARGIN_MS);
      },
    },
  ];
}

function seriesStyle(
  { colours }: ViewerState,
  { name, colour }: Kind,
): Pick<Series, "label" | "colour"> {
  return { label: name, colour: colours[colour] };
}

/** Limits the number of buckets in the message rate chart, so that none is too narrow to see. */
const MAX_BUCKETS = 150;

const BUCKET_WIDTHS_MS = [
  10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 60_000, 600_000,
] as const;

/** Server messages sent per second, by kind. */
function messageRateCharts(state: ViewerState): readonly Chart[] {
  const { messages, kinds, eventMs, startMs, endMs } = state.run;
  const lastMs = eventMs.at(-1) ?? endMs;
  const bucketMs =
    BUCKET_WIDTHS_MS.find((bucket) => (lastMs - startMs) / bucket <= MAX_BUCKETS) ?? Infinity;
  const bucketAt = (timeMs: number): number => Math.floor(timeMs / bucketMs);
  const first = bucketAt(startMs);
  const buckets = Array.from(
    { length: bucketAt(lastMs) + 1 - first },
    (_, bucket) => first + bucket,
  );
  const series = kinds
    .filter(({ isClient }) => !isClient)
    .map((kind): Series => {
      const sent = messages.filter((message) => message.kind === kind);
      const byBucket = Map.groupBy(sent, ({ sendMs }) => bucketAt(sendMs));
      const ys = buckets.map((bucket) => ((byBucket.get(bucket)?.length ?? 0) * 1000) / bucketMs);
      return { ...seriesStyle(state, kind), ys };
    });
  if (series.length === 0) return [];
  return [
    {
      title: "Server messages",
      description:
        "Messages sent between nodes per second, by type. Each type includes its replies.",
      label: "time",
      isTime: true,
      unit: "/s",
      xs: buckets.map((bucket) => ((bucket + 0.5) * bucketMs) / 1000),
      series,
    },
  ];
}

function plotOptions(state: ViewerState, { label, isTime, unit, series }: Chart): uPlot.Options {
  const { colours, run } = state;
  const limitMs = isTime ? 0 : (run.record.challenge?.maxLatencyMs ?? 0);
  const axis: uPlot.Axis = {
    stroke: colours.muted,
    grid: { stroke: colours.line, width: 1 },
    ticks: { stroke: colours.line, width: 1 },
    font: `11px ${colours.font}`,
  };
  return {
    width: 400,
    height: HEIGHT,
    scales: {
      x: {
        time: false,
        range: (_, min, max) => [Math.min(0, min), Math.max(max, limitMs) * 1.01],
      },
      y: { range: (_, __, max) => [0, Math.max(1, max) * 1.08] },
    },
    cursor: {
      points: { size: 7 },
      // Dragging sets the time range of the space-time diagram, and does not zoom the chart itself.
      // Drags under 4 px count as clicks.
      drag: { x: isTime, y: false, setScale: false, dist: 4 },
      focus: { prox: 24 },
    },
    axes: [
      {
        ...axis,
        size: 34,
        space: 78,
        values: (_, ticks) => ticks.map((tick) => `${tick} ${isTime ? "s" : "ms"}`),
      },
      {
        ...axis,
        size: 74,
        values: (_, ticks) => ticks.map((tick) => `${tick.toLocaleString("en")} ${unit}`),
      },
    ],
    series: [
      { label, value: (_, x) => (x === null ? "–" : formatTime(isTime ? x * 1000 : x)) },
      ...series.map((entry) => seriesOptions(entry, unit)),
    ],
    hooks: isTime
      ? {
          drawClear: [(plot) => shadeFaults(plot, state)],
          setSelect: [(plot) => showDraggedRange(plot, state)],
        }
      : { draw: [(plot) => drawLimits(plot, state)] },
  };
}

function seriesOptions({ label, colour, shape }: Series, unit: string): uPlot.Series {
  const isPoints = shape === "points";
  const stepped = shape === "steps" ? uPlot.paths.stepped?.({ align: 1 }) : undefined;
  return {
    label,
    stroke: colour,
    fill: isPoints ? colour : `color-mix(in srgb, ${colour} 14%, transparent)`,
    width: isPoints ? 0 : 1.75,
    ...(isPoints && { paths: () => null }),
    ...(stepped && { paths: stepped }),
    points: { show: isPoints, size: 4, fill: colour, stroke: colour },
    value: (_, y) =>
      y === null ? "–" : `${y.toLocaleString("en", { maximumFractionDigits: 1 })} ${unit}`,
  };
}

function showDraggedRange(plot: uPlot, state: ViewerState): void {
  const { left, width } = plot.select;
  state.showRange(plot.posToVal(left, "x") * 1000, plot.posToVal(left + width, "x") * 1000);
  plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}

/** Shades the background of a time chart wherever a fault was active. */
function shadeFaults(plot: uPlot, { run, colours }: ViewerState): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  for (const { colour, startMs, endMs } of run.faults) {
    const from = plot.valToPos(startMs / 1000, "x", true);
    const to = plot.valToPos(endMs / 1000, "x", true);
    ctx.globalAlpha = 0.2;
    ctx.fillStyle = colours[colour];
    ctx.fillRect(from, bbox.top, Math.max(2, to - from), bbox.height);
  }
  ctx.restore();
}

/** Draws the challenge's latency limits as labelled, dashed lines. */
function drawLimits(plot: uPlot, { colours, run }: ViewerState): void {
  const limits = run.record.challenge;
  if (limits === undefined) return;
  const { ctx, bbox } = plot;
  const ratio = window.devicePixelRatio || 1;
  const lines = [
    ["p50 limit", limits.medianLatencyMs, 50],
    ["max limit", limits.maxLatencyMs, 100],
  ] as const;
  ctx.save();
  ctx.strokeStyle = colours.bad;
  ctx.fillStyle = colours.text;
  ctx.lineWidth = 1.5 * ratio;
  ctx.font = `${11 * ratio}px ${colours.font}`;
  ctx.textAlign = "right";
  for (const [name, limitMs, percent] of lines) {
    const x = plot.valToPos(limitMs, "x", true);
    const y = plot.valToPos(percent, "y", true);
    ctx.setLineDash([5 * ratio, 4 * ratio]);
    ctx.beginPath();
    ctx.moveTo(x, bbox.top + bbox.height);
    ctx.lineTo(x, y);
    ctx.stroke();
    ctx.setLineDash([]);
    ctx.fillText(`${name} ${limitMs} ms`, x - 6 * ratio, y + 14 * ratio);
  }
  ctx.restore();
}
