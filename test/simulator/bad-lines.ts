/**
 * Generates bad input by mutating the lines that a node has received. There are two kinds of bad
 * input. "Garbage" is malformed, and the node must reject it. "Lies" are well-formed messages with
 * wrong contents.
 */

import { isClient } from "../../src/node/message.ts";
import { type Random } from "../../src/harness/run/random.ts";
import { isRecord } from "../support/json.ts";

export type BadLineKind = "none" | "garbage" | "lies";

/**
 * The client ID that appears as the sender of a bad line, unless the line claims to come from a
 * node. Replies to this client are discarded.
 */
export const BAD_CLIENT = "c999999";

/** Number of recent lines kept as material for mutation. */
const MAX_RECENT_LINES = 100;

/** One line in this many is followed by garbage. */
const GARBAGE_ODDS = 10;
const LIES_PER_LINE = 3;

/**
 * The limit on lies per node. Lies trigger messages, which trigger more lies, so without a limit
 * the run would never end.
 */
const MAX_LIES = 1000;
const MAX_MUTATIONS_PER_LIE = 4;

/**
 * A mutation that repeats an array element usually adds one copy. One such mutation in this many
 * adds a thousand copies instead.
 */
const FLOOD_ODDS = 200;

const NUMBERS = [0, 1, 2, 7, 999, 2 ** 30, 2 ** 31, 2 ** 53 - 1, 2 ** 53, 1e308, -0, -1, 0.5];
const STRINGS = ["", "n1", "x".repeat(1000), "__proto__", "\u2028", "\ud800", "\0", "1e400"];

export class BadLines {
  readonly #kind: BadLineKind;
  readonly #random: Random;
  readonly #recent: string[] = [];
  #lieCount = 0;

  constructor(kind: BadLineKind, random: Random) {
    this.#kind = kind;
    this.#random = random;
  }

  /** Returns the bad lines to inject after a genuine one. */
  after(line: string): string[] {
    if (this.#kind === "none") return [];
    const random = this.#random;
    const recent = this.#recent;
    if (recent.length === MAX_RECENT_LINES) recent.shift();
    recent.push(line);
    if (this.#kind === "garbage") {
      return random.below(GARBAGE_ODDS) === 0 ? [makeGarbage(random, random.pick(recent))] : [];
    }
    if (this.#lieCount >= MAX_LIES) return [];
    this.#lieCount += LIES_PER_LINE;
    return Array.from({ length: LIES_PER_LINE }, () => makeLie(random, random.pick(recent)));
  }
}

function makeGarbage(random: Random, line: string): string {
  return random.pick([
    line.slice(0, random.below(line.length)),
    line + line,
    JSON.stringify([line]),
    line.replace(/"type":"\w+"/u, '"type":5').replace(/"msg_id":\d+/u, '"msg_id":"x"'),
    fromBadClient({ type: "broadcast" }),
    fromBadClient({ type: "nonsense" }),
    fromBadClient({}),
  ]);
}

function fromBadClient(body: object): string {
  return JSON.stringify({ src: BAD_CLIENT, dest: "n1", body: { msg_id: 1, ...body } });
}

/** Copies a message, and changes, removes, repeats or overwrites some parts of the copy's body. */
function makeLie(random: Random, line: string): string {
  const message: unknown = JSON.parse(line);
  if (!isRecord(message)) throw new Error(`Not a message: ${line}`);
  for (let remaining = 1 + random.below(MAX_MUTATIONS_PER_LIE); remaining > 0; remaining--) {
    mutate(random, message["body"]);
  }
  if (isClient(String(message["src"]))) message["src"] = BAD_CLIENT;
  return JSON.stringify(message).toWellFormed();
}

/** Mutates one random field or element, at any depth. */
function mutate(random: Random, parent: unknown): void {
  if (typeof parent !== "object" || parent === null) return;
  const keys = Object.keys(parent);
  if (keys.length === 0) return;
  const key = random.pick(keys);
  const child: unknown = Reflect.get(parent, key);
  if (typeof child === "object" && child !== null && random.below(4) > 0) mutate(random, child);
  else if (Array.isArray(parent) && random.below(4) === 0) {
    const copies = random.below(FLOOD_ODDS) === 0 ? 1000 : 1;
    parent.push(...Array.from({ length: copies }, () => child));
  } else {
    const kind = random.below(8);
    if (kind === 0) Reflect.deleteProperty(parent, key);
    else if (kind === 1) Reflect.set(parent, random.pick(keys), child);
    else Reflect.set(parent, key, replacement(random, child));
  }
}

/** Returns a replacement value, usually of the same type. */
function replacement(random: Random, child: unknown): unknown {
  const keepsType = random.below(4) > 0;
  if (typeof child === "number" && keepsType) {
    return random.pick([child + 1, child - 1, random.below(1000), random.pick(NUMBERS)]);
  }
  if (typeof child === "string" && keepsType) return random.pick(STRINGS);
  return random.pick([random.pick(NUMBERS), random.pick(STRINGS), null, true, [], {}]);
}
