/** Parsers that turn an option's argument into a typed value, or throw a UsageError. */

import { getErrorMessage } from "../node/errors.ts";

/** An invalid command line. The message names the option and says what the option accepts. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Runs `action` and rethrows any error as a UsageError. */
export function asUsageError<Value>(
  formatMessage: (message: string) => string,
  action: () => Value,
): Value {
  try {
    return action();
  } catch (error) {
    throw new UsageError(formatMessage(getErrorMessage(error)));
  }
}

/** Parses the argument of `--option`. Throws a UsageError that describes the expected form. */
export type Parser<Value> = (option: string, input: string) => Value;

export const anyString: Parser<string> = (_, input) => input;

/** For each base unit, the accepted suffixes and their conversion factors. */
const UNITS = {
  none: {},
  seconds: { ms: 0.001, s: 1, m: 60 },
  milliseconds: { ms: 1, s: 1000, m: 60_000 },
  fraction: { "%": 0.01 },
} as const;
type Unit = keyof typeof UNITS;

/** Parses a number with an optional unit suffix. Returns NaN if the input is malformed. */
function parseNumber(input: string, unit: Unit): number {
  const [, digits = "", suffix = ""] = /^(.*\d) *([a-z%]+)$/iu.exec(input) ?? [];
  const [, factor] =
    Object.entries(UNITS[unit]).find(([name]) => name === suffix.toLowerCase()) ?? [];
  if (factor === undefined) return input.trim() === "" ? NaN : Number(input);
  // Round away the floating-point error that the multiplication can introduce.
  return Number((Number(digits) * factor).toPrecision(15));
}

export function integer(min: number, max?: number, unit?: Unit): Parser<number> {
  return number(min, max, unit, "", true);
}

/**
 * Returns a parser for a number from `min` to `max`. If the option also accepts input that is not a
 * number, `alternative` describes that input in the error message, as in ` or "total"`.
 */
export function number(
  min: number,
  max: number = Infinity,
  unit: Unit = "none",
  alternative: string = "",
  isInteger: boolean = false,
): Parser<number> {
  const range = max === Infinity ? `>= ${min}` : `from ${min} to ${max}`;
  const expected = `${isInteger ? "an integer" : "a number"} ${range}${alternative}`;
  return (option, input) => {
    const value = parseNumber(input, unit);
    const isWellFormed = isInteger ? Number.isInteger(value) : Number.isFinite(value);
    if (isWellFormed && value >= min && value <= max) return value;
    // A comma is ambiguous: a thousands separator in some locales, a decimal point in others.
    const hint = /^\d+,\d+/u.test(input)
      ? "; write numbers without commas, as in 10.5 or 1000"
      : "";
    throw new UsageError(`--${option} must be ${expected}, not "${input}"${hint}`);
  };
}

/** Accepts one of `names`, ignoring case. */
export function oneOf<Name extends string>(names: readonly Name[]): Parser<Name> {
  return (option, input) => {
    const known =
      names.find((name) => name === input) ??
      names.find((name) => name.toLowerCase() === input.toLowerCase());
    if (known !== undefined) return known;
    throw new UsageError(`--${option} must be one of ${names.join(", ")}, not "${input}"`);
  };
}

/** Accepts a comma-separated subset of `names`. The result is in the same order as `names`. */
export function subsetOf<Name extends string>(names: readonly Name[]): Parser<readonly Name[]> {
  return (option, input) => {
    const chosen = new Set(commaList(option, input).map((name) => oneOf(names)(option, name)));
    return names.filter((name) => chosen.has(name));
  };
}

export const commaList: Parser<readonly string[]> = (option, input) => {
  const items = input.split(",").map((item) => item.trim());
  if (items.every((item) => item !== "")) return items;
  throw new UsageError(`--${option} must be a comma-separated list such as a,b, not "${input}"`);
};

/** Accepts any non-blank string. `expected` completes the error message "--option must be …". */
export function nonBlank(expected: string): Parser<string> {
  return (option, input) => {
    if (input.trim() !== "") return input;
    throw new UsageError(`--${option} must be ${expected}`);
  };
}
