/**
 * Formatting helpers for human-readable output. Untrusted text, such as a node's values and log
 * lines, is truncated and escaped for display only. Stored files contain the original text.
 */

import { writeEdn, type Edn } from "./edn.ts";

/** The default maximum length of a displayed line or value. */
const EXCERPT_LENGTH = 200;

/** Truncates a string and escapes its unprintable characters. */
export function excerpt(text: string, maxLength: number = EXCERPT_LENGTH): string {
  if (text.length <= maxLength) return printable(text);
  // Do not split a surrogate pair, because the lone half would be shown as an escape.
  const start = text.slice(0, maxLength).replace(/[\uD800-\uDBFF]$/u, "");
  return `${printable(start)}…`;
}

/** Formats a value as truncated, printable EDN. */
export function formatValue(value: Edn): string {
  return excerpt(writeEdn(value));
}

/** Lone surrogates, bidi controls, line separators, and control characters other than \n and \t. */
const UNPRINTABLE = /(?![\n\t])[\p{Cc}\p{Cs}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/** Replaces characters that could disrupt the display of nearby text with `\uXXXX` escapes. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

/** An SGR sequence, with the prefix that `tput sgr0` gives it and the suffix that gcc does. */
// oxlint-disable-next-line no-control-regex
const COLOUR = /(?:\u001B\(B)?\u001B\[[\d:;]*m(?:\u001B\[K)?/gu;

/** `Bun.stripANSI` would also hide other control sequences, and browsers lack it. */
export function stripColour(text: string): string {
  return text.replace(COLOUR, "");
}

/** A list shows at most this many items, followed by a count of the rest. */
export const MAX_LISTED_ITEMS = 8;

/** Joins items into an English list, such as "a, b and c". A long list ends with "and 3 more". */
export function formatList(
  items: readonly string[],
  conjunction = "and",
  limit: number = MAX_LISTED_ITEMS,
): string {
  const rest = items.length - limit;
  const all = rest > 0 ? [...items.slice(0, limit), `${rest} more`] : items;
  return all.length < 2
    ? all.join("")
    : `${all.slice(0, -1).join(", ")} ${conjunction} ${all.at(-1)}`;
}

/** Quotes one argument for a POSIX shell, if it needs quoting. */
export function shellQuote(text: string): string {
  return /^[\w@%+=:,./-]+$/u.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Formats the last lines of a node's stdout for an error message. */
export function describeOutput(lines: readonly string[]): string {
  if (lines.length === 0) return "It wrote nothing to stdout.";
  return formatSection("Last lines of stdout:", lines);
}

/** Formats a heading followed by indented, truncated lines. */
export function formatSection(heading: string, lines: readonly string[]): string {
  return [heading, ...lines.map((line) => `  ${excerpt(line)}`)].join("\n");
}

/**
 * Capitalises a clause and adds a full stop. A leading node name keeps its case, as does a leading
 * identifier such as `garbage-read:`. No full stop is added if the text has several lines.
 */
export function toSentence(text: string, nodes: readonly string[]): string {
  const sentence = text.replace(/^[a-z]+(?= )/u, (word) =>
    nodes.includes(word) ? word : word.charAt(0).toUpperCase() + word.slice(1),
  );
  return /\n|[.?!…]$/u.test(sentence) ? sentence : `${sentence}.`;
}

export function pluralize(amount: number, noun: string): string {
  return `${amount} ${noun}${amount === 1 ? "" : "s"}`;
}

/** Formats a duration to two significant digits, such as "250 ms" or "8 s". */
export function formatDuration(durationMs: number): string {
  const roundedMs = Number(durationMs.toPrecision(2));
  return roundedMs < 1000 ? `${roundedMs} ms` : `${roundedMs / 1000} s`;
}

/** Formats a count as "never", "once", "twice", "3 times" and so on. */
export function formatTimes(count: number): string {
  return ["never", "once", "twice"][count] ?? `${count} times`;
}

/**
 * Formats a fraction as a percentage. It rounds down, so that a result just below a required
 * percentage never seems to meet the requirement.
 */
export function formatPercentDown(fraction: number): string {
  return `${(Math.floor(fraction * 1000) / 10).toFixed(1)}%`;
}

/** A note to follow the description of the first item. Empty if there are no others. */
export function describeRest({ length }: readonly unknown[], plural: string): string {
  return length > 1 ? ` (the first of ${length} such ${plural})` : "";
}

/** Describes each of the first `limit` items. One last entry describes all the other items. */
export function describeFirstFew<Item, Description = string>(
  items: readonly Item[],
  describe: (item: Item) => Description,
  describeOthers: (rest: readonly Item[]) => Description,
  limit = 3,
): Description[] {
  const rest = items.slice(limit);
  const described = items.slice(0, limit).map((item) => describe(item));
  return rest.length > 0 ? [...described, describeOthers(rest)] : described;
}

interface ValueRange {
  readonly first: Edn;
  last: Edn;
}

/** Formats sorted values, collapsing consecutive integers into ranges: `1–4, 7, 9–12`. */
export function formatRanges(values: readonly Edn[]): string {
  const found: ValueRange[] = [];
  for (const value of values) {
    const range = found.at(-1);
    if (typeof range?.last === "number" && range.last + 1 === value) range.last = value;
    else found.push({ first: value, last: value });
  }
  const formatRange = ({ first, last }: ValueRange): string =>
    first === last ? formatValue(first) : `${formatValue(first)}–${formatValue(last)}`;
  return describeFirstFew(found, formatRange, () => "…", 12).join(", ");
}
