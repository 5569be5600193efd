/**
 * A scenario is a script of timed faults and requests. This file parses and formats the language
 * that `eddy test --scenario` accepts:
 *
 *     2s cut n1,n2 from rest; 6s heal; 7s kill n3; 9s restart n3
 *
 * A step is a time, measured from the start of the workload, followed by an action. Steps are
 * separated by newlines or semicolons, and `#` starts a comment. Names and values that contain
 * whitespace or punctuation are written as JSON strings.
 */

import { truncateNesting } from "../../../node/nesting.ts";
import { type PacketContent } from "../network.ts";
import { excerpt } from "../../history/text.ts";
import { splitSteps } from "./split-steps.ts";

/**
 * A list of steps, ordered by time and serialisable as JSON. Steps with the same time run in the
 * order in which they were written.
 */
export type Scenario = readonly ScenarioStep[];

export type ScenarioStep = {
  /** Milliseconds since the start of the workload. */
  readonly atMs: number;
} & ScenarioAction;

export type ScenarioAction = FaultAction | RequestAction;

export type FaultAction =
  /** Drops messages between `nodes` and the nodes in `from`, in both directions. */
  | { readonly action: "cut"; readonly nodes: readonly string[]; readonly from: Others }
  /** Drops messages that `nodes` send to the nodes in `to`. Written as `cut n1 to n2`. */
  | { readonly action: "cut-one-way"; readonly nodes: readonly string[]; readonly to: Others }
  /** Cuts each node in `nodes` off from every other node, including the rest of `nodes`. */
  | { readonly action: "isolate"; readonly nodes: readonly string[] }
  | DropAction
  /** Drops or duplicates each message between nodes with this probability. */
  | { readonly action: "lose" | "duplicate"; readonly probability: number }
  /** Ends all the cuts, message loss and duplication that the scenario has started. */
  | { readonly action: "heal" }
  | { readonly action: "kill" | "restart" | "pause" | "resume"; readonly nodes: readonly string[] };

type RequestAction =
  /** Asks a node to broadcast this value. The request comes from a new client. */
  | { readonly action: "broadcast"; readonly value: ScenarioValue; readonly node: string }
  | AskAction;

/** Sends a request with this body to a node. */
export interface AskAction {
  readonly action: "ask";
  readonly node: string;
  /**
   * The name of the client that sends the request. Steps with the same node and client name form a
   * session, in which each step waits for the previous one to complete. A step without a client
   * name gets a new client.
   */
  readonly client?: string;
  readonly body: PacketContent;
  /**
   * If true, `body` is only a stand-in: the workload generates the request when it is sent, and so
   * can see the session's last reply. This has no syntax, because `execute` returns what was sent.
   */
  readonly isGenerated?: boolean | undefined;
}

/** Drops one message from `src` to `dest`. */
export interface DropAction {
  readonly action: "drop";
  readonly src: string;
  readonly dest: string;
  /**
   * Selects the `count`th message of this type, counting from 1. If `picked` is omitted, the next
   * message is dropped.
   */
  readonly picked?: { readonly type: string; readonly count: number };
}

/** A list of nodes, or "rest" for all nodes that the step does not name. */
type Others = readonly string[] | "rest";

/**
 * The operation name (`:f`) that the history records for an `ask` step whose request the workload
 * does not recognise. The harness cannot tell what effect such a request has on the nodes.
 */
export const ASK = "ask";

/**
 * A value that a scenario broadcasts: an integer or a string. If the workload happens to generate
 * the same value, that value is broadcast twice.
 */
export type ScenarioValue = number | string;

/** The kind of fault that each action starts. Requests and actions that end a fault start none. */
export const STARTED_FAULTS = {
  cut: "partition",
  isolate: "partition",
  "cut-one-way": "one-way",
  drop: "loss",
  lose: "loss",
  duplicate: "duplicate",
  kill: "kill",
  pause: "pause",
  heal: undefined,
  restart: undefined,
  resume: undefined,
  broadcast: undefined,
  ask: undefined,
} as const;

export function startsFault({ action }: ScenarioAction): boolean {
  return STARTED_FAULTS[action] !== undefined;
}

export function isRequestStep({ action }: ScenarioAction): boolean {
  return action === "broadcast" || action === "ask";
}

