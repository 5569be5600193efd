/**
 * Reconstructs faults from a history. The nemesis and the scenario player record the start of a
 * fault as two history entries with the same `:f`: first the request, then the result. They record
 * the end of a fault in the same way.
 */

import { compareNames } from "../../../node/names.ts";
import {
  EdnMap,
  ednMap,
  Float,
  Keyword,
  isVector,
  getItems,
  writeEdn,
  type Edn,
} from "../../history/edn.ts";
import { isClientOperation, type Operation } from "../../history/history.ts";
import { type FaultCounts } from "../network.ts";
import { FAULT_KINDS, FAULTS, type FaultKind, type FaultDisplay, type FaultName } from "./kinds.ts";
import { ASK } from "./scenario.ts";
import { DROP, SCENARIO_FAULTS } from "./scenario-player.ts";

/** One fault, as plain JSON. Times are in milliseconds since the start of the history. */
export interface FaultRecord extends FaultDisplay {
  readonly kind: FaultName;
  /** The variant or parameter of the fault, such as "majorities-ring", "one" or "20%". */
  readonly detail: string;
  /**
   * Text that describes the fault's effect, such as "down" or "20% of server messages are dropped".
   * See `FaultKind.effect`.
   */
  readonly effect: string;
  readonly startMs: number;
  /** Null if the fault was still active when the history ended. */
  readonly endMs: number | null;
  /** The nodes that were killed or paused. Empty for a network fault. */
  readonly nodes: readonly string[];
  /** For each receiver, the nodes from which it could not receive messages. */
  readonly cuts: readonly (readonly [receiver: string, sources: readonly string[]])[];
  /** For loss and duplication: the probability that a message is affected. */
  readonly probability?: number;
  /** For a single dropped message: its sender and receiver. */
  readonly drop?: { readonly src: string; readonly dest: string };
}

/** Totals over all faults of one kind. */
export interface FaultTotal {
  readonly name: FaultName;
  /** The number of times that a fault of this kind started. */
  readonly count: number;
  /** Total time during which at least one such fault was active. */
  readonly durationMs: number;
  /** The affected nodes, sorted. Empty for faults that affect all messages. */
  readonly nodes: readonly string[];
}

type MutableFault = { -readonly [Key in keyof FaultRecord]: FaultRecord[Key] };

/**
 * How a fault appears in the history. `startName` is the `:f` of the entries that start the fault,
 * and `stopName` is the `:f` of those that stop it. A fault without a `stopName` is instantaneous.
 */
interface EntryType
  extends Pick<FaultKind, "startName">, Partial<Pick<FaultKind, "stopName" | "effect">> {
  readonly kind: FaultName;
}

const ENTRY_TYPES: readonly EntryType[] = [
  ...FAULTS.map((kind) => ({ ...FAULT_KINDS[kind], kind })),
  ...Object.values(SCENARIO_FAULTS),
  { startName: DROP, kind: "loss", effect: () => "a message is dropped" },
];

/** If a result entry has one of these values, the action had no effect. */
const NO_OP_RESULTS: ReadonlySet<string> = new Set([
  "already-down",
  "already-paused",
  "already-running",
  "down",
  "no-message",
  "not-paused",
  "starting",
]);

/**
 * Returns the faults in a history, ordered by start time. Omits faults that had no effect, such as
 * a partition that cut no links.
 */
export function extractFaults(history: readonly Operation[]): readonly FaultRecord[] {
  const tracker = new FaultTracker();
  for (const { process, f, value, timeNs } of history) {
    if (process === "nemesis") tracker.add(f, value, timeNs / 1e6);
  }
  return tracker.faults.filter(hasEffect).toSorted((a, b) => a.startMs - b.startMs);
}

/** Pairs each fault's start entries with its stop entries. Add the entries in history order. */
class FaultTracker {
  readonly faults: MutableFault[] = [];
  /** Maps each active fault to the `:f` of the entry that started it. */
  readonly #active = new Map<MutableFault, string>();
  /** Start requests that are waiting for their result entry, keyed by `:f`. */
  readonly #startRequests = new Map<string, Edn>();
  /** The time of the latest request to restart or resume each node, keyed by `${f} ${node}`. */
  readonly #stopRequestedMs = new Map<string, number>();

