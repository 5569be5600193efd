/**
 * A scenario: what is done to the nodes and the network at which time of the load, step by step. This
 * is its language, as `eddy test --scenario` takes it:
 *
 *     2s cut n1,n2 from rest; 6s heal; 7s kill n3; 9s restart n3
 *
 * A step is a time and an action. Steps stand on lines of their own, or have semicolons between
 * them; `#` begins a comment. The times count from the start of the load. Names and texts that hold
 * white space or punctuation stand in double quotes, as in JSON.
 */

import { type PacketContent } from "../network.ts";
import { excerpt } from "../../history/text.ts";

/** Plain JSON, in the order of the times. Steps of the same time are carried out as they stand. */
export type Scenario = readonly ScenarioStep[];

export type ScenarioStep = {
  /** Milliseconds since the start of the load. */
  readonly atMs: number;
} & ScenarioAction;

export type ScenarioAction =
  /** Messages between these nodes and the others are lost, in both directions. */
  | { readonly action: "cut"; readonly nodes: readonly string[]; readonly from: Others }
  /** What these nodes send to the others is lost. In the language: `cut n1 to n2`. */
  | { readonly action: "cut-one-way"; readonly nodes: readonly string[]; readonly to: Others }
  /** Each of these nodes is cut from all others, these included. */
  | { readonly action: "isolate"; readonly nodes: readonly string[] }
  | Drop
  /** Each message between nodes is lost, or arrives twice, with this probability. */
  | { readonly action: "lose" | "duplicate"; readonly probability: number }
  /** Ends all cuts, losses and duplicates of the scenario. */
  | { readonly action: "heal" }
  | { readonly action: "kill" | "restart" | "pause" | "resume"; readonly nodes: readonly string[] }
  /** A client of its own broadcasts this value at a node. */
  | { readonly action: "broadcast"; readonly value: ScenarioValue; readonly node: string }
  /** A client of its own sends a node a request with this body. */
  | { readonly action: "ask"; readonly node: string; readonly body: PacketContent };

/** The next message from one node to another is lost, or the one of this type with this number, from 1. */
interface Drop {
  readonly action: "drop";
  readonly src: string;
  readonly dest: string;
  readonly picked?: { readonly type: string; readonly count: number };
}

/** Names of nodes; or "rest": all nodes that the step does not name. */
type Others = readonly string[] | "rest";

/** What the history calls a request that is none of the workload: nobody knows what it did. */
export const ASK = "ask";

/** An integer or a text. One that the load broadcasts, too, is broadcast twice. */
export type ScenarioValue = number | string;

/** What is wrong with a scenario, and where. */
export class ScenarioError extends Error {
  override readonly name = "ScenarioError";
}

/** Without a choice for each character, since the engine gives up on some million of them. */
const TEXT = String.raw`"[^"\\\r\n]*(?:\\.[^"\\\r\n]*)*"`;
const NAME = String.raw`(?:${TEXT}|[^\s,;"]+)`;
const NAMES = String.raw`${NAME}(?:\s*,\s*${NAME})*`;

/** A comment with what is before it, or a text, in which a `#` begins none. */
const COMMENT = new RegExp(String.raw`(${TEXT}|^|[\s;,])(?:#[^\r\n]*)?`, "gu");
const STEP = new RegExp(String.raw`(?:${TEXT}|[^";\r\n]+|")+`, "gu");
const TIME = /^(\d+(?:\.\d+)?(?:e[+-]?\d+)?)(ms|s|m)(?!\S)\s*/u;

/** The words of an action, an example, and how to read what varies. */
type Form = readonly [words: string, example: string, read: ReadAction];
type ReadAction = (parts: readonly string[], nodes: readonly string[]) => ScenarioAction;

