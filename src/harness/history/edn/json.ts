/**
 * Converts between JSON (messages) and EDN (histories). As in Maelstrom, arrays become vectors and
 * objects become maps, and only the top-level keys of a message body become keywords.
 */

import { parseNumber } from "./read.ts";
import { SharedVector } from "./long-lists.ts";
import {
  EdnMap,
  EdnSymbol,
  Float,
  Keyword,
  Tagged,
  getItems,
  type Edn,
  type EdnEntry,
} from "./types.ts";
import { writeEdn } from "./write.ts";

export type Json =
  null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/**
 * Converts a parsed JSON value to EDN. The value may also contain bigints, `JSON.rawJSON` numbers
 * and SharedVectors. Throws TypeError for anything else.
 */
export function fromJson(value: unknown): Edn {
  if (value === null || typeof value === "boolean" || typeof value === "string") return value;
  if (typeof value === "bigint" || typeof value === "number") return fromNumber(value);
  if (Array.isArray(value)) return value.map(fromJson);
  if (value instanceof SharedVector) return value;
  if (typeof value !== "object") throw new TypeError(`Not a JSON value: ${typeof value}`);
  if (isRawJson(value)) return parseNumber(value.rawJSON) ?? null;
  return new EdnMap(Object.entries(value).map(([key, item]): EdnEntry => [key, fromJson(item)]));
}

export function fromBody(body: { readonly [key: string]: unknown }): EdnMap {
  return new EdnMap(
    Object.entries(body).map(([key, item]): EdnEntry => [fromKey(key), fromJson(item)]),
  );
}

function isRawJson(value: object): value is { readonly rawJSON: string } {
  return JSON.isRawJSON(value);
}

function fromNumber(value: number | bigint): Edn {
  const number = Number(value);
  if (Number.isSafeInteger(number)) return number === 0 ? 0 : number;
  if (typeof value === "bigint") return value;
  // `JSON.parse` does not reveal whether a number was written as an integer or as a float. Treat a
  // whole number as an integer if it fits in a Java long.
  return Number.isInteger(value) && Math.abs(value) < 2 ** 63 ? BigInt(value) : new Float(value);
}

/** Converts a key to a keyword. A key that is not a valid keyword name stays a string. */
function fromKey(key: string): Edn {
  return /^[^\s,"();[\]{}\\\p{Cc}]+$/u.test(key) ? Keyword.of(key) : key;
}

/**
 * Converts a value to the form that it has in results.json. Keywords become strings without the
 * colon. An integer becomes a string if a double cannot hold it exactly. Symbols, NaN and the
 * infinities also become strings, because JSON cannot represent them.
 */
export function toJson(value: Edn): Json {
  if (value === null || typeof value === "boolean" || typeof value === "string") return value;
  if (typeof value === "number") return value;
  if (typeof value === "bigint") return fromBigInt(value);
  if (value instanceof Float) return Number.isFinite(value.value) ? value.value : writeEdn(value);
  if (value instanceof Keyword || value instanceof EdnSymbol) return value.name;
  if (value instanceof Tagged) return toJson(value.value);
  if (value instanceof EdnMap) return toJsonObject(value);
  return (getItems(value) ?? []).map(toJson);
}

/** Like `toJson`, but rounds a large integer to a double, as `JSON.parse` does. */
export function toRoundedJson(value: Edn): Json {
  if (typeof value === "bigint") return Number(value);
  if (!(value instanceof EdnMap)) return getItems(value)?.map(toRoundedJson) ?? toJson(value);
  return Object.fromEntries(value.entries.map(([key, item]) => [toKey(key), toRoundedJson(item)]));
}

/** Serialises a value as JSON, the way it appears in a message. */
export function toJsonString(value: Edn): string {
  return JSON.stringify(toJson(value));
}

/**
 * Converts a map to an object. Distinct keys, such as :a and "a", can become the same property. The
 * last such entry wins.
 */
export function toJsonObject({ entries }: EdnMap): { readonly [key: string]: Json } {
  return Object.fromEntries(entries.map(([key, item]) => [toKey(key), toJson(item)]));
}

function fromBigInt(value: bigint): Json {
  const number = Number(value);
  return BigInt(number) === value ? number : `${value}`;
}

function toKey(key: Edn): string {
  if (typeof key === "string") return key;
  return key instanceof Keyword ? key.name : writeEdn(key);
}
