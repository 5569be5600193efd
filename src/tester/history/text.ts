/**
 * What people read. Texts that others wrote, such as values and lines of nodes, become what a terminal, a
 * page or a shell may have; files keep them whole.
 */

import { writeEdn, type Edn } from "./edn.ts";

/** As much of a line or a value as is shown. */
const EXCERPT_LENGTH = 200;

/** The part of a text that is shown, printable. */
export function excerpt(text: string, lengthAtMost: number = EXCERPT_LENGTH): string {
  if (text.length <= lengthAtMost) return printable(text);
  // Half a character at the end would be escaped.
  const start = text.slice(0, lengthAtMost).replace(/[\uD800-\uDBFF]$/u, "");
  return `${printable(start)}…`;
}

/** A value as a person sees it. */
export function valueText(value: Edn): string {
  return excerpt(writeEdn(value));
}

/** Moves the cursor, turns the direction of what follows, or begins a line: all but \n and \t. */
const UNPRINTABLE = /(?![\n\t])[\p{Cc}\p{Cs}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/** A text with nothing in it that changes how the rest is shown: that is escaped as in JSON. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

/** More items of a list than this are counted, not named. */
const NAMED_AT_MOST = 8;

/** "a, b and 3 more" */
export function listed(items: readonly string[], and = "and"): string {
  const rest = items.length - NAMED_AT_MOST;
  const all = rest > 0 ? [...items.slice(0, NAMED_AT_MOST), `${rest} more`] : items;
  return all.length < 2 ? all.join("") : `${all.slice(0, -1).join(", ")} ${and} ${all.at(-1)}`;
}

/** One argument as a POSIX shell has to be given it. */
export function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/u.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** The last lines of what a node wrote. */
export function describeOutput(written: readonly string[]): string {
  if (written.length === 0) return "It wrote nothing to stdout.";
  return shown("Last lines of its stdout:", written);
}

/** Lines below a heading. */
export function shown(heading: string, lines: readonly string[]): string {
  return [heading, ...lines.map((line) => `  ${excerpt(line)}`)].join("\n");
}

export function count(amount: number, name: string): string {
  return `${amount} ${name}${amount === 1 ? "" : "s"}`;
}

/** "once", "twice", "3 times" */
export function times(amount: number): string {
  return ["never", "once", "twice"][amount] ?? `${amount} times`;
}

/** Rounded down, so that a missed goal never reads as if it was met. */
export function percentBelow(fraction: number): string {
  return `${(Math.floor(fraction * 1000) / 10).toFixed(1)}%`;
}

/** What is told of the first few of many, and in the end of all others together. */
export function few<Item, Told = string>(
  items: readonly Item[],
  tell: (item: Item) => Told,
  tellOthers: (others: readonly Item[]) => Told,
  atMost = 3,
): Told[] {
  const others = items.slice(atMost);
  const told = items.slice(0, atMost).map((item) => tell(item));
  return others.length > 0 ? [...told, tellOthers(others)] : told;
}

/** `1–4, 7, 9–12`: sorted integers as ranges; other values one by one. */
export function ranges(values: readonly Edn[]): string {
  const found: { readonly first: Edn; last: Edn }[] = [];
  for (const value of values) {
    const range = found.at(-1);
    if (typeof range?.last === "number" && range.last + 1 === value) range.last = value;
    else found.push({ first: value, last: value });
  }
  const textOf = ({ first, last }: (typeof found)[number]): string =>
    first === last ? valueText(first) : `${valueText(first)}–${valueText(last)}`;
  return few(found, textOf, () => "…", 12).join(", ");
}
