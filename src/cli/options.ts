/**
 * Declarative command-line options. Each option is defined once, with its help text and its parser;
 * argument parsing, `--help` and error messages are all derived from those definitions.
 */

import { parseArgs, type ParseArgsConfig } from "node:util";
import { formatTable } from "./text.ts";
import { asUsageError, UsageError, type Parser } from "./option-values.ts";

export interface OptionBehaviour<Settings> {
  /** The default value. The help text shows it only if it is a string or a number. */
  readonly default?: unknown;
  /**
   * If true, the values of a repeated option are joined with commas. Otherwise the last value wins.
   */
  readonly isList?: boolean;
  /**
   * Applies the option to `settings`. `input` is the option's value, or "" for a flag, and `option`
   * is the option's name. Throws a UsageError on invalid input.
   */
  readonly set?: (settings: Settings, input: string, option: string) => void;
}

export interface Option<Settings> extends OptionBehaviour<Settings> {
  /** The long name, without its dashes. */
  readonly name: string;
  /** The one-letter alias, without its dash. */
  readonly short: string | undefined;
  /** True if the option takes no value. */
  readonly isFlag: boolean;
  /** The option as `--help` lists it, such as `-w, --workload NAME`. */
  readonly heading: string;
  readonly help: string;
}

/**
 * Defines an option from its heading in the help text, such as `-w, --workload NAME`. If `help` is
 * empty, the option is accepted but not listed by `--help`.
 */
export function defineOption<Settings>(
  heading: string,
  help: string,
  behaviour: OptionBehaviour<Settings> = {},
): Option<Settings> {
  const [, short, name, value] = /^(?:-(\w), )?--(\S+)(?: (.+))?$/u.exec(heading) ?? [];
  if (name === undefined) throw new Error(`Malformed option heading: ${heading}`);
  return { name, short, isFlag: value === undefined, heading, help, ...behaviour };
}

/** Returns a helper for defining options that parse their argument into one field of `Settings`. */
export function fieldSetter<Settings>(defaults: Partial<Settings> = {}) {
  return <Field extends keyof Settings>(
    field: Field,
    parse: Parser<NonNullable<Settings[Field]>>,
  ): OptionBehaviour<Settings> => ({
    default: defaults[field],
    set: (settings, input, option) => {
      settings[field] = parse(option, input);
    },
  });
}

/** Like `fieldSetter`, but for the fields of the object `settings[part]`. */
export function partSetter<Settings, Part extends keyof Settings>(
  part: Part,
  defaults: Partial<Settings[Part]>,
) {
  return <Field extends keyof Settings[Part]>(
    field: Field,
    parse: Parser<NonNullable<Settings[Part][Field]>>,
  ): OptionBehaviour<Settings> => ({
    default: defaults[field],
    set: (settings, input, option) => {
      settings[part][field] = parse(option, input);
    },
  });
}

/** The parser for a flag that sets its field to true. */
export const enable = (): boolean => true;
/** The parser for a flag that sets its field to false. */
export const disable = (): boolean => false;

/** Formats options for `--help`, omitting those with no help text. The text starts at `column`. */
export function formatOptions(options: readonly Option<never>[], column?: number): string {
  const visible = options.filter(({ help }) => help !== "");
  return formatTable(
    visible.map(({ heading, help, default: value }) => [heading, help + formatDefault(value)]),
    column,
  );
}

function formatDefault(value: unknown): string {
  return typeof value === "string" || typeof value === "number" ? ` (default: ${value})` : "";
}

/**
 * Applies `args` to `settings` and returns the positional arguments. If `args` includes `--help`,
 * returns undefined and leaves `settings` untouched. Throws a UsageError on invalid arguments.
 */
export function parseOptions<Settings>(
  args: readonly string[],
  options: readonly Option<Settings>[],
  settings: Settings,
): readonly string[] | undefined {
  const tokens = tokenize(args, [...options, HELP_OPTION]);
  const values = groupByName(tokens);
  if (values.has("help")) return undefined;
  applyOptions(options, values, settings);
  return values.get(POSITIONAL) ?? [];
}

/** Splits `args` at the first `--`, into the command's own arguments and those for the node. */
export function splitNodeArgs(args: readonly string[]): {
  readonly commandArgs: readonly string[];
  readonly nodeArgs: readonly string[];
} {
  const separator = args.indexOf("--");
  if (separator < 0) return { commandArgs: args, nodeArgs: [] };
  return { commandArgs: args.slice(0, separator), nodeArgs: args.slice(separator + 1) };
}

