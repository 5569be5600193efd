/**
 * The lattice of consistency models, and the anomalies that each model forbids. Both follow
 * elle.consistency-model, which draws on Adya's thesis (1999), Bailis et al. (Highly Available
 * Transactions), Cerone et al. (2015) and Daudjee and Salem (2004, 2006).
 */

import { EDGE_TYPES } from "./graph.ts";

type Relation = ReadonlyMap<string, readonly string[]>;

/** Maps alternative model names to the canonical names that Elle prints. */
const ALIASES: Readonly<Record<string, string>> = {
  "PL-1": "read-uncommitted",
  "PL-2": "read-committed",
  "PL-CS": "cursor-stability",
  "PL-2L": "monotonic-view",
  "PL-MSR": "monotonic-snapshot-read",
  "PL-2+": "consistent-view",
  "PL-FCV": "forward-consistent-view",
  "PL-2.99": "repeatable-read",
  "PL-SI": "snapshot-isolation",
  "PL-3U": "update-serializable",
  "PL-3": "serializable",
  "conflict-serializable": "serializable",
  "PL-SS": "strong-serializable",
  "strict-serializable": "strong-serializable",
  "strong-session-PL-1": "strong-session-read-uncommitted",
  "strong-session-PL-2": "strong-session-read-committed",
  "strong-PL-1": "strong-read-uncommitted",
  "strong-PL-2": "strong-read-committed",
};

/** Maps each model to the weaker models that it directly implies. */
const WEAKER: Relation = new Map(
  Object.entries({
    "read-committed": ["read-uncommitted"],
    "cursor-stability": ["read-committed"],
    "monotonic-view": ["read-committed"],
    "monotonic-snapshot-read": ["read-committed"],
    "monotonic-atomic-view": ["read-committed"],
    "consistent-view": ["cursor-stability", "monotonic-view"],
    "forward-consistent-view": ["consistent-view"],
    "update-serializable": ["forward-consistent-view"],
    "read-atomic": ["monotonic-atomic-view"],
    "update-atomic": ["read-atomic"],
    "causal-cerone": ["read-atomic"],
    prefix: ["causal-cerone"],
    "parallel-snapshot-isolation": ["causal-cerone", "update-atomic"],
    "repeatable-read": ["cursor-stability", "monotonic-atomic-view"],
    "snapshot-isolation": [
      "forward-consistent-view",
      "monotonic-atomic-view",
      "monotonic-snapshot-read",
      "parallel-snapshot-isolation",
      "prefix",
    ],
    serializable: [
      "repeatable-read",
      "snapshot-isolation",
      "update-serializable",
      "view-serializable",
    ],
    "session-serializable": ["1SR"],
    "strong-session-read-uncommitted": ["read-uncommitted"],
    "strong-session-read-committed": ["read-committed", "strong-session-read-uncommitted"],
    "strong-session-snapshot-isolation": ["snapshot-isolation", "strong-session-read-committed"],
    "strong-session-serializable": ["serializable", "strong-session-snapshot-isolation"],
    "strong-read-uncommitted": ["strong-session-read-uncommitted"],
    "strong-read-committed": ["strong-session-read-committed", "strong-read-uncommitted"],
    "strong-snapshot-isolation": ["strong-session-snapshot-isolation", "strong-read-committed"],
    "strong-serializable": [
      "linearizable",
      "session-serializable",
      "strong-session-serializable",
      "strong-snapshot-isolation",
    ],
    linearizable: ["sequential"],
    sequential: ["causal"],
    causal: ["PRAM", "writes-follow-reads"],
    PRAM: ["monotonic-reads", "monotonic-writes", "read-your-writes"],
  }),
);

/** Maps each model to the anomalies that it forbids beyond those that weaker models forbid. */
const FORBIDDEN: Relation = new Map(
  Object.entries({
    // Elle has no garbage-read anomaly. It crashes if a read returns a value that nobody wrote.
    "read-uncommitted": ["G0", "duplicate-elements", "cyclic-versions", "garbage-read"],
    "read-committed": ["G1a", "G1b", "G1c"],
    "cursor-stability": ["lost-update"],
    "consistent-view": ["G-single-item"],
    "read-atomic": ["internal"],
    "update-atomic": ["lost-update"],
    "snapshot-isolation": ["G-nonadjacent-item"],
    "repeatable-read": ["G2-item"],
    "strong-session-read-uncommitted": ["G0-process"],
    "strong-session-read-committed": ["G1c-process"],
    "strong-session-snapshot-isolation": ["G-nonadjacent-item-process"],
    "strong-session-serializable": ["G2-item-process"],
    "strong-read-uncommitted": ["G0-realtime"],
    "strong-read-committed": ["G1c-realtime"],
    "strong-snapshot-isolation": ["G-nonadjacent-item-realtime"],
    "strong-serializable": ["G2-item-realtime"],
  }),
);

/** Maps each anomaly to the more general anomalies that it implies. */
const IMPLIED: Relation = new Map(
  Object.entries({
    "incompatible-order": ["G1a"],
    "dirty-update": ["G1a"],
    "future-read": ["G1c"],
    "lost-update": ["G2-item"],
    ...withVariants("G0", "G1c"),
    ...withVariants("G1c"),
    ...withVariants("G-single-item", "G-nonadjacent-item"),
    ...withVariants("G-nonadjacent-item", "G2-item"),
    ...withVariants("G2-item"),
  }),
);

