/**
 * What a node may write: `{"src", "dest", "body"}` and, since Maelstrom allows it, an `id`, which
 * it replaces (process.clj and net.clj, `parse-msg` and `check-message`). What Maelstrom accepts is
 * accepted here, too, but with a warning where it is odd.
 */

import { messageOf } from "../../node/errors.ts";
import { isObject, memberText } from "../../node/json.ts";
import { isClient } from "../../node/message.ts";
import { cutBelow, LEVELS_AT_MOST } from "../../node/nesting.ts";
import { endOfString, endOfValue } from "../../node/scan.ts";
import { makeListReader, SharedVector } from "../history/edn.ts";
import { type PacketContent } from "./network.ts";
import { excerpt } from "../history/text.ts";

export interface WireMessage {
  readonly src: string;
  readonly dest: string;
  /** The body as the node wrote it, so that numbers such as 1.0 keep their spelling. */
  readonly body: string;
  readonly content: PacketContent;
  /** What Maelstrom silently accepts although it is odd, if anything. */
  readonly oddity: Oddity | undefined;
}

export interface Oddity {
  readonly kind: "rest-of-line" | "control-character" | "empty-body";
  /** To follow "Node n1 wrote". */
  readonly text: string;
}

const KEYS: ReadonlySet<string> = new Set(["id", "src", "dest", "body"]);

/** Throws a BadLine if the line is no message. */
export function parseWire(line: string): WireMessage {
  const first = readFirst(line);
  const { value: envelope, text } = first;
  if (!isObject(envelope)) throw new BadLine("expected a JSON object");
  for (const key of Object.keys(envelope)) {
    if (!KEYS.has(key)) {
      throw new BadLine(`unexpected key "${key}" (a message has only src, dest and body)`);
    }
  }
  const { src, dest, body } = envelope;
  if (typeof src !== "string") throw new BadLine(`src must be a string, ${butIs(src)}`);
  if (typeof dest !== "string") throw new BadLine(`dest must be a string, ${butIs(dest)}`);
  // Maelstrom replaces the id of a node, but looks at it.
  const hasId = Object.hasOwn(envelope, "id");
  if (hasId && !Number.isInteger(envelope["id"])) {
    throw new BadLine(`id must be an integer, ${butIs(envelope["id"])}`);
  }
  const oddity = oddityOf(first, body);
  if (isEmpty(body)) return { src, dest, body: "{}", content: {}, oddity };
  if (!isObject(body)) throw new BadLine(`body must be an object, ${butIs(body)}`);
  const plain = hasId ? undefined : plainBody(text, src, dest);
  return { src, dest, body: plain ?? memberText(text, ["body"]) ?? "", content: body, oddity };
}

/** Clojure walks over each of these as over a map without entries. */
function isEmpty(body: unknown): boolean {
  return (body ?? "") === "" || (Array.isArray(body) && body.length === 0);
}

function oddityOf({ rest, hadControls }: FirstValue, body: unknown): Oddity | undefined {
  if (rest !== "") {
    const text =
      "extra text after a message. Like Maelstrom, eddy reads the first JSON object on a line and " +
      `ignores the rest. Ignored text:\n    ${excerpt(rest)}`;
    return { kind: "rest-of-line", text: `${text}\nFull line:` };
  }
  if (hadControls) {
    const text =
      "unescaped control characters in a string. Maelstrom accepts this, but it is invalid JSON " +
      "and other parsers reject it:";
    return { kind: "control-character", text };
  }
  if (!isEmpty(body)) return undefined;
  const text =
    `a message whose body should be an object, ${butIs(body)}. Like Maelstrom, eddy treats it as an ` +
    "empty object:";
  return { kind: "empty-body", text };
}

/** A line as a node gets it, its keys in Maelstrom's order; without an id as a node writes it. */
export function wireLine(src: string, dest: string, body: string, id?: number): string {
  return `${JSON.stringify({ id, src, dest }).slice(0, -1)},"body":${body}}`;
}

function butIs(value: unknown): string {
  return value === undefined ? "but is missing" : `but is ${JSON.stringify(value)}`;
}

/** Most lines have the keys in this order and no white space: then there is nothing to search. */
function plainBody(line: string, src: string, dest: string): string | undefined {
  const head = `{"src":"${src}","dest":"${dest}","body":`;
  const isPlain =
    line.startsWith(head) && line.endsWith("}}") && !line.includes('"body"', head.length);
  return isPlain ? line.slice(head.length, -1) : undefined;
}

