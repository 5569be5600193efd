/**
 * The faults of a history: nemesis and scenario note the start and the end of each with two
 * entries. The first says what is to be done, the second what was done.
 */

import { compareNames } from "../../../node/names.ts";
import {
  EdnMap,
  ednMap,
  Float,
  Keyword,
  isVector,
  itemsOf,
  writeEdn,
  type Edn,
} from "../../history/edn.ts";
import { isByClient, type Operation } from "../../history/history.ts";
import { type FaultCounts } from "../network.ts";
import { FAULT_KINDS, FAULTS, type FaultKind, type FaultLook, type FaultName } from "./kinds.ts";
import { ASK } from "./scenario.ts";
import { DROP, SCENARIO_FAULTS } from "./scenario-player.ts";

/** One fault of a run, as plain JSON. Times are since the first operation. */
export interface FaultRecord extends FaultLook {
  readonly kind: FaultName;
  /** "majorities-ring", "one", "20 %": which of its kind. */
  readonly detail: string;
  /** What is true while it lasts, such as "20 % of …"; of nodes, what they are. */
  readonly effect: string;
  readonly startMs: number;
  /** Null if it lasted till the end. */
  readonly endMs: number | null;
  /** The nodes that were killed or paused. */
  readonly nodes: readonly string[];
  /** By receiver, the nodes that it did not hear. */
  readonly cuts: readonly (readonly [receiver: string, sources: readonly string[]])[];
}

type Open = { -readonly [Key in keyof FaultRecord]: FaultRecord[Key] };

/** The names with which a history begins and ends faults of a kind; those without an end are over at once. */
interface Entries
  extends Pick<FaultKind, "startName">, Partial<Pick<FaultKind, "stopName" | "effect">> {
  readonly kind: FaultName;
}

const ENTRIES: readonly Entries[] = [
  ...FAULTS.map((kind) => ({ ...FAULT_KINDS[kind], kind })),
  ...Object.values(SCENARIO_FAULTS),
  { startName: DROP, kind: "loss", effect: () => "a message is dropped" },
];

/** What the history says where a scenario did nothing, since there was nothing to do. */
const IDLE: ReadonlySet<string> = new Set([
  "already-down",
  "already-paused",
  "already-running",
  "down",
  "no-message",
  "not-paused",
  "starting",
]);

/** Sorted by start, without those that hit nothing, such as a kill of nobody. */
export function faultsIn(history: readonly Operation[]): readonly FaultRecord[] {
  const faults: Open[] = [];
  /** The faults that are on, with the names of their starts. */
  const lasting = new Map<Open, string>();
  /** The first of the two entries of a start, by name. */
  const asked = new Map<string, Edn>();
  /** When somebody began to start or to resume a node. */
  const endsMs = new Map<string, number>();

  function begunBy(startName: string): readonly Open[] {
    return [...lasting.keys()].filter((fault) => lasting.get(fault) === startName);
  }

  function end(fault: Open, endMs: number): void {
    fault.endMs = endMs;
    lasting.delete(fault);
  }

  /** Ends the faults of these nodes that began before then; the others of a group keep theirs. */
  function free(startName: string, names: readonly string[], endMs: number): void {
    for (const fault of begunBy(startName).filter(({ startMs }) => startMs <= endMs)) {
      const freed = fault.nodes.filter((name) => names.includes(name));
      const held = fault.nodes.filter((name) => !names.includes(name));
      if (held.length === 0) end(fault, endMs);
      else if (freed.length > 0) {
        fault.nodes = held;
        faults.push({ ...fault, nodes: freed, endMs });
      }
    }
  }

  for (const { process, f, value, timeNs } of history) {
    if (process !== "nemesis") continue;
    const entries = ENTRIES.find(({ startName, stopName }) => f === startName || f === stopName);
    if (entries === undefined) continue;
    const { startName, kind } = entries;
    const timeMs = timeNs / 1e6;
    if (f === startName && !asked.has(f)) asked.set(f, value);
    else if (f === startName) {
      const fault = faultOf(entries, asked.get(f) ?? null, value, timeMs);
      asked.delete(f);
      if (!IDLE.has(wordsOf(value))) faults.push(fault);
      if (fault.endMs === null) lasting.set(fault, startName);
      // The new process is not paused.
      if (kind === "kill") free(FAULT_KINDS.pause.startName, fault.nodes, timeMs);
    } else if (FAULT_KINDS[kind].hits !== "nodes") {
      for (const fault of begunBy(startName)) end(fault, timeMs);
    } else if (value instanceof EdnMap) {
      const beganMs = (name: string): number => endsMs.get(`${f} ${name}`) ?? timeMs;
      for (const [endMs, names] of Map.groupBy(actedOn(value), beganMs)) {
        free(startName, names, endMs);
      }
    } else {
      const all = begunBy(startName).flatMap(({ nodes }) => nodes);
      for (const name of itemsOf(value)?.map(wordsOf) ?? all) endsMs.set(`${f} ${name}`, timeMs);
    }
  }
  return faults.filter(hasEffect).toSorted((one, other) => one.startMs - other.startMs);
}

