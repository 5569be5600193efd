/** Text layout for an 80-column terminal: wrapping, two-column tables and the run summary. */

import { type Summary } from "../harness/verdict/summary.ts";

const COLUMNS = 80;

/** Temporarily replaces spaces at which a line must not break. */
const NO_BREAK = "\u00a0";

/**
 * Returns `heading` followed by `text`, wrapped so that each continuation line starts in the column
 * where `text` starts. An overlong word gets its own line.
 */
export function hangingIndent(heading: string, text: string): string {
  const lines = text.split("\n").map((line) => {
    // A line such as `relay   like flood, but …` is itself a name followed by a description, so
    // its continuation lines are aligned with the description.
    const [item = ""] = /^\S+ {2,}/u.exec(line) ?? [];
    // Keep a number on the same line as its unit.
    const words = line.slice(item.length).replaceAll(/(?<=\d) (?=(?:ms|s)\b|%)/gu, NO_BREAK);
    const wrapped = Bun.wrapAnsi(words, COLUMNS - heading.length - item.length);
    return (
      item + wrapped.replaceAll(NO_BREAK, " ").replaceAll("\n", `\n${" ".repeat(item.length)}`)
    );
  });
  return heading + lines.join("\n").replaceAll("\n", `\n${" ".repeat(heading.length)}`);
}

/** Wraps text to 80 columns. Indented lines, such as quoted node output, are left alone. */
export function wrap(text: string): string {
  return text
    .split("\n")
    .map((line) => (line.startsWith(" ") ? line : hangingIndent("", line)))
    .join("\n");
}

/**
 * Formats a table of names and descriptions, with each description starting at `column`. A name
 * that is too long to fit before that column gets a line of its own.
 */
export function formatTable(
  rows: readonly (readonly [name: string, text: string])[],
  column = 27,
): string {
  return rows
    .map(([name, text]) => {
      const nameFits = name.length + 4 <= column;
      const heading = nameFits ? `  ${name}`.padEnd(column) : " ".repeat(column);
      return `${nameFits ? "" : `  ${name}\n`}${hangingIndent(heading, text)}`;
    })
    .join("\n");
}

/** Colours the text, or returns it unchanged if colour is off. */
export type Paint = (tone: "success" | "failure" | "warning", text: string) => string;

/** Formats a run's summary for 80 columns, without a trailing newline. */
export function formatSummary(summary: Summary, paint: Paint = (_, text) => text): string {
  const { headline, reasons, caveats, rows } = summary;
  const width = Math.max(0, ...rows.map(([name]) => name.length));
  return [
    paint(toneFor(summary), wrap(headline)),
    ...[...reasons.map(({ text }) => text), ...caveats].map((text) => hangingIndent("  - ", text)),
    "",
    ...rows.map(([name, text]) => hangingIndent(`  ${name.padEnd(width)}  `, text)),
  ].join("\n");
}

/**
 * Printed below the verdict if a node exited during the test. Such a test gets a verdict only with
 * `--faithful`, because the exit otherwise stops the test.
 */
export const NODE_EXITED =
  "A node exited prematurely, so the test failed regardless of the verdict.";

function toneFor({ validity, caveats }: Summary): Parameters<Paint>[0] {
  if (validity === false) return "failure";
  return validity === true && caveats.length === 0 ? "success" : "warning";
}
