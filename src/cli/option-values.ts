/** The values of options: text becomes a typed value here, or an error that says what it must be. */

import { messageOf } from "../node/errors.ts";

/** A command line that cannot be followed; the text says which option, and what it must be. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Makes a UsageError of what `attempt` throws. */
export function asUsageError<Value>(
  formatMessage: (message: string) => string,
  action: () => Value,
): Value {
  try {
    return action();
  } catch (error) {
    throw new UsageError(formatMessage(messageOf(error)));
  }
}

/** What the text of an option means. Throws a UsageError that says what it must be. */
export type Parser<Value> = (option: string, input: string) => Value;

/** Takes any text. */
export const anyString: Parser<string> = (_, input) => input;

/** By the unit of an option: the units that may stand behind its number, and what each is worth. */
const UNITS = {
  none: {},
  seconds: { ms: 0.001, s: 1, m: 60 },
  milliseconds: { ms: 1, s: 1000, m: 60_000 },
  fraction: { "%": 0.01 },
} as const;
type Unit = keyof typeof UNITS;

/** NaN if the text is no number. */
function parseNumber(input: string, unit: Unit): number {
  const [, digits = "", suffix = ""] = /^(.*\d) *([a-z%]+)$/iu.exec(input) ?? [];
  const [, factor] =
    Object.entries(UNITS[unit]).find(([name]) => name === suffix.toLowerCase()) ?? [];
  if (factor === undefined) return input.trim() === "" ? NaN : Number(input);
  return Number((Number(digits) * factor).toPrecision(15));
}

export function integer(min: number, max?: number, unit?: Unit): Parser<number> {
  return number(min, max, unit, "", true);
}

/** `otherwise` is what else the text may be. */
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
    // A comma parts thousands for some, and the fraction for others.
    const hint = /^\d+,\d+/u.test(input)
      ? "; write numbers without commas, as in 10.5 or 1000"
      : "";
    throw new UsageError(`--${option} must be ${expected}, not "${input}"${hint}`);
  };
}

/** A name may be given in capitals. */
export function oneOf<Name extends string>(names: readonly Name[]): Parser<Name> {
  return (option, input) => {
    const known =
      names.find((name) => name === input) ??
      names.find((name) => name.toLowerCase() === input.toLowerCase());
    if (known !== undefined) return known;
    throw new UsageError(`--${option} must be one of ${names.join(", ")}, not "${input}"`);
  };
}

/** Some of the names, in their order. */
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

/** A text that is not empty. */
export function nonBlank(expected: string): Parser<string> {
  return (option, input) => {
    if (input.trim() !== "") return input;
    throw new UsageError(`--${option} must be ${expected}`);
  };
}