/** Throws a UsageError if there are any positional arguments. */
export function rejectPositionals(positionals: readonly string[]): void {
  if (positionals.length > 0) {
    throw new UsageError(`unexpected argument "${positionals.join(" ")}"`);
  }
}

/** Accepted by every command. */
export const HELP_OPTION: Option<unknown> = defineOption("-h, --help", "");

/** The token name of a positional argument. */
export const POSITIONAL = "";

/** An option with its value, or a positional argument. */
export interface Token {
  readonly name: string;
  /** Empty for a flag. */
  readonly value: string;
  /** The command-line arguments that make up this token, exactly as typed. */
  readonly args: readonly string[];
}

/**
 * Splits `args` into tokens. Throws a UsageError for an unknown option. The error message ends with
 * the hint that `hintFor` returns for that option. If there is no hint, the message suggests
 * options with similar names.
 */
export function tokenize(
  args: readonly string[],
  options: readonly Option<never>[],
  hintFor: (name: string) => string | undefined = () => undefined,
): readonly Token[] {
  const known: NonNullable<ParseArgsConfig["options"]> = Object.fromEntries(
    options.map(({ name, short, isFlag }) => [
      name,
      {
        type: isFlag ? "boolean" : "string",
        multiple: true,
        ...(short !== undefined && { short }),
      },
    ]),
  );
  args.forEach(rejectTypographicCharacters);
  const config = { args: [...args], options: known, allowPositionals: true, tokens: true } as const;
  for (const token of parseArgs({ ...config, strict: false }).tokens) {
    if (token.kind !== "option" || Object.hasOwn(known, token.name)) continue;
    const hint = hintFor(token.name) ?? suggestOptions(token.name, options);
    throw new UsageError(`unknown option ${token.rawName}${hint}`);
  }
  return asUsageError(String, () => parseArgs(config)).tokens.map((token): Token => {
    const raw = args.slice(token.index, token.index + 1);
    if (token.kind !== "option") return { name: POSITIONAL, value: raw.join(), args: raw };
    const { name, value = "", inlineValue, index } = token;
    return { name, value, args: inlineValue === false ? args.slice(index, index + 2) : raw };
  });
}

/**
 * Rejects typographic dashes, curly quotes and non-breaking spaces. Commands that are copied from
 * web pages and word processors often contain these characters.
 */
function rejectTypographicCharacters(arg: string): void {
  const [, dashes, name = ""] = /^(-?[‐-―−]+-?)(\w[\w-]*)/u.exec(arg) ?? [];
  if (dashes !== undefined) {
    const corrected = name.length === 1 ? `-${name}` : `--${name}`;
    throw new UsageError(`"${arg}" starts with a typographic dash; type ${corrected}`);
  }
  if (/^(?:--[\w-]+=)?[“”„‘’«»]/u.test(arg)) {
    throw new UsageError(`"${arg}" starts with a typographic quote; type ' or " instead`);
  }
  if (/^-[\w-]+\u00a0|\u00a0-/u.test(arg)) {
    throw new UsageError(`"${arg}" contains a non-breaking space; type a regular space instead`);
  }
}

/** Suggests the options listed by `--help` that start with the first three characters of `name`. */
function suggestOptions(name: string, options: readonly Option<never>[]): string {
  const similar = options.filter(
    ({ help, name: known }) => help !== "" && known.startsWith(name.slice(0, 3)),
  );
  return similar.length > 0
    ? `; did you mean ${similar.map(({ name }) => `--${name}`).join(" or ")}?`
    : "";
}

/** Every value given for each option, in order. A flag's value is "". */
export type OptionValues = ReadonlyMap<string, readonly string[]>;

export function groupByName(tokens: readonly Token[]): OptionValues {
  const byName = Map.groupBy(tokens, ({ name }) => name);
  return new Map([...byName].map(([name, group]) => [name, group.map(({ value }) => value)]));
}

/** Applies options in the order of `options`, so that an option can depend on earlier options. */
export function applyOptions<Settings>(
  options: readonly Option<Settings>[],
  values: OptionValues,
  settings: Settings,
): void {
  for (const { name, isList, set } of options) {
    const inputs = values.get(name);
    const input = isList ? inputs?.join(",") : inputs?.at(-1);
    if (input !== undefined) set?.(settings, input, name);
  }
}
