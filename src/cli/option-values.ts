/** The values of options: text becomes a typed value here, or an error that says what it must be. */

import { messageOf } from "../node/errors.ts";

/** A command line that cannot be followed; the text says which option, and what it must be. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Makes a UsageError of what `attempt` throws. */
export function refusing<Value>(toText: (message: string) => string, attempt: () => Value): Value {
  try {
    return attempt();
  } catch (error) {
    throw new UsageError(toText(messageOf(error)));
  }
}

/** What the text of an option means. Throws a UsageError that says what it must be. */
export type Read<Value> = (option: string, given: string) => Value;

/** Takes any text. */
export const text: Read<string> = (_, given) => given;

/** By the unit of an option: the units that may stand behind its number, and what each is worth. */
const UNITS = {
  none: {},
  seconds: { ms: 0.001, s: 1, m: 60 },
  milliseconds: { ms: 1, s: 1000, m: 60_000 },
  fraction: { "%": 0.01 },
} as const;
type Unit = keyof typeof UNITS;

/** NaN if the text is no number. */
function toNumber(given: string, unit: Unit): number {
  const [, digits = "", suffix = ""] = /^(.*\d) *([a-z%]+)$/iu.exec(given) ?? [];
  const [, worth] =
    Object.entries(UNITS[unit]).find(([name]) => name === suffix.toLowerCase()) ?? [];
  if (worth === undefined) return given.trim() === "" ? NaN : Number(given);
  return Number((Number(digits) * worth).toPrecision(15));
}

export function integer(least: number, most?: number, unit?: Unit): Read<number> {
  return number(least, most, unit, "", true);
}

/** `otherwise` is what else the text may be. */
export function number(
  least: number,
  most: number = Infinity,
  unit: Unit = "none",
  otherwise: string = "",
  isWhole: boolean = false,
): Read<number> {
  const range = most === Infinity ? `>= ${least}` : `from ${least} to ${most}`;
  const expected = `${isWhole ? "an integer" : "a number"} ${range}${otherwise}`;
  return (option, given) => {
    const value = toNumber(given, unit);
    const isRight = isWhole ? Number.isInteger(value) : Number.isFinite(value);
    if (isRight && value >= least && value <= most) return value;
    // A comma parts thousands for some, and the fraction for others.
    const hint = /^\d+,\d+/u.test(given)
      ? "; write numbers without commas, as in 10.5 or 1000"
      : "";
    throw new UsageError(`--${option} must be ${expected}, not "${given}"${hint}`);
  };
}

/** A name may be given in capitals. */
export function oneOf<Name extends string>(names: readonly Name[]): Read<Name> {
  return (option, given) => {
    const known =
      names.find((name) => name === given) ??
      names.find((name) => name.toLowerCase() === given.toLowerCase());
    if (known !== undefined) return known;
    throw new UsageError(`--${option} must be one of ${names.join(", ")}, not "${given}"`);
  };
}

/** Some of the names, in their order. */
export function someOf<Name extends string>(names: readonly Name[]): Read<readonly Name[]> {
  return (option, given) => {
    const chosen = new Set(list(option, given).map((name) => oneOf(names)(option, name)));
    return names.filter((name) => chosen.has(name));
  };
}

export const list: Read<readonly string[]> = (option, given) => {
  const items = given.split(",").map((item) => item.trim());
  if (items.every((item) => item !== "")) return items;
  throw new UsageError(`--${option} must be a comma-separated list such as a,b, not "${given}"`);
};

/** A text that is not empty. */
export function filled(what: string): Read<string> {
  return (option, given) => {
    if (given.trim() !== "") return given;
    throw new UsageError(`--${option} must be ${what}`);
  };
}