/** `asked` is what was to be done, and `done` what was done, at that time. */
function faultOf(entries: Entries, asked: Edn, done: Edn, startMs: number): Open {
  const { kind, stopName } = entries;
  const { hits, colour, mark, effect } = FAULT_KINDS[kind];
  const detail = wordsOf(asked);
  const cuts = isVector(done) ? done[1] : undefined;
  return {
    kind,
    hits,
    colour,
    mark,
    detail,
    effect: (entries.effect ?? effect)(detail),
    startMs,
    endMs: stopName === undefined ? startMs : null,
    nodes: done instanceof EdnMap ? actedOn(done) : [],
    cuts: (cuts instanceof EdnMap ? cuts.entries : []).map(([receiver, sources]) => {
      return [wordsOf(receiver), (itemsOf(sources) ?? []).map(wordsOf)];
    }),
  };
}

/** The nodes to which something was done: n1 in `{"n1" :killed, "n2" :already-down}`. */
function actedOn({ entries }: EdnMap): readonly string[] {
  return entries.filter(([, state]) => !IDLE.has(wordsOf(state))).map(([node]) => wordsOf(node));
}

function hasEffect({ hits, nodes, cuts }: FaultRecord): boolean {
  if (hits === "nodes") return nodes.length > 0;
  return hits === "messages" || cuts.some(([, sources]) => sources.length > 0);
}

/** `[:deaf :one]` becomes "deaf, one", 0.2 becomes "20 %". */
function wordsOf(value: Edn): string {
  if (value instanceof Keyword) return value.name;
  if (typeof value === "string") return value;
  if (value instanceof Float) return `${Math.round(value.value * 100)}%`;
  if (isVector(value)) return value.map(wordsOf).join(", ");
  return value === null ? "" : writeEdn(value);
}

export interface FaultSum {
  readonly name: FaultName;
  /** How often it began. */
  readonly count: number;
  /** How long it lasted in all; for faults of nodes, how long at least one was hit. */
  readonly durationMs: number;
  /** The nodes that were hit, sorted; none where a fault hits all messages. */
  readonly nodes: readonly string[];
}

/** Undefined if no fault was asked for. */
export function faultSumsOf(
  history: readonly Operation[],
  faults: readonly FaultRecord[],
): readonly FaultSum[] | undefined {
  if (history.every((entry) => isByClient(entry) || entry.f === ASK)) return undefined;
  const endMs = (history.at(-1)?.timeNs ?? 0) / 1e6;
  const byKind = Map.groupBy(faults, ({ kind }) => kind);
  return FAULTS.flatMap((name) => {
    const same = byKind.get(name);
    return same === undefined ? [] : [sumOf(name, same, endMs)];
  });
}

/** `faults` are in the order of their start. */
function sumOf(name: FaultName, faults: readonly FaultRecord[], lastMs: number): FaultSum {
  let [durationMs, untilMs] = [0, 0];
  for (const { startMs, endMs } of faults) {
    const end = endMs ?? lastMs;
    durationMs += Math.max(0, end - Math.max(startMs, untilMs));
    untilMs = Math.max(untilMs, end);
  }
  const nodes = new Set(faults.flatMap(({ nodes, cuts }) => [...nodes, ...isolatedBy(cuts)]));
  return {
    name,
    // Nodes that were hit together may be free again at different times.
    count: new Set(faults.map(({ startMs }) => startMs)).size,
    durationMs: Math.round(durationMs),
    nodes: [...nodes].toSorted(compareNames),
  };
}

/** As it stands in results.edn. */
export function faultSumsToEdn(faults: readonly FaultSum[], counts?: FaultCounts): EdnMap {
  const sums = faults.map(({ name, count, durationMs, nodes }) => [
    name,
    ednMap({
      count,
      "duration-ms": durationMs,
      "node-count": nodes.length > 0 ? nodes.length : undefined,
    }),
  ]);
  return ednMap({
    faults: ednMap(Object.fromEntries(sums)),
    "dropped-count": counts?.dropped,
    "doubled-count": counts?.doubled,
  });
}

/**
 * The nodes that a cut hit: those that lost more than half as many links as the one that lost most. So
 * it is only the one that is cut from all others, but both sides where a majority is cut from the rest.
 */
function isolatedBy(cuts: FaultRecord["cuts"]): readonly string[] {
  const links = new Map<string, number>();
  for (const [receiver, sources] of cuts) {
    for (const name of sources.flatMap((source) => [receiver, source])) {
      links.set(name, (links.get(name) ?? 0) + 1);
    }
  }
  const most = Math.max(...links.values());
  return [...links].filter(([, lost]) => lost > most / 2).map(([name]) => name);
}