  add(f: string, value: Edn, timeMs: number): void {
    const type = ENTRY_TYPES.find(({ startName, stopName }) => f === startName || f === stopName);
    if (type === undefined) return;
    if (f === type.startName) {
      this.#addStart(type, value, timeMs);
    } else if (FAULT_KINDS[type.kind].affects === "nodes") {
      this.#addNodeStop(type.startName, f, value, timeMs);
    } else {
      for (const fault of this.#startedBy(type.startName)) this.#end(fault, timeMs);
    }
  }

  #addStart(type: EntryType, value: Edn, timeMs: number): void {
    const { startName, kind } = type;
    const request = this.#startRequests.get(startName);
    if (request === undefined) {
      this.#startRequests.set(startName, value);
      return;
    }
    this.#startRequests.delete(startName);
    const fault = makeFault(type, request, value, timeMs);
    if (!NO_OP_RESULTS.has(formatValue(value))) this.faults.push(fault);
    if (fault.endMs === null) this.#active.set(fault, startName);
    // Killing a paused node ends the pause, because the node is not paused when it restarts.
    if (kind === "kill") this.#release(FAULT_KINDS.pause.startName, fault.nodes, timeMs);
  }

  /**
   * Handles an entry for a restart or a resume. The kill or pause ends at the time of the request
   * entry, but only the result entry says which nodes were affected. The time of the request is
   * therefore saved until the result arrives. A result's value is a map, and a request's is not.
   */
  #addNodeStop(startName: string, f: string, value: Edn, timeMs: number): void {
    if (value instanceof EdnMap) {
      const byRequestTime = Map.groupBy(
        affectedNodes(value),
        (node) => this.#stopRequestedMs.get(`${f} ${node}`) ?? timeMs,
      );
      for (const [endMs, nodes] of byRequestTime) this.#release(startName, nodes, endMs);
    } else {
      const allNodes = this.#startedBy(startName).flatMap(({ nodes }) => nodes);
      for (const node of getItems(value)?.map(formatValue) ?? allNodes) {
        this.#stopRequestedMs.set(`${f} ${node}`, timeMs);
      }
    }
  }

  /**
   * Ends the active kills or pauses of `nodes` at `endMs`. Faults that started after `endMs` are
   * left alone. A fault that also covers other nodes is split into two records, and remains active
   * for those other nodes.
   */
  #release(startName: string, nodes: readonly string[], endMs: number): void {
    for (const fault of this.#startedBy(startName).filter(({ startMs }) => startMs <= endMs)) {
      const released = fault.nodes.filter((node) => nodes.includes(node));
      const remaining = fault.nodes.filter((node) => !nodes.includes(node));
      if (remaining.length === 0) {
        this.#end(fault, endMs);
      } else if (released.length > 0) {
        fault.nodes = remaining;
        this.faults.push({ ...fault, nodes: released, endMs });
      }
    }
  }

  #startedBy(startName: string): readonly MutableFault[] {
    return [...this.#active.keys()].filter((fault) => this.#active.get(fault) === startName);
  }

  #end(fault: MutableFault, endMs: number): void {
    fault.endMs = endMs;
    this.#active.delete(fault);
  }
}

function makeFault(type: EntryType, request: Edn, result: Edn, startMs: number): MutableFault {
  const { kind, stopName } = type;
  const { affects, colour, mark, effect } = FAULT_KINDS[kind];
  const detail = formatValue(request);
  const cuts = isVector(result) ? result[1] : undefined;
  return {
    kind,
    affects,
    colour,
    mark,
    detail,
    effect: (type.effect ?? effect)(detail),
    startMs,
    endMs: stopName === undefined ? startMs : null,
    nodes: result instanceof EdnMap ? affectedNodes(result) : [],
    cuts: (cuts instanceof EdnMap ? cuts.entries : []).map(([receiver, sources]) => {
      return [formatValue(receiver), (getItems(sources) ?? []).map(formatValue)];
    }),
    ...(request instanceof Float && { probability: request.value }),
    ...(type.startName === DROP && { drop: parseDrop(request) }),
  };
}

/** Parses a drop's request entry, whose value is a scenario action such as "drop n1 to n2". */
function parseDrop(request: Edn): { readonly src: string; readonly dest: string } {
  const [, src = "", , dest = ""] = formatValue(request).replaceAll('"', "").split(" ");
  return { src, dest };
}