/** Whole strings without escapes and what is between them, so that the list is in none. */
const HEAD = /^(?:[^"\\]*"[^"\\]*")*\s*:\s*\[$/u;

/**
 * Reads the lines of nodes. Throws a BadLine if one is no message. A long list of integers that a node
 * shows to a client under this key is a SharedVector: only what it has more than the last one is parsed.
 */
export function makeMessageReader(
  key: string | undefined,
): (name: string, line: string) => WireMessage {
  const readList = makeListReader<string>(/^\s*,(?=\s*[-\d])/u, (items) =>
    JSON.parse(`[${items}]`),
  );

  /** Undefined unless the list stands under the key, and all else is plain. */
  function readLong(name: string, line: string): WireMessage | undefined {
    const isShown = (head: string): boolean => HEAD.test(head) && head.includes(`"${key}"`);
    const long = readList(line, (head) => (isShown(head) ? name : undefined));
    if (key === undefined || long === undefined || long.list.length === 0) return undefined;
    const { list, short } = long;
    const message = parseWire(short);
    const { dest, body, content, oddity } = message;
    const isPlain = isClient(dest) && oddity === undefined && isExact(body);
    const isOnce = Array.isArray(content[key]) && short.split(`"${key}"`).length === 2;
    if (!isPlain || !isOnce) return undefined;
    const start = short.indexOf(body);
    const whole = line.slice(start, start + body.length - short.length);
    return { ...message, body: whole, content: { ...content, [key]: list } };
  }

  return (name, line) => {
    try {
      const message = readLong(name, line);
      if (message !== undefined) return message;
    } catch {
      // What is wrong with the whole line is said below.
    }
    return parseWire(line);
  };
}

interface FirstValue {
  readonly value: unknown;
  /** Its text, as valid JSON. */
  readonly text: string;
  /** What follows it on the line, without white space at the ends. */
  readonly rest: string;
  /** Whether control characters stood in its strings; in `text` they are escaped. */
  readonly hadControls: boolean;
}

/** The text says what is wrong with a line. */
export class BadLine extends Error {
  override readonly name = "BadLine";
}

/** An escape, or a control character, which may not stand in a string, but Jackson lets it. */
const ESCAPES_AND_CONTROLS = /\\[^]|[^ -\u{10ffff}]/gu;

const LONG_LENGTH = 1024 * 1024;

/**
 * Reads JSON as Maelstrom's parser does (Jackson 2.17, as Cheshire 5.13 sets it). It takes the first
 * value of a line and looks at nothing behind it, it lets control characters stand in strings, it
 * goes no deeper than a thousand levels, and it tells 1.0 from 1. `JSON.parse` does none of this,
 * but it reads nearly every line as Jackson does, and faster, so it is asked first. Throws a BadLine
 * where Jackson throws.
 */
export function readFirst(line: string): FirstValue {
  // To parse a long line of brackets takes gigabytes.
  if (line.length > LONG_LENGTH) refuseDepth(line);
  const first = readWhole(line) ?? readObject(line);
  refuseDepth(first.text);
  return first;
}

function refuseDepth(text: string): void {
  if (cutBelow(LEVELS_AT_MOST, text) === text) return;
  throw new BadLine(`JSON nested more than ${LEVELS_AT_MOST} levels deep`);
}

function readWhole(line: string): FirstValue | undefined {
  try {
    return { value: JSON.parse(line), text: line, rest: "", hadControls: false };
  } catch {
    return undefined;
  }
}

/** The object that a line begins with. */
function readObject(line: string): FirstValue {
  const start = line.search(/[^ \t\r\n]/u);
  if (start < 0) throw new BadLine("the line is empty");
  const end = line[start] === "{" ? endOfValue(line, start) : line.length;
  const text = withControlsEscaped(line.slice(start, end));
  try {
    const value: unknown = JSON.parse(text);
    const hadControls = text.length > end - start;
    return { value, text, rest: line.slice(end).trim(), hadControls };
  } catch (error) {
    throw new BadLine(`invalid JSON (${messageOf(error)})`, { cause: error });
  }
}

/** Escapes the control characters in the strings of a JSON text. */
function withControlsEscaped(text: string): string {
  let result = "";
  let copied = 0;
  for (let quote = text.indexOf('"'); quote >= 0; quote = text.indexOf('"', copied)) {
    const end = endOfString(text, quote);
    result +=
      text.slice(copied, quote) + text.slice(quote, end).replaceAll(ESCAPES_AND_CONTROLS, escaped);
    copied = end;
  }
  return result + text.slice(copied);
}

function escaped(found: string): string {
  return found.startsWith("\\") ? found : `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** The part of a number that makes it no integer in Java. A string may contain the same. */
const FLOAT = /\d[.eE]/u;

/** A float, or an integer of so many digits that no double may hold it. */
const INEXACT = /\d[.eE]|\d{16}/;

/** Whether `JSON.parse` keeps all numbers of this as they were written; false if unsure. */
export function isExact(text: string): boolean {
  return !INEXACT.test(text);
}

/**
 * The object that `JSON.parse` made of a text, but with raw JSON (`JSON.rawJSON`) for each number
 * that is written as a float, as 1.0 is not 1, and no integer, and for each integer beyond 2^53.
 */
export function withExactNumbers(parsed: PacketContent, text: string): PacketContent {
  // A long list was looked at when it was read.
  const hasLongList = Object.values(parsed).some((value) => value instanceof SharedVector);
  if (hasLongList || isExact(text)) return parsed;
  const exact: unknown = JSON.parse(text, (_key, part, context) => {
    if (typeof part !== "number") return part;
    const isExact = Number.isSafeInteger(part) && !FLOAT.test(context.source);
    return isExact ? part : JSON.rawJSON(context.source);
  });
  return isObject(exact) ? exact : parsed;
}
