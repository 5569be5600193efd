/** Formatting helpers for times, counts and values. */

import { excerpt } from "../../tester/tester.ts";

/** Cached because constructing a formatter is slow, and messages.svg formats thousands of times. */
const FOUR_DIGITS = new Intl.NumberFormat("en", {
  maximumSignificantDigits: 4,
  maximumFractionDigits: 3,
  roundingPriority: "lessPrecision",
  signDisplay: "negative",
});

/** Formats a time as "123.5 ms" or, from one second up, "1.235 s". */
export function timeText(timeMs: number): string {
  const isShort = Math.abs(timeMs) < 1000;
  return `${FOUR_DIGITS.format(isShort ? timeMs : timeMs / 1000)} ${isShort ? "ms" : "s"}`;
}

export function plural(amount: number, name: string): string {
  return `${amount.toLocaleString("en")} ${name}${amount === 1 ? "" : "s"}`;
}

/** Truncates text for inline display and escapes unprintable characters. */
export function short(text: string, charactersAtMost = 40): string {
  return excerpt(text, charactersAtMost);
}

/** Capitalises the first word, unless it is an identifier such as a node or anomaly name. */
export function sentence(text: string): string {
  return /^[a-z]+ /u.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}