export function isGeneratedStep(step: ScenarioAction): boolean {
  return step.action === "ask" && step.isGenerated === true;
}

/** Thrown for an invalid scenario. The message identifies the step and the problem. */
export class ScenarioError extends Error {
  override readonly name = "ScenarioError";
  /** The step at fault, if it is well formed but does not suit the test's options. */
  readonly step: ScenarioStep | undefined;

  constructor(message: string, step?: ScenarioStep) {
    super(message);
    this.step = step;
  }
}

/** The most nodes that an error message lists by name. Any further nodes are only counted. */
const MAX_LISTED_NODES = 12;

/** In characters. It is generous because a saved finding holds whole requests, however large. */
export const MAX_STEP_LENGTH = 250_000_000;

/** The longest string value that eddy's own node accepts. */
const MAX_STRING_LENGTH = 524_288;

/**
 * Matches a JSON string. The pattern is written as an unrolled loop. The simpler form, which tries
 * an alternation at every character, makes the regex engine fail on very long strings.
 */
const STRING = String.raw`"[^"\\\r\n]*(?:\\.[^"\\\r\n]*)*"`;
const NAME = String.raw`(?:${STRING}|[^\s,;"]+)`;
const NAMES = String.raw`${NAME}(?:\s*,\s*${NAME})*`;
const TIME = /^(\d+(?:\.\d+)?(?:e[+-]?\d+)?)(ms|s|m)(?!\S)\s*/u;

/** One syntactic form of an action. */
interface Rule {
  /**
   * A regular expression that starts with the action's verb. A space in the pattern matches one or
   * more whitespace characters.
   */
  readonly pattern: string;
  /** An example of the syntax, which is shown in syntax errors. */
  readonly example: string;
  /** Builds the action from the pattern's capture groups. `nodes` lists every node in the test. */
  parse(groups: readonly string[], nodes: readonly string[]): ScenarioAction;
}

const RULES: readonly Rule[] = [
  {
    pattern: `cut (${NAMES}) from (${NAMES})`,
    example: "cut n1,n2 from rest",
    parse: ([group = "", from = ""], nodes) => ({
      action: "cut",
      nodes: parseNodes(group, nodes),
      from: parseOthers(from, group, nodes),
    }),
  },
  {
    pattern: `cut (${NAMES}) to (${NAMES})`,
    example: "cut n1 to n2 (in one direction)",
    parse([group = "", to = ""], nodes) {
      const others = parseOthers(to, group, nodes);
      return { action: "cut-one-way", nodes: parseNodes(group, nodes), to: others };
    },
  },
  nodeRule("isolate"),
  {
    pattern: `drop (${NAME}) to (${NAME})`,
    example: "drop n1 to n2 (the next message)",
    parse: ([src = "", dest = ""], nodes) => ({
      action: "drop",
      src: parseNode(src, nodes),
      dest: parseNode(dest, nodes),
    }),
  },
  {
    pattern: String.raw`drop (${NAME}) to (${NAME}) (${NAME}) (\d+)`,
    example: "drop n1 to n2 broadcast 3 (the third message of that type)",
    parse([src = "", dest = "", type = "", count], nodes) {
      const picked = { type: unquote(type), count: Number(count) };
      return { action: "drop", src: parseNode(src, nodes), dest: parseNode(dest, nodes), picked };
    },
  },
  probabilityRule("lose"),
  probabilityRule("duplicate"),
  { pattern: "heal", example: "heal", parse: () => ({ action: "heal" }) },
  nodeRule("kill"),
  nodeRule("restart"),
  nodeRule("pause"),
  nodeRule("resume"),
  {
    pattern: String.raw`broadcast (-?\d+|${STRING}) at (${NAME})`,
    example: 'broadcast 1000 at n3 or broadcast "a string" at n3',
    parse: ([value = "", node = ""], nodes) => ({
      action: "broadcast",
      value: parseValue(value),
      node: parseNode(node, nodes),
    }),
  },
  {
    pattern: String.raw`ask (${NAME}) (\{[^]*\})`,
    example: 'ask n1 {"type":"read"}',
    parse: ([node = "", body = ""], nodes) => ({
      action: "ask",
      node: parseNode(node, nodes),
      body: parseBody(body),
    }),
  },
  {
    pattern: String.raw`ask (${NAME}) as (${NAME}) (\{[^]*\})`,
    example: 'ask n1 as alice {"type":"read"} (in a session)',
    parse: ([node = "", client = "", body = ""], nodes) => ({
      action: "ask",
      node: parseNode(node, nodes),
      client: unquote(client),
      body: parseBody(body),
    }),
  },
];

