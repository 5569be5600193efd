/** The explanation of a shrunk run, as data that both the terminal and the report display. */

/** Stored in run.json, so member names are part of the stored format. */
export interface Explanation {
  /** A short noun phrase that names the failure, such as "lost update". */
  readonly title: string;
  readonly rows: readonly TimelineRow[];
  /** What went wrong. Empty if the last row says so. */
  readonly symptom: string;
  /** Empty unless the recorded messages prove a cause. */
  readonly cause: string;
}

/** An operation, a fault, the other messages of one node, or a result at the end of the run. */
export interface TimelineRow {
  /** Absent from a row that describes the end of the run. */
  readonly atMs?: number;
  /** Empty if the row is not about one node. */
  readonly node: string;
  readonly text: string;
  /** The requests that the node sent to services and peers, such as "read sum → 0". */
  readonly effects: readonly string[];
  /** The journal's IDs of the requests that the row names. */
  readonly messageIds: readonly number[];
}

export function formatRowTime({ atMs }: TimelineRow): string {
  return atMs === undefined ? "end" : `${atMs} ms`;
}

const COLUMNS = 80;

/**
 * Effects are listed beside their operations, unless some operation with effects has a text longer
 * than this. In that case, all effects are listed below their operations.
 */
const MAX_INLINE_TEXT_LENGTH = 24;

/**
 * Formats rows as a table for the terminal:
 *
 *        0 ms  n0  add 1   read sum → 0, write sum = 1
 *        0 ms  n1  add 2   read sum → 0, write sum = 2
 */
export function formatTimeline(rows: readonly TimelineRow[]): string {
  const timeOf = (row: TimelineRow): string => formatRowTime(row).padEnd("0 ms".length);
  const timeWidth = widest(rows.map(timeOf));
  const nodeWidth = widest(rows.map(({ node }) => node));
  const textWidth = widest(rows.flatMap(({ text, effects }) => (effects.length > 0 ? text : [])));
  const lines = rows.flatMap((row) => {
    const { node, text, effects } = row;
    const margin = `   ${timeOf(row).padStart(timeWidth)}  ${node.padEnd(nodeWidth)}  `;
    if (effects.length === 0) return [margin + text];
    if (textWidth <= MAX_INLINE_TEXT_LENGTH)
      return fill(`${margin}${text.padEnd(textWidth)}   `, effects);
    return [margin + text, ...fill(" ".repeat(margin.length + 2), effects)];
  });
  return lines.join("\n");
}

function widest(texts: readonly string[]): number {
  return Math.max(0, ...texts.map(({ length }) => length));
}

/**
 * Lists the items after `heading`, separated by commas. Items that do not fit continue on further
 * lines, aligned with the first item.
 */
function fill(heading: string, items: readonly string[]): readonly string[] {
  const lines: string[] = [];
  let line = heading + items[0];
  for (const item of items.slice(1)) {
    const fits = line.length + item.length + 3 <= COLUMNS;
    if (!fits) lines.push(`${line},`);
    line = fits ? `${line}, ${item}` : " ".repeat(heading.length) + item;
  }
  return [...lines, line];
}