const FORMS: readonly Form[] = [
  [
    `cut (${NAMES}) from (${NAMES})`,
    "cut n1,n2 from rest",
    ([group = "", from = ""], nodes) => {
      return { action: "cut", nodes: namesIn(group, nodes), from: othersIn(from, group, nodes) };
    },
  ],
  [
    `cut (${NAMES}) to (${NAMES})`,
    "cut n1 to n2 (in one direction)",
    ([group = "", to = ""], nodes) => {
      const others = othersIn(to, group, nodes);
      return { action: "cut-one-way", nodes: namesIn(group, nodes), to: others };
    },
  ],
  onNodes("isolate"),
  [
    `drop (${NAME}) to (${NAME})`,
    "drop n1 to n2 (the next message)",
    ([src = "", dest = ""], nodes) => {
      return { action: "drop", src: nameIn(src, nodes), dest: nameIn(dest, nodes) };
    },
  ],
  [
    String.raw`drop (${NAME}) to (${NAME}) (${NAME}) (\d+)`,
    "drop n1 to n2 broadcast 3 (the third message of that type)",
    ([src = "", dest = "", type = "", count], nodes) => {
      const picked = { type: textIn(type), count: Number(count) };
      return { action: "drop", src: nameIn(src, nodes), dest: nameIn(dest, nodes), picked };
    },
  ],
  onMessages("lose"),
  onMessages("duplicate"),
  ["heal", "heal", () => ({ action: "heal" })],
  onNodes("kill"),
  onNodes("restart"),
  onNodes("pause"),
  onNodes("resume"),
  [
    String.raw`broadcast (-?\d+|${TEXT}) at (${NAME})`,
    'broadcast 1000 at n3 or broadcast "a string" at n3',
    ([value = "", node = ""], nodes) => {
      return { action: "broadcast", value: valueIn(value), node: nameIn(node, nodes) };
    },
  ],
  [
    String.raw`ask (${NAME}) (\{.*\})`,
    'ask n1 {"type":"read"}',
    ([node = "", body = ""], nodes) => {
      return { action: "ask", node: nameIn(node, nodes), body: bodyIn(body) };
    },
  ],
];

function bodyIn(given: string): PacketContent {
  try {
    return JSON.parse(given);
  } catch {
    throw new ScenarioError(`${given} is not valid JSON`);
  }
}

function onNodes(action: "isolate" | "kill" | "restart" | "pause" | "resume"): Form {
  const read: ReadAction = ([group = ""], nodes) => ({ action, nodes: namesIn(group, nodes) });
  return [`${action} (${NAMES})`, `${action} n3`, read];
}

function onMessages(action: "lose" | "duplicate"): Form {
  const read: ReadAction = ([given = ""]) => ({ action, probability: probabilityIn(given) });
  return [String.raw`${action} (\d*\.?\d+(?:e-\d+)?%?)`, `${action} 20%`, read];
}

/**
 * Reads a scenario for a test of these nodes. Throws a ScenarioError that shows the wrong step, and
 * says what would be right.
 */
export function parseScenario(text: string, nodes: readonly string[]): Scenario {
  const steps = text.replaceAll(COMMENT, "$1").match(STEP) ?? [];
  return inOrder(
    steps
      .map((step) => step.trim())
      .filter((step) => step !== "")
      .map((step, index) => parseStep(step, index + 1, nodes)),
  );
}

function parseStep(step: string, number: number, nodes: readonly string[]): ScenarioStep {
  const wrong = (why: string): ScenarioError =>
    new ScenarioError(`Step ${number} (${excerpt(step)}): ${why}`);
  const [time, digits, unit] = TIME.exec(step) ?? [];
  if (time === undefined) throw wrong("a step must start with a time, such as 2s or 1500ms");
  const words = step.slice(time.length);
  const verb = words.split(/\s/u)[0]?.toLowerCase();
  const forms = FORMS.filter(([pattern]) => pattern.split(" ")[0] === verb);
  if (forms.length === 0) {
    const verbs = new Set(FORMS.map(([pattern]) => pattern.split(" ")[0]));
    throw wrong(`unknown action; expected one of ${[...verbs].join(", ")}`);
  }
  for (const [pattern, , read] of forms) {
    const parts = new RegExp(`^${pattern.replaceAll(" ", String.raw`\s+`)}$`, "iu").exec(words);
    if (parts === null) continue;
    const unitMs = unit === "ms" ? 1 : unit === "s" ? 1000 : 60_000;
    try {
      // Rounded, since 2.3 times 1000 is a little less than 2300.
      const atMs =
        unitMs === 1 ? Number(digits) : Math.round(Number(digits) * unitMs * 1000) / 1000;
      return { atMs, ...read(parts.slice(1), nodes) };
    } catch (error) {
      throw error instanceof ScenarioError ? wrong(error.message) : error;
    }
  }
  throw wrong(
    `invalid syntax; expected a step like ${forms.map(([, example]) => example).join(" or ")}`,
  );
}