/**
 * Returns the entries of IMPLIED for one type of cycle and for its `-process` and `-realtime`
 * variants. The plain type implies the `-process` variant, which implies the `-realtime` variant.
 * Each of the three also implies the same variant of every type in `implied`.
 */
function withVariants(type: string, ...implied: string[]): Record<string, readonly string[]> {
  return {
    [type]: [...implied, `${type}-process`],
    [`${type}-process`]: [...implied.map((other) => `${other}-process`), `${type}-realtime`],
    [`${type}-realtime`]: implied.map((other) => `${other}-realtime`),
  };
}

/**
 * Describes the dependency cycles that violate one model: those that consist only of the edge types
 * in `mask`.
 */
export interface CycleTest {
  readonly model: string;
  /** A bit mask of EDGE_TYPES. */
  readonly mask: number;
  /** If true, the cycle may also contain rw edges, provided that no two of them are adjacent. */
  readonly allowsNonAdjacentRw: boolean;
}

const { ww, wr, rw, process, realtime } = EDGE_TYPES;

/** The cycle tests, ordered so that a model always comes before any stronger model. */
export const CYCLE_TESTS: readonly CycleTest[] = [
  cycleTest("read-uncommitted", ww),
  cycleTest("read-committed", ww | wr),
  cycleTest("snapshot-isolation", ww | wr, true),
  cycleTest("repeatable-read", ww | wr | rw),
  cycleTest("strong-session-read-uncommitted", ww | process),
  cycleTest("strong-session-read-committed", ww | wr | process),
  cycleTest("strong-session-snapshot-isolation", ww | wr | process, true),
  cycleTest("strong-session-serializable", ww | wr | rw | process),
  cycleTest("strong-read-uncommitted", ww | realtime),
  cycleTest("strong-read-committed", ww | wr | realtime),
  cycleTest("strong-snapshot-isolation", ww | wr | realtime, true),
  cycleTest("strong-serializable", ww | wr | rw | realtime),
];

function cycleTest(model: string, mask: number, allowsNonAdjacentRw = false): CycleTest {
  return { model, mask, allowsNonAdjacentRw };
}

/** The models to check when a run specifies none. */
export const DEFAULT_MODELS: readonly string[] = ["strong-serializable"];

/** Maps each model to every anomaly that it forbids, either itself or through a weaker model. */
const MODELS: ReadonlyMap<string, ReadonlySet<string>> = new Map(
  [...WEAKER].flat(2).map((model) => {
    const forbidden = [...closure([model], WEAKER)].flatMap(
      (weaker) => FORBIDDEN.get(weaker) ?? [],
    );
    return [model, new Set(forbidden)];
  }),
);

/** Thrown if the name of a consistency model is missing or unknown. */
export class ModelError extends Error {
  override readonly name = "ModelError";
}

/** Parses model names separated by commas or white space, and returns their canonical names. */
export function parseModels(text: string): string[] {
  const names = text.split(/[\s,]+/u).filter((name) => name !== "");
  if (names.length === 0) throw new ModelError("Expected at least one consistency model");
  return names.map(canonicalModel);
}

function canonicalModel(text: string): string {
  const name = text.replace(/^:/u, "");
  const model = ALIASES[name] ?? name;
  if (MODELS.has(model)) return model;
  const known = [...MODELS.keys(), ...Object.keys(ALIASES)];
  const nearest = known.toSorted((a, b) => similarity(name, b) - similarity(name, a));
  const names = nearest.slice(0, 3).join(", ");
  throw new ModelError(`Unknown consistency model ${text}; the closest matches are ${names}`);
}

/** The Dice coefficient of two names' bigrams, from 0 to 1. */
function similarity(left: string, right: string): number {
  const one = bigrams(left);
  const other = bigrams(right);
  return (2 * one.intersection(other).size) / (one.size + other.size);
}

function bigrams(name: string): Set<string> {
  return new Set(Array.from(name, (_, index) => name.slice(index, index + 2)));
}

/** Returns the anomalies that any of these models forbids. Model names must be canonical. */
export function forbiddenBy(models: readonly string[]): Set<string> {
  const direct = new Set(models.flatMap((model) => [...(MODELS.get(model) ?? [])]));
  const types = [...direct, ...IMPLIED.keys()];
  return new Set(types.filter((type) => !closure([type], IMPLIED).isDisjointFrom(direct)));
}

/** Returns the models that these anomalies rule out. */
export function violatedModels(types: Iterable<string>): Set<string> {
  const found = closure(types, IMPLIED);
  const violated = [...MODELS].filter(([, forbidden]) => !forbidden.isDisjointFrom(found));
  return new Set(violated.map(([model]) => model));
}

/**
 * Returns the models that these anomalies rule out, in two sorted lists. As in Elle, `not` holds
 * the weakest of those models and `alsoNot` holds the rest.
 */
export function modelBoundary(types: Iterable<string>): { not: string[]; alsoNot: string[] } {
  const violated = violatedModels(types);
  const isWeakest = (model: string): boolean =>
    !(WEAKER.get(model) ?? []).some((weaker) => violated.has(weaker));
  const sorted = [...violated].toSorted();
  return { not: sorted.filter(isWeakest), alsoNot: sorted.filter((model) => !isWeakest(model)) };
}

/** The reflexive, transitive closure of `start` under a relation. */
function closure(start: Iterable<string>, relation: Relation): Set<string> {
  const reached = new Set(start);
  for (const name of reached) for (const other of relation.get(name) ?? []) reached.add(other);
  return reached;
}
