/** The table that compares two runs. Each column shows one metric and marks the better run. */

import { element } from "../../view/page/dom.ts";
import { computeMetrics, type RunMetrics } from "../../view/run/metrics.ts";
import { type RunView } from "../../view/run/run.ts";
import { formatTime } from "../../view/run/format.ts";
import { countMissing } from "../answers.ts";

/** A column of the table. Lower is better in every column. */
type Column = readonly [name: string, metric: keyof RunMetrics, format: (value: number) => string];

const COLUMNS: readonly Column[] = [
  ["Values lost", "lost", String],
  ["Messages", "serverMessages", (sent) => sent.toLocaleString("en")],
  [
    "Messages per operation",
    "perOperation",
    (sent) => sent.toLocaleString("en", { maximumFractionDigits: 1, minimumFractionDigits: 1 }),
  ],
  ["Median latency", "medianLatencyMs", formatTime],
  ["Max latency", "maxLatencyMs", formatTime],
];

export function comparison(names: readonly string[], runs: readonly RunView[]): HTMLElement {
  const metrics = runs.map(computeMetrics);
  const missing = runs.map(countMissing);
  const headers = ["", ...COLUMNS.map(([name]) => name)].map((text) =>
    element("th", { scope: "col", text }),
  );
  const rows = names.map((text, index) => {
    const cells = COLUMNS.map(([, metric, format]) => {
      const all = metrics.map((each) => each[metric] ?? Infinity);
      const value = metrics[index]?.[metric];
      const text = value === undefined ? "–" : format(value);
      const isLowest = value === Math.min(...all) && new Set(all).size > 1;
      // A run that failed to deliver every value is never marked as better.
      const isBetter = isLowest && missing[index] === 0;
      return element("td", isBetter ? { class: "is-better", text: `${text} ✓ better` } : { text });
    });
    return element("tr", {}, [element("th", { scope: "row", text }), ...cells]);
  });
  return element("section", { class: "comparison", "aria-label": "Comparison" }, [
    element("table", {}, [
      element("thead", {}, [element("tr", {}, headers)]),
      element("tbody", {}, rows),
    ]),
  ]);
}
