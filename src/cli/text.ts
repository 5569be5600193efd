/** Text for a terminal of 80 columns: lists, and the last lines that a run prints. */

import { type Summary } from "../tester/tester.ts";

const COLUMNS = 80;

/** Stands for a space at which no line ends. */
const NO_BREAK = "\u00a0";

/** The text beside a heading, all its lines below each other. A word that is too long has its own. */
export function hangingIndent(heading: string, text: string): string {
  const lines = text.split("\n").map((line) => {
    // An item such as `relay   flood, but …` goes on below its text.
    const [item = ""] = /^\S+ {2,}/u.exec(line) ?? [];
    // A figure and its unit belong together.
    const words = line.slice(item.length).replaceAll(/(?<=\d) (?=(?:ms|s)\b|%)/gu, NO_BREAK);
    const wrapped = Bun.wrapAnsi(words, COLUMNS - heading.length - item.length);
    return (
      item + wrapped.replaceAll(NO_BREAK, " ").replaceAll("\n", `\n${" ".repeat(item.length)}`)
    );
  });
  return heading + lines.join("\n").replaceAll("\n", `\n${" ".repeat(heading.length)}`);
}

/** Lines that are indented, such as messages of nodes, stay as they are. */
export function wrap(text: string): string {
  return text
    .split("\n")
    .map((line) => (line.startsWith(" ") ? line : hangingIndent("", line)))
    .join("\n");
}

/** A list of names, each with a text beside it, or below it where the name is long. */
export function formatTable(
  rows: readonly (readonly [name: string, text: string])[],
  column = 27,
): string {
  return rows
    .map(([name, text]) => {
      const isShort = name.length + 4 <= column;
      const heading = isShort ? `  ${name}`.padEnd(column) : " ".repeat(column);
      return `${isShort ? "" : `  ${name}\n`}${hangingIndent(heading, text)}`;
    })
    .join("\n");
}

/** Gives a text a colour, or leaves it as it is. */
export type Paint = (tone: "success" | "failure" | "warning", text: string) => string;

/** The summary in lines of at most 80 columns, without a newline at the end. */
export function summaryText(summary: Summary, paint: Paint = (_, text) => text): string {
  const { headline, reasons, doubts, rows } = summary;
  const width = Math.max(0, ...rows.map(([name]) => name.length));
  return [
    paint(toneFor(summary), wrap(headline)),
    ...[...reasons.map(({ text }) => text), ...doubts].map((text) => hangingIndent("  - ", text)),
    "",
    ...rows.map(([name, text]) => hangingIndent(`  ${name.padEnd(width)}  `, text)),
  ].join("\n");
}

/** What is said below the verdict on a faithful test whose node exited. */
export const NODE_EXITED =
  "A node exited prematurely, so the test failed regardless of the verdict.";

function toneFor({ validity, doubts }: Summary): Parameters<Paint>[0] {
  if (validity === false) return "failure";
  return validity === true && doubts.length === 0 ? "success" : "warning";
}