const RULES_BY_VERB = Map.groupBy(
  RULES.map((rule) => {
    const regex = new RegExp(`^${rule.pattern.replaceAll(" ", String.raw`\s+`)}$`, "iu");
    return { rule, regex };
  }),
  ({ rule }) => rule.pattern.split(" ")[0],
);

function nodeRule(action: "isolate" | "kill" | "restart" | "pause" | "resume"): Rule {
  return {
    pattern: `${action} (${NAMES})`,
    example: `${action} n3`,
    parse: ([group = ""], nodes) => ({ action, nodes: parseNodes(group, nodes) }),
  };
}

function probabilityRule(action: "lose" | "duplicate"): Rule {
  return {
    pattern: String.raw`${action} ((?:\d*\.)?\d+(?:e-\d+)?%?)`,
    example: `${action} 20%`,
    parse: ([text = ""]) => ({ action, probability: parseProbability(text) }),
  };
}

/**
 * Parses a scenario for a test with these nodes. Throws a ScenarioError for the first invalid step.
 */
export function parseScenario(text: string, nodes: readonly string[]): Scenario {
  return sortByTime([...parseSteps(text, nodes).keys()]);
}

/** Like `parseScenario`, but maps each step to its line number, in the order written. */
export function parseSteps(text: string, nodes: readonly string[]): Map<ScenarioStep, number> {
  const lines = new Map<ScenarioStep, number>();
  for (const { step, line } of splitSteps(text)) {
    try {
      lines.set(parseStep(step, nodes), line);
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      const label = `Step ${lines.size + 1} (${excerpt(step)})`;
      const where = text.includes("\n") ? `line ${line}: ` : "";
      throw new ScenarioError(`${where}${label}: ${error.message}`);
    }
  }
  return lines;
}

function parseStep(step: string, nodes: readonly string[]): ScenarioStep {
  if (step.length > MAX_STEP_LENGTH) {
    throw new ScenarioError(`the step is too long; the limit is ${MAX_STEP_LENGTH} characters`);
  }
  const [time, amount, unit] = TIME.exec(step) ?? [];
  if (time === undefined) {
    throw new ScenarioError("a step must start with a time, such as 2s or 1500ms");
  }
  const atMs = toMilliseconds(Number(amount), unit);
  return { atMs, ...parseAction(step.slice(time.length), nodes) };
}

function toMilliseconds(amount: number, unit: string | undefined): number {
  if (unit === "ms") return amount;
  const unitMs = unit === "s" ? 1000 : 60_000;
  // Round to the microsecond, so that floating-point error cannot shift a step.
  return Math.round(amount * unitMs * 1000) / 1000;
}

function parseAction(text: string, nodes: readonly string[]): ScenarioAction {
  const rules = RULES_BY_VERB.get(text.split(/\s/u, 1)[0]?.toLowerCase());
  if (rules === undefined) {
    const verbs = [...RULES_BY_VERB.keys()].join(", ");
    throw new ScenarioError(`unknown action; expected one of ${verbs}`);
  }
  for (const { rule, regex } of rules) {
    const match = regex.exec(text);
    if (match !== null) return rule.parse(match.slice(1), nodes);
  }
  const examples = rules.map(({ rule }) => rule.example).join(" or ");
  throw new ScenarioError(`invalid syntax; expected a step like ${examples}`);
}

function parseNodes(text: string, nodes: readonly string[]): readonly string[] {
  const names = (text.match(new RegExp(NAME, "gu")) ?? []).map((name) => parseNode(name, nodes));
  const duplicate = names.find((name, index) => names.includes(name, index + 1));
  if (duplicate !== undefined) throw new ScenarioError(`${duplicate} is listed twice`);
  return names;
}

/**
 * Parses the nodes after `from` or `to` in a cut. `group` is the other side of the cut, and a node
 * must not be on both sides.
 */
