/** The verdict: a one-line summary above the diagram, and the full results below it. */

import { type RunRecord, type Suspects } from "../../tester/tester.ts";
import { exceedsMessageLimit, computeMetrics, computeMessageUsage } from "../run/metrics.ts";
import { type Run } from "../run/run.ts";
import { messagesForOperations } from "../run/selection.ts";
import { capitalise, truncate } from "../run/format.ts";
import { cycleDiagram } from "./cycle.ts";
import { button, copyText, element } from "./dom.ts";
import { type ViewerState } from "./state.ts";
import { firstAnomalousValue } from "./focus.ts";
import { findValue } from "../run/carried-values.ts";

/** `name` identifies the node program on pages that offer several. */
export function verdictLine(record: RunRecord, run?: Run, name?: string): HTMLElement {
  const { validity, title } = record.verdict;
  const hasAnomalies = validity === "valid" && firstAnomalousValue(record) !== undefined;
  return element("div", { class: "verdict-line", role: "group", "aria-label": "Verdict" }, [
    ...(name === undefined ? [] : [element("h2", { text: name })]),
    element("span", { class: `badge ${hasAnomalies ? "warning" : validity}`, text: title }),
    element("p", { text: summaryLine(record) }),
    ...(run === undefined ? [] : messageCounts(run)),
  ]);
}

/** The first line of the abort error, the first failure reason, or the success message. */
function summaryLine({ stopped, verdict }: RunRecord): string {
  const [reason] = verdict.reasons;
  const [line = ""] = (stopped ?? reason?.text ?? verdict.text).split("\n");
  return capitalise(line);
}

/** Key evidence to show next to the diagram: a breakdown of excess messages, or a failed node's final log lines. */
export function evidence(run: Run): readonly HTMLElement[] {
  if (exceedsMessageLimit(run)) return [usageTable(run)];
  const [, ...lines] = run.record.stopped?.split("\n") ?? [];
  const text = lines.join("\n");
  return text === "" ? [] : [element("pre", { class: "error-output", text, tabindex: 0 })];
}

const USAGE_COLUMNS = ["Server messages", "new value", "redundant", "no value"] as const;

function usageTable(run: Run): HTMLElement {
  const rows = computeMessageUsage(run).map(({ kind, useful, redundant, empty }) => {
    const cells = [useful, redundant, empty].map((count) => {
      const percent = Math.round((100 * count) / kind.count);
      return element("td", { text: `${count.toLocaleString("en")} (${percent}%)` });
    });
    const name = `${kind.count.toLocaleString("en")} × ${truncate(kind.name)}`;
    return element("tr", {}, [element("th", { scope: "row", text: name }), ...cells]);
  });
  const headers = USAGE_COLUMNS.map((text) => element("th", { scope: "col", text }));
  return element("table", { class: "note" }, [
    element("thead", {}, [element("tr", {}, headers)]),
    element("tbody", {}, rows),
  ]);
}

const MESSAGE_COUNT_TOOLTIP =
  "Messages between nodes, in total and per operation (client request).";

const ONE_DECIMAL = { minimumFractionDigits: 1, maximumFractionDigits: 1 };

/** Server message counts. Omitted for a single node, or if the journal is missing or truncated. */
function messageCounts(run: Run): readonly HTMLElement[] {
  if (!run.hasJournal || run.missingEvents > 0 || run.nodes.length === 1) return [];
  const { serverMessages, perOperation } = computeMetrics(run);
  const counts = [
    [serverMessages.toLocaleString("en"), serverMessages === 1 ? " message" : " messages"],
    [perOperation?.toLocaleString("en", ONE_DECIMAL) ?? "–", " per operation"],
  ] as const;
  return counts.map(([count, text]) =>
    element("span", { class: "figure note", title: MESSAGE_COUNT_TOOLTIP }, [
      element("strong", { text: count }),
      new Text(text),
    ]),
  );
}

/** The full results: failure reasons, metrics and suspect values. */
export function resultsSection(state: ViewerState, scrollToDiagram: () => void): HTMLElement {
  const { record } = state.run;
  const { headline, text, reasons, rows, remarks, suspects } = record.verdict;
  const items = reasons.map(({ text, operations, cycle }) => {
    const messages = messagesForOperations(state.run, operations);
    const attributes = { class: "link", title: "Show only these operations" };
    const showButton = button("Show", attributes, () => {
      state.pinMessages(messages);
      scrollToDiagram();
    });
    return element("li", {}, [
      element("span", { text }),
      ...(messages.length > 0 ? [showButton] : []),
      ...(cycle === undefined ? [] : [cycleDiagram(cycle)]),
    ]);
  });
  return element("section", { class: "verdict", "aria-label": "Results" }, [
    element("h2", { text: "Results" }),
    ...(text === "" ? [] : [element("p", { text: headline })]),
    ...(items.length > 0 ? [element("ul", { class: "reasons" }, items)] : []),
    ...remarks.map((text) => element("pre", { text, tabindex: 0 })),
    element("div", { class: "metrics" }, [definitionList(rows), definitionList(record.settings)]),
    ...suspects.map((suspect) => suspectList(state, suspect, scrollToDiagram)),
    ...(record.repeat === undefined ? [] : [reproduceCommand(record.repeat)]),
  ]);
}

function definitionList(rows: readonly (readonly [string, string])[]): HTMLElement {
  const items = rows.flatMap(([name, text]) => [
    element("dt", { text: name }),
    // A scenario can be arbitrarily long.
    element("dd", { text: truncate(text, 1000) }),
  ]);
  return element("dl", {}, items);
}

const INITIAL_SUSPECT_LINKS = 16;
const MAX_SUSPECT_LINKS = 2000;

function suspectList(
  state: ViewerState,
  { name, explanation, values }: Suspects,
  scrollToDiagram: () => void,
): HTMLElement {
  const link = (text: string): HTMLElement =>
    button(truncate(text), { class: "link", title: `Trace value ${truncate(text)}` }, () => {
      state.trace(findValue(state.run, text));
      scrollToDiagram();
    });
  const list = element("div", { class: "group" }, values.slice(0, INITIAL_SUSPECT_LINKS).map(link));
  if (values.length > INITIAL_SUSPECT_LINKS) {
    const remaining = values.length - INITIAL_SUSPECT_LINKS;
    const more = button(`and ${remaining.toLocaleString("en")} more`, {}, () => {
      more.replaceWith(...values.slice(INITIAL_SUSPECT_LINKS, MAX_SUSPECT_LINKS).map(link));
    });
    list.append(more);
  }
  return element("div", { class: `suspect ${name.replaceAll(" ", "-")}` }, [
    element("h3", {}, [
      element("span", { text: `${values.length.toLocaleString("en")} ${name}` }),
      element("span", { class: "note", text: explanation }),
    ]),
    list,
  ]);
}

/** The command that reproduces the run, with a copy button. */
function reproduceCommand(command: string): HTMLElement {
  const code = element("code", { text: command, tabindex: 0 });
  const status = element("span", { class: "note", role: "status" });
  const copy = button("Copy", { "aria-label": "Copy the command" }, () => {
    void copyText(code, "Copied.", (text) => {
      status.textContent = text;
    });
  });
  return element("div", { class: "reproduce" }, [
    element("span", { text: "To reproduce:" }),
    code,
    copy,
    status,
  ]);
}
