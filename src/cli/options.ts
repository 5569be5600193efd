/**
 * The options of all commands: a row each, which says how help shows it, what its text means and what
 * it sets. Parsing, help and messages follow from the rows.
 */

import { parseArgs, type ParseArgsConfig } from "node:util";
import { table } from "./text.ts";
import { refusing, UsageError, type Read } from "./option-values.ts";

/** What an option does. */
export interface Effect<Settings> {
  /** Shown by help if it is a text or a number. */
  readonly default?: unknown;
  /** Whether all of several count, and not only the last. */
  readonly isList?: boolean;
  /** Whether the command that repeats a test leaves it out. */
  readonly isNotRepeated?: boolean;
  /** Throws a UsageError. A flag is given as the empty text. */
  readonly set?: (settings: Settings, given: string, option: string) => void;
}

export interface Option<Settings> extends Effect<Settings> {
  readonly name: string;
  readonly short: string | undefined;
  readonly isFlag: boolean;
  readonly heading: string;
  readonly help: string;
}

/** A row of the help, `-w, --workload NAME`, and what it does. Without a text help does not show it. */
export function row<Settings>(
  heading: string,
  help: string,
  effect: Effect<Settings> = {},
): Option<Settings> {
  const [, short, name, value] = /^(?:-(\w), )?--(\S+)(?: (.+))?$/u.exec(heading) ?? [];
  if (name === undefined) throw new Error(`Malformed option heading: ${heading}`);
  return { name, short, isFlag: value === undefined, heading, help, ...effect };
}

/** Returns what makes the effect of an option that sets one field of the settings. */
export function setterOf<Settings>(defaults: Partial<Settings> = {}) {
  return <Field extends keyof Settings>(
    field: Field,
    read: Read<NonNullable<Settings[Field]>>,
  ): Effect<Settings> => ({
    default: defaults[field],
    set: (settings, given, option) => void (settings[field] = read(option, given)),
  });
}

export const yes = (): boolean => true;
export const no = (): boolean => false;

/** The lines of help on these options. */
export function helpOn(options: readonly Option<never>[], column?: number): string {
  const shown = options.filter(({ help }) => help !== "");
  return table(
    shown.map(({ heading, help, default: value }) => [heading, help + defaultText(value)]),
    column,
  );
}

function defaultText(value: unknown): string {
  return typeof value === "string" || typeof value === "number" ? ` (default: ${value})` : "";
}

/**
 * Sets what the arguments say, and returns those that are no options. Returns undefined, and sets
 * nothing, if they ask for help. Throws a UsageError.
 */
export function readOptions<Settings>(
  args: readonly string[],
  options: readonly Option<Settings>[],
  settings: Settings,
): readonly string[] | undefined {
  const words = parseWords(args, [...options, HELP_OPTION]);
  const given = toGiven(words);
  if (given.has("help")) return undefined;
  setAll(options, given, settings);
  return given.get(ARGUMENT) ?? [];
}

/** Throws a UsageError if a command that takes only options was given more. */
export function refuseOthers(others: readonly string[]): void {
  if (others.length > 0) {
    throw new UsageError(`unexpected argument "${others.join(" ")}"`);
  }
}

/** Every command has it. */
export const HELP_OPTION: Option<unknown> = row("-h, --help", "");

/** The name of what is no option. */
export const ARGUMENT = "";

/** An option with what it was given, or an argument. */
export interface Word {
  readonly name: string;
  /** The empty text for a flag. */
  readonly value: string;
  /** The arguments that made it, as they were typed. */
  readonly args: readonly string[];
}

/** Throws a UsageError. `hintOn` may say where an option belongs that is not among these. */
export function parseWords(
  args: readonly string[],
  options: readonly Option<never>[],
  hintOn: (name: string) => string | undefined = () => undefined,
): readonly Word[] {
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
  args.forEach(refusePasted);
  const config = { args: [...args], options: known, allowPositionals: true, tokens: true } as const;
  for (const token of parseArgs({ ...config, strict: false }).tokens) {
    if (token.kind !== "option" || Object.hasOwn(known, token.name)) continue;
    const hint = hintOn(token.name) ?? namesLike(token.name, options);
    throw new UsageError(`unknown option ${token.rawName}${hint}`);
  }
  return refusing(String, () => parseArgs(config)).tokens.map((token): Word => {
    const own = args.slice(token.index, token.index + 1);
    if (token.kind !== "option") return { name: ARGUMENT, value: own.join(), args: own };
    const { name, value = "", inlineValue, index } = token;
    return { name, value, args: inlineValue === false ? args.slice(index, index + 2) : own };
  });
}

/** Dashes, quotes and spaces that pages and word processors put in place of those of the keyboard. */
function refusePasted(arg: string): void {
  const [, dashes, name = ""] = /^(-?[‐-―−]+-?)(\w[\w-]*)/u.exec(arg) ?? [];
  if (dashes !== undefined) {
    const right = name.length === 1 ? `-${name}` : `--${name}`;
    throw new UsageError(`"${arg}" starts with a typographic dash; type ${right}`);
  }
  if (/^(?:--[\w-]+=)?[“”„‘’«»]/u.test(arg)) {
    throw new UsageError(`"${arg}" starts with a typographic quote; type ' or " instead`);
  }
  if (/^-[\w-]+\u00a0|\u00a0-/u.test(arg)) {
    throw new UsageError(`"${arg}" contains a non-breaking space; type a regular space instead`);
  }
}

/** Suggests options that begin alike. */
function namesLike(name: string, options: readonly Option<never>[]): string {
  const near = options.filter(
    ({ help, name: known }) => help !== "" && known.startsWith(name.slice(0, 3)),
  );
  return near.length > 0
    ? `; did you mean ${near.map(({ name }) => `--${name}`).join(" or ")}?`
    : "";
}

/** By name: what was given, once or several times. A flag is given as the empty text. */
export type Given = ReadonlyMap<string, readonly string[]>;

export function toGiven(words: readonly Word[]): Given {
  const byName = Map.groupBy(words, ({ name }) => name);
  return new Map([...byName].map(([name, same]) => [name, same.map(({ value }) => value)]));
}

/** In the order of the rows: those that come later may look at what earlier ones have set. */
export function setAll<Settings>(
  options: readonly Option<Settings>[],
  given: Given,
  settings: Settings,
): void {
  for (const { name, isList, set } of options) {
    const texts = given.get(name);
    const text = isList ? texts?.join(",") : texts?.at(-1);
    if (text !== undefined) set?.(settings, text, name);
  }
}