/**
 * Returns the nodes that an action changed. For example, the result
 * `{"n1" :killed, "n2" :already-down}` gives only n1.
 */
function affectedNodes({ entries }: EdnMap): readonly string[] {
  return entries
    .filter(([, result]) => !NO_OP_RESULTS.has(formatValue(result)))
    .map(([node]) => formatValue(node));
}

function hasEffect({ affects, nodes, cuts }: FaultRecord): boolean {
  if (affects === "nodes") return nodes.length > 0;
  return affects === "messages" || cuts.some(([, sources]) => sources.length > 0);
}

/**
 * Formats an entry's value as text. For example, `[:deaf :one]` becomes "deaf, one", and 0.2
 * becomes "20%".
 */
function formatValue(value: Edn): string {
  if (value instanceof Keyword) return value.name;
  if (typeof value === "string") return value;
  if (value instanceof Float) return `${Math.round(value.value * 100)}%`;
  if (isVector(value)) return value.map(formatValue).join(", ");
  return value === null ? "" : writeEdn(value);
}

/**
 * Returns one total per kind of fault that occurred. Returns undefined if the history has no fault
 * entries at all, not even for a fault that had no effect.
 */
export function computeFaultTotals(
  history: readonly Operation[],
  faults: readonly FaultRecord[],
): readonly FaultTotal[] | undefined {
  if (history.every((entry) => isClientOperation(entry) || entry.f === ASK)) return undefined;
  const historyEndMs = (history.at(-1)?.timeNs ?? 0) / 1e6;
  const byKind = Map.groupBy(faults, ({ kind }) => kind);
  return FAULTS.flatMap((name) => {
    const group = byKind.get(name);
    return group === undefined ? [] : [totalForKind(name, group, historyEndMs)];
  });
}

/**
 * Sums up the faults of one kind, which must be ordered by start time. Time during which several
 * faults overlap is counted once.
 */
function totalForKind(
  name: FaultName,
  faults: readonly FaultRecord[],
  historyEndMs: number,
): FaultTotal {
  let durationMs = 0;
  let coveredUntilMs = 0;
  for (const fault of faults) {
    const endMs = fault.endMs ?? historyEndMs;
    durationMs += Math.max(0, endMs - Math.max(fault.startMs, coveredUntilMs));
    coveredUntilMs = Math.max(coveredUntilMs, endMs);
  }
  const nodes = new Set(faults.flatMap(({ nodes, cuts }) => [...nodes, ...attributedNodes(cuts)]));
  return {
    name,
    // Count distinct start times, because one fault is split into several records if its nodes
    // recover at different times.
    count: new Set(faults.map(({ startMs }) => startMs)).size,
    durationMs: Math.round(durationMs),
    nodes: [...nodes].toSorted(compareNames),
  };
}

/**
 * The nodes that a partition is attributed to: those that lost more than half as many links as the
 * worst-affected node. A partition that isolates one node is thus attributed to that node alone,
 * while a majority/minority split is attributed to both sides.
 */
function attributedNodes(cuts: FaultRecord["cuts"]): readonly string[] {
  const lostLinks = new Map<string, number>();
  for (const [receiver, sources] of cuts) {
    for (const node of sources.flatMap((source) => [receiver, source])) {
      lostLinks.set(node, (lostLinks.get(node) ?? 0) + 1);
    }
  }
  const maxLost = Math.max(...lostLinks.values());
  return [...lostLinks].filter(([, lost]) => lost > maxLost / 2).map(([node]) => node);
}

/** Builds the `:nemesis` entry of the `:eddy` section in results.edn. */
export function faultTotalsToEdn(totals: readonly FaultTotal[], counts?: FaultCounts): EdnMap {
  const entries = totals.map(({ name, count, durationMs, nodes }) => [
    name,
    ednMap({
      count,
      "duration-ms": durationMs,
      "node-count": nodes.length > 0 ? nodes.length : undefined,
    }),
  ]);
  return ednMap({
    faults: ednMap(Object.fromEntries(entries)),
    "dropped-count": counts?.dropped,
    "doubled-count": counts?.doubled,
  });
}
