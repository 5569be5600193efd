/** The verdict: a one-line summary above the diagram, and the full results below it. */

import { type RunRecord, type Suspects } from "../../tester/tester.ts";
import { areTooMany, figuresOf, usesOf } from "../run/figures.ts";
import { type Run } from "../run/run.ts";
import { messagesOf } from "../run/selection.ts";
import { sentence, short } from "../run/words.ts";
import { cyclePicture } from "./cycle.ts";
import { button, copyFrom, element } from "./dom.ts";
import { type State } from "./state.ts";
import { wrongValueIn } from "./story.ts";
import { findValue } from "../run/carried-values.ts";

/** `name` identifies the node program on pages that offer several. */
export function verdictLine(record: RunRecord, run?: Run, name?: string): HTMLElement {
  const { validity, title } = record.verdict;
  const isDoubtful = validity === "valid" && wrongValueIn(record) !== undefined;
  return element("div", { class: "verdict-line", role: "group", "aria-label": "Verdict" }, [
    ...(name === undefined ? [] : [element("h2", { text: name })]),
    element("span", { class: `badge ${isDoubtful ? "doubtful" : validity}`, text: title }),
    element("p", { text: causeOf(record) }),
    ...(run === undefined ? [] : messageFigures(run)),
  ]);
}

/** The first line of the abort error, the first failure reason, or the success message. */
function causeOf({ stopped, verdict }: RunRecord): string {
  const [reason] = verdict.reasons;
  const [line = ""] = (stopped ?? reason?.text ?? verdict.text).split("\n");
  return sentence(line);
}

/** Key evidence to show next to the diagram: a breakdown of excess messages, or a failed node's final log lines. */
export function evidence(run: Run): readonly HTMLElement[] {
  if (areTooMany(run)) return [usesTable(run)];
  const [, ...lines] = run.record.stopped?.split("\n") ?? [];
  const text = lines.join("\n");
  return text === "" ? [] : [element("pre", { class: "last-words", text, tabindex: 0 })];
}

const HEADS = ["Server messages", "new value", "redundant", "no value"] as const;

function usesTable(run: Run): HTMLElement {
  const rows = usesOf(run).map(({ kind, first, repeated, empty }) => {
    const cells = [first, repeated, empty].map((count) => {
      const percent = Math.round((100 * count) / kind.count);
      return element("td", { text: `${count.toLocaleString("en")} (${percent}%)` });
    });
    const name = `${kind.count.toLocaleString("en")} × ${short(kind.name)}`;
    return element("tr", {}, [element("th", { scope: "row", text: name }), ...cells]);
  });
  const heads = HEADS.map((text) => element("th", { scope: "col", text }));
  return element("table", { class: "note" }, [
    element("thead", {}, [element("tr", {}, heads)]),
    element("tbody", {}, rows),
  ]);
}

const EXPLANATION = "Messages between nodes, in total and per operation (client request).";

const ONE_DIGIT = { minimumFractionDigits: 1, maximumFractionDigits: 1 };

/** Server message counts. Omitted for a single node, or if the journal is missing or truncated. */
function messageFigures(run: Run): readonly HTMLElement[] {
  if (!run.hasJournal || run.missingEvents > 0 || run.nodes.length === 1) return [];
  const { serverMessages, perOperation } = figuresOf(run);
  const figures = [
    [serverMessages.toLocaleString("en"), serverMessages === 1 ? " message" : " messages"],
    [perOperation?.toLocaleString("en", ONE_DIGIT) ?? "–", " per operation"],
  ] as const;
  return figures.map(([figure, text]) =>
    element("span", { class: "figure note", title: EXPLANATION }, [
      element("strong", { text: figure }),
      new Text(text),
    ]),
  );
}

/** The full results: failure reasons, metrics and suspect values. */
export function verdict(state: State, show: () => void): HTMLElement {
  const { record } = state.run;
  const { headline, text, reasons, rows, remarks, suspects } = record.verdict;
  const items = reasons.map(({ text, operations, cycle }) => {
    const messages = messagesOf(state.run, operations);
    const shown = button("Show", { class: "link", title: "Show only these operations" }, () => {
      state.tell(messages);
      show();
    });
    return element("li", {}, [
      element("span", { text }),
      ...(messages.length > 0 ? [shown] : []),
      ...(cycle === undefined ? [] : [cyclePicture(cycle)]),
    ]);
  });
  return element("section", { class: "verdict", "aria-label": "Results" }, [
    element("h2", { text: "Results" }),
    ...(text === "" ? [] : [element("p", { text: headline })]),
    ...(items.length > 0 ? [element("ul", { class: "reasons" }, items)] : []),
    ...remarks.map((text) => element("pre", { text, tabindex: 0 })),
    element("div", { class: "figures" }, [definitions(rows), definitions(record.settings)]),
    ...suspects.map((it) => group(state, it, show)),
    ...(record.repeat === undefined ? [] : [repetition(record.repeat)]),
  ]);
}

function definitions(rows: readonly (readonly [string, string])[]): HTMLElement {
  const items = rows.flatMap(([name, text]) => [
    element("dt", { text: name }),
    // A scenario can be arbitrarily long.
    element("dd", { text: short(text, 1000) }),
  ]);
  return element("dl", {}, items);
}

const AT_FIRST = 16;
const AT_MOST = 2000;

function group(
  state: State,
  { name, explanation, values }: Suspects,
  show: () => void,
): HTMLElement {
  const link = (text: string): HTMLElement =>
    button(short(text), { class: "link", title: `Trace value ${short(text)}` }, () => {
      state.follow(findValue(state.run, text));
      show();
    });
  const list = element("div", { class: "group" }, values.slice(0, AT_FIRST).map(link));
  if (values.length > AT_FIRST) {
    const more = button(`and ${(values.length - AT_FIRST).toLocaleString("en")} more`, {}, () => {
      more.replaceWith(...values.slice(AT_FIRST, AT_MOST).map(link));
    });
    list.append(more);
  }
  return element("div", { class: `suspect ${name.replace(" ", "-")}` }, [
    element("h3", {}, [
      element("span", { text: `${values.length.toLocaleString("en")} ${name}` }),
      element("span", { class: "note", text: explanation }),
    ]),
    list,
  ]);
}

/** The command that reproduces the run, with a copy button. */
function repetition(command: string): HTMLElement {
  const code = element("code", { text: command, tabindex: 0 });
  const said = element("span", { class: "note", role: "status" });
  const copy = button("Copy", { "aria-label": "Copy the command" }, () => {
    void copyFrom(code, "Copied.", (text) => {
      said.textContent = text;
    });
  });
  return element("div", { class: "repetition" }, [
    element("span", { text: "To reproduce:" }),
    code,
    copy,
    said,
  ]);
}