function namesIn(group: string, nodes: readonly string[]): readonly string[] {
  const names = (group.match(new RegExp(NAME, "gu")) ?? []).map((name) => nameIn(name, nodes));
  const twice = names.find((name, index) => names.includes(name, index + 1));
  if (twice !== undefined) throw new ScenarioError(`${twice} is listed twice`);
  return names;
}

function othersIn(others: string, group: string, nodes: readonly string[]): Others {
  if (others === "rest") return others;
  const names = namesIn(others, nodes);
  const both = namesIn(group, nodes).find((name) => names.includes(name));
  if (both !== undefined) throw new ScenarioError(`${both} cannot be cut from itself`);
  return names;
}

/** Names that a message lists before it only counts them. */
const NAMES_AT_MOST = 12;

function nameIn(given: string, nodes: readonly string[]): string {
  const name = textIn(given);
  if (nodes.includes(name)) return name;
  const more = nodes.length - NAMES_AT_MOST;
  const known = nodes.slice(0, NAMES_AT_MOST).join(", ") + (more > 0 ? ` and ${more} more` : "");
  throw new ScenarioError(`unknown node ${JSON.stringify(name)}; the nodes are ${known}`);
}

/** eddy's own node takes no longer ones. */
const TEXT_LENGTH_AT_MOST = 524_288;

function valueIn(given: string): ScenarioValue {
  if (given.length > TEXT_LENGTH_AT_MOST + 2) {
    throw new ScenarioError(
      `the string is too long; the limit is ${TEXT_LENGTH_AT_MOST} characters`,
    );
  }
  if (given.startsWith('"')) return textIn(given);
  // −0 is 0.
  const value = Number(given) || 0;
  if (Number.isSafeInteger(value)) return value;
  throw new ScenarioError(`${given} is out of range; the limit is ±${Number.MAX_SAFE_INTEGER}`);
}

function probabilityIn(given: string): number {
  const probability = given.endsWith("%") ? Number(given.slice(0, -1)) / 100 : Number(given);
  if (probability <= 1) return probability;
  throw new ScenarioError(`${given} is more than 100%; write a probability such as 20% or 0.2`);
}

function textIn(given: string): string {
  if (!given.startsWith('"')) return given;
  try {
    return String(JSON.parse(given));
  } catch {
    throw new ScenarioError(`${given} is not a JSON string`);
  }
}

/** The scenario on one line, as `parseScenario` reads it. */
export function formatScenario(scenario: Scenario): string {
  return inOrder(scenario).map(formatStep).join("; ");
}

export function formatStep(step: ScenarioStep): string {
  const { atMs } = step;
  return `${atMs % 1000 === 0 ? `${atMs / 1000}s` : `${atMs}ms`} ${formatAction(step)}`;
}

export function formatAction(step: ScenarioAction): string {
  switch (step.action) {
    case "cut":
      return `cut ${formatNames(step.nodes)} from ${formatNames(step.from)}`;
    case "cut-one-way":
      return `cut ${formatNames(step.nodes)} to ${formatNames(step.to)}`;
    case "drop": {
      const { src, dest, picked } = step;
      const which = picked ? ` ${formatNames([picked.type])} ${picked.count}` : "";
      return `drop ${formatNames([src])} to ${formatNames([dest])}${which}`;
    }
    case "lose":
    case "duplicate": {
      const percent = Math.round(step.probability * 1e4) / 100;
      return `${step.action} ${percent / 100 === step.probability ? `${percent}%` : step.probability}`;
    }
    case "heal":
      return "heal";
    case "broadcast":
      return `broadcast ${JSON.stringify(step.value)} at ${formatNames([step.node])}`;
    case "ask":
      return `ask ${formatNames([step.node])} ${JSON.stringify(step.body)}`;
    default:
      return `${step.action} ${formatNames(step.nodes)}`;
  }
}

const PLAIN_NAME = /^(?!rest$)[^\s,;"#][^\s,;"]*$/u;

function formatNames(names: Others): string {
  if (names === "rest") return names;
  return names.map((name) => (PLAIN_NAME.test(name) ? name : JSON.stringify(name))).join(",");
}

function inOrder(scenario: Scenario): Scenario {
  return scenario.toSorted((one, other) => one.atMs - other.atMs);
}
