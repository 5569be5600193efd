/** Formatting helpers for times, counts and values. */

import { excerpt } from "../../harness/history/text.ts";

/**
 * Shared by all calls, because creating a formatter is slow and one diagram can contain thousands
 * of timestamps.
 */
const TIME_FORMAT = new Intl.NumberFormat("en", {
  maximumSignificantDigits: 4,
  maximumFractionDigits: 3,
  roundingPriority: "lessPrecision",
  signDisplay: "negative",
});

/** Formats a time as "123.5 ms" or, from one second up, "1.235 s". */
export function formatTime(timeMs: number): string {
  const isShort = Math.abs(timeMs) < 1000;
  return `${TIME_FORMAT.format(isShort ? timeMs : timeMs / 1000)} ${isShort ? "ms" : "s"}`;
}

export function plural(count: number, noun: string): string {
  return `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
}

/** Truncates text for inline display and escapes unprintable characters. */
export function truncate(text: string, maxLength = 40): string {
  return excerpt(text, maxLength);
}

/** Capitalises the first word, unless it is an identifier such as a node or anomaly name. */
export function capitalise(text: string): string {
  return /^[a-z]+ /u.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}
