/** Prints EDN, either on one line as Clojure's `pr` does, or indented as in results.edn. */

import { SharedVector } from "./long-lists.ts";
import { EdnList, EdnMap, EdnSet, Float, Keyword, Tagged, isVector, type Edn } from "./types.ts";

/** Prints a value so that it round-trips through `readEdn`. */
export function writeEdn(value: Edn): string {
  return write(value, true);
}

/** Prints a value for display, like Clojure's `print`: strings are not quoted. */
export function displayEdn(value: Edn): string {
  return write(value, false);
}

function write(value: Edn, quotesStrings: boolean): string {
  if (value === null) return "nil";
  if (typeof value === "number" || typeof value === "boolean") return `${value}`;
  if (typeof value === "string") return quotesStrings ? JSON.stringify(value) : value;
  if (typeof value === "bigint") return `${value}${BigInt.asIntN(64, value) === value ? "" : "N"}`;
  if (isVector(value)) return `[${writeItems(value, quotesStrings)}]`;
  if (value instanceof SharedVector) return `[${value.text}]`;
  if (value instanceof Keyword) return `:${value.name}`;
  if (value instanceof EdnMap) {
    const entries = value.entries.map(
      ([key, item]) => `${write(key, quotesStrings)} ${write(item, quotesStrings)}`,
    );
    return `{${entries.join(", ")}}`;
  }
  if (value instanceof EdnList) return `(${writeItems(value.items, quotesStrings)})`;
  if (value instanceof EdnSet) return `#{${writeItems(value.items, quotesStrings)}}`;
  if (value instanceof Tagged) return `${tagPrefix(value)}${write(value.value, quotesStrings)}`;
  if (value instanceof Float) return writeFloat(value.value);
  return value.name;
}

function writeItems(items: readonly Edn[], quotesStrings: boolean): string {
  // The values of read operations are long lists of integers. `join` formats such a list four times
  // as fast as a loop does.
  if (items.every((item) => typeof item === "number")) return items.join(" ");
  return items.map((item) => write(item, quotesStrings)).join(" ");
}

/**
 * Returns `#tag`, followed by a space unless the value is a vector, a map or a list. A set is also
 * bracketed, but without the space its leading `#` would be read as part of the tag.
 */
function tagPrefix({ tag, value }: Tagged): string {
  const hasBracket = isVector(value) || value instanceof EdnMap || value instanceof EdnList;
  return hasBracket ? `#${tag}` : `#${tag} `;
}

/**
 * Formats a float as Java does. The result always has a decimal point. It also has an exponent if
 * the value's magnitude is non-zero and outside [0.001, 10^7).
 */
function writeFloat(value: number): string {
  if (Number.isNaN(value)) return "##NaN";
  if (!Number.isFinite(value)) return value > 0 ? "##Inf" : "##-Inf";
  if (Object.is(value, -0)) return "-0.0";
  const size = Math.abs(value);
  if (size === 0 || (size >= 1e-3 && size < 1e7)) {
    return Number.isInteger(value) ? `${value}.0` : `${value}`;
  }
  const [digits = "", exponent = ""] = value.toExponential().split("e");
  return `${digits.includes(".") ? digits : `${digits}.0`}E${exponent.replace("+", "")}`;
}

/**
 * The default line width of fipp, the pretty-printer that Jepsen uses. Any commas and closing
 * brackets that follow a collection do not count towards the width.
 */
const WIDTH_COLUMNS = 70;

/**
 * Pretty-prints a value like fipp, to match Jepsen's results.edn byte for byte. A collection stays
 * on one line if it fits; otherwise its items are aligned one per line. `column` is the zero-based
 * starting column. The result has no trailing newline.
 */
export function prettyEdn(value: Edn, column = 0): string {
  const line = writeEdn(value);
  if (column + line.length <= WIDTH_COLUMNS) return line;
  const items = (open: string, all: readonly Edn[], close: string): string => {
    const inside = column + open.length;
    const texts = all.map((item) => prettyEdn(item, inside));
    return `${open}${texts.join(`\n${" ".repeat(inside)}`)}${close}`;
  };
  if (isVector(value)) return items("[", value, "]");
  if (value instanceof EdnList) return items("(", value.items, ")");
  if (value instanceof EdnSet) return items("#{", value.items, "}");
  if (value instanceof Tagged) {
    const prefix = tagPrefix(value);
    return prefix + prettyEdn(value.value, column + prefix.length);
  }
  if (!(value instanceof EdnMap)) return line;
  const entries = value.entries.map(([key, item]) => {
    const text = `${prettyEdn(key, column + 1)} `;
    const isMultiline = text.includes("\n");
    const start = isMultiline ? text.length - text.lastIndexOf("\n") - 1 : column + 1 + text.length;
    return text + prettyEdn(item, start);
  });
  return `{${entries.join(`,\n${" ".repeat(column + 1)}`)}}`;
}
