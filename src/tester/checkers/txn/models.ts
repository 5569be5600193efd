/**
 * Consistency models, which of them are stronger than others, and which anomalies each one forbids:
 * the lattice of elle.consistency-model, whose sources are Adya's thesis (1999), Bailis et al.
 * (Highly Available Transactions), Cerone et al. (2015) and Daudjee and Salem (2004, 2006).
 */

import { REASONS } from "./graph.ts";

type Relation = ReadonlyMap<string, readonly string[]>;

/** Models have several names. Here the left one stands for the right one, which Elle prints. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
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

/** What satisfies the model on the left satisfies those on the right. */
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

/** What a model forbids beyond the weaker ones. */
const FORBIDDEN: Relation = new Map(
  Object.entries({
    // A garbage read is not Elle's, which breaks at a value that nobody wrote.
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

/** The anomaly on the left is also each one on the right. */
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

/** A cycle of data is one of processes too, and that is one of real time: processes take turns. */
function withVariants(type: string, ...implied: string[]): Record<string, readonly string[]> {
  return {
    [type]: [...implied, `${type}-process`],
    [`${type}-process`]: [...implied.map((other) => `${other}-process`), `${type}-realtime`],
    [`${type}-realtime`]: implied.map((other) => `${other}-realtime`),
  };
}

/** A model that falls if there is a cycle of certain edges. */
export interface CycleTest {
  readonly model: string;
  /** A sum of REASONS. */
  readonly reasons: number;
  /** Snapshot isolation: an rw edge counts too, but only right after one of `reasons`. */
  readonly isExtended: boolean;
}

const { ww, wr, rw, process, realtime } = REASONS;

/** A weaker model comes before all that are stronger. */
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

function cycleTest(model: string, reasons: number, isExtended = false): CycleTest {
  return { model, reasons, isExtended };
}

/** What counts if nothing says what was asked for. */
export const DEFAULT_MODELS: readonly string[] = ["strong-serializable"];

/** By model all that it forbids, with what the weaker ones do. */
const MODELS: ReadonlyMap<string, ReadonlySet<string>> = new Map(
  [...WEAKER].flat(2).map((model) => {
    const forbidden = [...reach([model], WEAKER)].flatMap((weaker) => FORBIDDEN.get(weaker) ?? []);
    return [model, new Set(forbidden)];
  }),
);

/** The error for a name that is no consistency model. It names the nearest ones. */
export class ModelError extends Error {
  override readonly name = "ModelError";
}

/** Models by the names that Elle prints, from names with commas, blanks or both between them. */
export function parseModels(text: string): string[] {
  const names = text.split(/[\s,]+/u).filter((name) => name !== "");
  if (names.length === 0) throw new ModelError("Expected at least one consistency model");
  return names.map(toModel);
}

function toModel(text: string): string {
  const name = text.replace(/^:/u, "");
  const model = OTHER_NAMES[name] ?? name;
  if (MODELS.has(model)) return model;
  const known = [...MODELS.keys(), ...Object.keys(OTHER_NAMES)];
  const nearest = known.toSorted((one, other) => likeness(name, other) - likeness(name, one));
  const names = nearest.slice(0, 3).join(", ");
  throw new ModelError(`Unknown consistency model ${text}; the closest matches are ${names}`);
}

/** Which part of their pairs of letters two names have in common, from 0 to 1 (Dice). */
function likeness(left: string, right: string): number {
  const [one, other] = [left, right].map(
    (name) => new Set(Array.from(name, (_, index) => name.slice(index, index + 2))),
  );
  if (one === undefined || other === undefined) return 0;
  return (2 * one.intersection(other).size) / (one.size + other.size);
}

/** The anomalies that must not be there if all these models hold, by the names of `parseModels`. */
export function forbiddenBy(models: readonly string[]): Set<string> {
  const direct = new Set(models.flatMap((model) => [...(MODELS.get(model) ?? [])]));
  const types = [...direct, ...IMPLIED.keys()];
  return new Set(types.filter((type) => !reach([type], IMPLIED).isDisjointFrom(direct)));
}

/** The models that cannot hold if these anomalies are there. */
export function impossibleAfter(types: Iterable<string>): Set<string> {
  const found = reach(types, IMPLIED);
  const impossible = [...MODELS].filter(([, forbidden]) => !forbidden.isDisjointFrom(found));
  return new Set(impossible.map(([model]) => model));
}

/** Elle's `:not`, the weakest models that cannot hold, and `:also-not`, the others; both sorted. */
export function boundaryOf(types: Iterable<string>): { not: string[]; alsoNot: string[] } {
  const impossible = impossibleAfter(types);
  const isWeakest = (model: string): boolean =>
    !(WEAKER.get(model) ?? []).some((weaker) => impossible.has(weaker));
  const sorted = [...impossible].toSorted();
  return { not: sorted.filter(isWeakest), alsoNot: sorted.filter((model) => !isWeakest(model)) };
}

/** Whatever can be reached from the first ones, these included. */
function reach(first: Iterable<string>, next: Relation): Set<string> {
  const reached = new Set(first);
  for (const name of reached) for (const other of next.get(name) ?? []) reached.add(other);
  return reached;
}
