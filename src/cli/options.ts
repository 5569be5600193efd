/**
 * The options of all commands: a row each, which says how help shows it, what its text means and what
 * it sets. Parsing, help and messages follow from the rows.
 */

import { parseArgs, type ParseArgsConfig } from "node:util";
import { formatTable } from "./text.ts";
import { asUsageError, UsageError, type Parser } from "./option-values.ts";

/** What an option does. */
export interface OptionBehaviour<Settings> {
  /** Shown by help if it is a text or a number. */
  readonly default?: unknown;
  /** Whether all of several count, and not only the last. */
  readonly isList?: boolean;
  /** Whether the command that repeats a test leaves it out. */
  readonly omitFromRepeat?: boolean;
  /** Throws a UsageError. A flag is given as the empty text. */
  readonly set?: (settings: Settings, input: string, option: string) => void;
}

export interface Option<Settings> extends OptionBehaviour<Settings> {
  readonly name: string;
  readonly short: string | undefined;
  readonly isFlag: boolean;
  readonly heading: string;
  readonly help: string;
}

/** A row of the help, `-w, --workload NAME`, and what it does. Without a text help does not show it. */
export function defineOption<Settings>(
  heading: string,
  help: string,
  behaviour: OptionBehaviour<Settings> = {},
): Option<Settings> {
  const [, short, name, value] = /^(?:-(\w), )?--(\S+)(?: (.+))?$/u.exec(heading) ?? [];
  if (name === undefined) throw new Error(`Malformed option heading: ${heading}`);
  return { name, short, isFlag: value === undefined, heading, help, ...behaviour };
}

/** Returns what makes the effect of an option that sets one field of the settings. */
export function fieldSetter<Settings>(defaults: Partial<Settings> = {}) {
  return <Field extends keyof Settings>(
    field: Field,
    parse: Parser<NonNullable<Settings[Field]>>,
  ): OptionBehaviour<Settings> => ({
    default: defaults[field],
    set: (settings, input, option) => void (settings[field] = parse(option, input)),
  });
}

export const enable = (): boolean => true;
export const disable = (): boolean => false;

/** The lines of help on these options. */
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
 * Sets what the arguments say, and returns those that are no options. Returns undefined, and sets
 * nothing, if they ask for help. Throws a UsageError.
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

/** Throws a UsageError if a command that takes only options was given more. */
export function rejectPositionals(positionals: readonly string[]): void {
  if (positionals.length > 0) {
    throw new UsageError(`unexpected argument "${positionals.join(" ")}"`);
  }
}

/** Every command has it. */
export const HELP_OPTION: Option<unknown> = defineOption("-h, --help", "");

/** The name of what is no option. */
export const POSITIONAL = "";

/** An option with what it was given, or an argument. */
export interface Token {
  readonly name: string;
  /** The empty text for a flag. */
  readonly value: string;
  /** The arguments that made it, as they were typed. */
  readonly args: readonly string[];
}

/** Throws a UsageError. `hintOn` may say where an option belongs that is not among these. */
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

/** Dashes, quotes and spaces that pages and word processors put in place of those of the keyboard. */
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

/** Suggests options that begin alike. */
function suggestOptions(name: string, options: readonly Option<never>[]): string {
  const similar = options.filter(
    ({ help, name: known }) => help !== "" && known.startsWith(name.slice(0, 3)),
  );
  return similar.length > 0
    ? `; did you mean ${similar.map(({ name }) => `--${name}`).join(" or ")}?`
    : "";
}

/** By name: what was given, once or several times. A flag is given as the empty text. */
export type OptionValues = ReadonlyMap<string, readonly string[]>;

export function groupByName(tokens: readonly Token[]): OptionValues {
  const byName = Map.groupBy(tokens, ({ name }) => name);
  return new Map([...byName].map(([name, group]) => [name, group.map(({ value }) => value)]));
}

/** In the order of the rows: those that come later may look at what earlier ones have set. */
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