function parseOthers(text: string, group: string, nodes: readonly string[]): Others {
  if (text === "rest") return text;
  const names = parseNodes(text, nodes);
  const overlap = parseNodes(group, nodes).find((name) => names.includes(name));
  if (overlap !== undefined) throw new ScenarioError(`${overlap} cannot be cut from itself`);
  return names;
}

function parseNode(text: string, nodes: readonly string[]): string {
  const name = unquote(text);
  if (nodes.includes(name)) return name;
  const more = nodes.length - MAX_LISTED_NODES;
  const known = nodes.slice(0, MAX_LISTED_NODES).join(", ") + (more > 0 ? ` and ${more} more` : "");
  throw new ScenarioError(`unknown node ${excerpt(JSON.stringify(name))}; the nodes are ${known}`);
}

function parseValue(text: string): ScenarioValue {
  // The two quotes do not count towards the limit.
  if (text.length > MAX_STRING_LENGTH + 2) {
    throw new ScenarioError(`the string is too long; the limit is ${MAX_STRING_LENGTH} characters`);
  }
  if (text.startsWith('"')) return unquote(text);
  // Normalise -0 to 0.
  const value = Number(text) || 0;
  if (Number.isSafeInteger(value)) return value;
  throw new ScenarioError(
    `${excerpt(text)} is out of range; the limit is ±${Number.MAX_SAFE_INTEGER}`,
  );
}

function parseProbability(text: string): number {
  const probability = text.endsWith("%") ? Number(text.slice(0, -1)) / 100 : Number(text);
  if (probability <= 1) return probability;
  throw new ScenarioError(
    `${excerpt(text)} is more than 100%; write a probability such as 20% or 0.2`,
  );
}

/**
 * A scenario may nest a request more deeply than a message allows, to see how a node copes. Beyond
 * this limit, `JSON.stringify` takes seconds, and then overflows the stack.
 */
const MAX_BODY_DEPTH = 25_000;

function parseBody(text: string): PacketContent {
  if (truncateNesting(MAX_BODY_DEPTH, text) !== text) {
    throw new ScenarioError(`the request is nested more than ${MAX_BODY_DEPTH} levels deep`);
  }
  try {
    return JSON.parse(text);
  } catch {
    throw new ScenarioError(`${excerpt(text)} is not valid JSON`);
  }
}

/** Decodes a JSON string. A bare word is returned unchanged. */
function unquote(text: string): string {
  if (!text.startsWith('"')) return text;
  try {
    return String(JSON.parse(text));
  } catch {
    throw new ScenarioError(`${excerpt(text)} is not a JSON string`);
  }
}

/** Formats a scenario on one line. The result round-trips through `parseScenario`. */
export function formatScenario(scenario: Scenario): string {
  return sortByTime(scenario).map(formatStep).join("; ");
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
      const selector = picked ? ` ${formatNames([picked.type])} ${picked.count}` : "";
      return `drop ${formatNames([src])} to ${formatNames([dest])}${selector}`;
    }
    case "lose":
    case "duplicate": {
      const percent = Math.round(step.probability * 1e4) / 100;
      const isExact = percent / 100 === step.probability;
      return isExact ? `${step.action} ${percent}%` : `${step.action} ${step.probability}`;
    }
    case "heal":
      return "heal";
    case "broadcast":
      return `broadcast ${JSON.stringify(step.value)} at ${formatNames([step.node])}`;
    case "ask": {
      const session = step.client === undefined ? "" : ` as ${formatNames([step.client])}`;
      return `ask ${formatNames([step.node])}${session} ${JSON.stringify(step.body)}`;
    }
    default:
      return `${step.action} ${formatNames(step.nodes)}`;
  }
}

/** Names that need no quotes. */
const PLAIN_NAME = /^(?!rest$)[^\s,;"#][^\s,;"]*$/u;

function formatNames(names: Others): string {
  if (names === "rest") return names;
  return names.map((name) => (PLAIN_NAME.test(name) ? name : JSON.stringify(name))).join(",");
}

export function sortByTime<Step extends { readonly atMs: number }>(steps: readonly Step[]): Step[] {
  return steps.toSorted((a, b) => a.atMs - b.atMs);
}
