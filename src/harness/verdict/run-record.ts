/**
 * Converts a checked run to the plain data that the web UI displays. This data does not include the
 * network messages, which the UI reads from the run's journal.
 */

import { pairCalls, type NodeName } from "../history/calls.ts";
import { findLimits, type Limits } from "./challenge.ts";
import { makeKillLookup, groupByIncarnation, collectReads } from "../checkers/sets/incarnations.ts";
import { getElements } from "../checkers/sets/set-full.ts";
import { type Reason, type ValuesVerdict } from "../checkers/checker.ts";
import { type CheckOptions } from "./verdict.ts";
import { toJsonString, toMapKey, type Edn } from "../history/edn.ts";
import { extractFaults, type FaultRecord } from "../run/faults/fault-records.ts";
import { isClientOperation, type Operation } from "../history/history.ts";
import { type CheckedRun, type StoredRun } from "./checked-run.ts";
import { type Summary } from "./summary.ts";
import { ADD_OPERATIONS, getWorkload } from "../workloads/index.ts";

/** A run as JSON-serialisable data. Times are in milliseconds since the start of the history. */
export interface RunRecord
  extends Pick<CheckOptions, "nodes" | "isDurable">, Pick<StoredRun, "originMs" | "explanation"> {
  /** The display name, usually the path of the run's directory. */
  readonly name: string;
  readonly settings: StoredRun["settings"];
  /** The shell command that reruns the test. */
  readonly repeat?: string | undefined;
  readonly verdict: VerdictRecord;
  /** Why the test stopped early. If a node was the cause, the text ends with its last log lines. */
  readonly stopped?: string | undefined;
  readonly values: ValuesRecord;
  readonly faults: readonly FaultRecord[];
  readonly observations: ObservationsRecord;
  /** Start of the first client operation, if there was one. */
  readonly firstOperationMs?: number | undefined;
  /** Time of the last entry in the history. */
  readonly lastOperationMs: number;
  /** The limits of the run's challenge. Undefined if there is no challenge or it has no limits. */
  readonly challenge?: (Limits & { readonly name: string }) | undefined;
}

interface VerdictRecord extends Pick<Summary, "headline" | "title" | "text" | "rows" | "metrics"> {
  readonly validity: "valid" | "invalid" | "unknown" | "none";
  readonly reasons: readonly ReasonRecord[];
  /** The summary's caveats, followed by protocol violations and warnings. */
  readonly remarks: readonly string[];
  /** Anomalous values as JSON, grouped by anomaly: "lost", "phantom" and so on. */
  readonly suspects: readonly Suspects[];
  /** Undefined if the run has no verdict or did not count its messages. */
  readonly serverMessages?: ServerMessageCounts | undefined;
  /** True if the run injected faults, but none of them affected anything. */
  readonly hadOnlyNoOpFaults: boolean;
}

/**
 * The number of messages between servers. The counts come from the verdict, because the journal
 * does not give the number of operations: one operation may appear there as several client
 * requests.
 */
interface ServerMessageCounts {
  readonly total: number;
  /** Undefined if there were no operations. */
  readonly perOperation?: number | undefined;
}

interface ReasonRecord extends Omit<Reason, "calls" | "atFault"> {
  /** The operations that the reason refers to. */
  readonly operations: readonly OperationRecord[];
}

export interface OperationRecord {
  readonly f: string;
  readonly node: NodeName;
  readonly startMs: number;
}

/** The kinds of anomalous value, most severe first. */
const SUSPECT_GROUPS = [
  {
    id: "lost",
    name: "lost",
    explanation: "acknowledged or read, but missing from the last read",
  },
  {
    id: "missing",
    name: "missing",
    explanation: "absent from some node's final read, though stable by Maelstrom's rules",
  },
  {
    id: "lost-with-node",
    name: "lost with node",
    explanation: "acknowledged or read only on nodes that were killed",
  },
  { id: "phantom", name: "phantom", explanation: "read, although no client had sent it" },
  { id: "duplicate", name: "duplicate", explanation: "returned more than once in a single read" },
  {
    id: "vanished",
    name: "vanished",
    explanation: "returned by a node, then missing from a later read of that node",
  },
  {
    id: "stale",
    name: "stale",
    explanation: "missing from a read after being acknowledged or read; listed slowest first",
  },
  { id: "never-read", name: "never read", explanation: "neither lost nor stable" },
] as const;

/** The values that show one kind of anomaly, each as JSON text. */
export interface Suspects {
  readonly id: (typeof SUSPECT_GROUPS)[number]["id"];
  readonly name: string;
  readonly explanation: string;
  readonly values: readonly string[];
}

/**
 * Parallel arrays with one entry per value that was broadcast. The values are ordered by the time
 * at which each was first broadcast.
 */
interface ValuesRecord {
  /** Each value as JSON. */
  readonly texts: readonly string[];
  readonly broadcastMs: readonly number[];
  /** When the value was first acknowledged or read; null if it never was. */
  readonly knownMs: readonly (number | null)[];
  /** Stable latency, measured from `knownMs`; null if the value never became stable. */
  readonly latencyMs: readonly (number | null)[];
  /** The outcome for each value. "gone" means that only killed nodes held the value. */
  readonly outcomes: readonly ("stable" | "lost" | "gone" | "unread")[];
}

/**
 * Records when each node first returned each value in a read, as parallel arrays ordered by time. A
 * node that was restarted can have another entry for the same value.
 */
interface ObservationsRecord {
  readonly timeMs: readonly number[];
  /**
   * An index into the run's list of nodes. If that list is unknown, this is instead the number of
   * the worker that made the read.
   */
  readonly node: readonly number[];
  /** Integers are stored as numbers, other values as JSON text. */
  readonly value: readonly (number | string)[];
  /** True if observations beyond MAX_OBSERVATIONS were dropped. */
  readonly isTruncated: boolean;
}

export function toRunRecord(name: string, checked: CheckedRun): RunRecord {
  const { run, history, summary } = checked;
  const { settings = [], repeat, challenge, reason } = run;
  const { nodes, concurrency, isDurable } = run.judgedWith;
  const { workload = "broadcast" } = checked.verdict ?? run.judgedWith;
  const isSetWorkload = getWorkload(workload).adds !== undefined;
  const verdict = run.end === "complete" ? checked.verdict : undefined;
  const remarks = run.remarks ?? (reason === undefined ? [] : [reason]);
  const first = history.find(isClientOperation);
  const limits = findLimits(challenge);
  return {
    name,
    settings,
    repeat,
    nodes,
    isDurable,
    originMs: run.originMs,
    explanation: run.explanation,
    stopped: run.end === "complete" ? undefined : reason,
    verdict: {
      validity: VALIDITIES[`${summary.validity}`],
      headline: summary.headline,
      title: summary.title,
      text: summary.text,
      rows: summary.rows,
      metrics: summary.metrics,
      reasons: summary.reasons.map(toReasonRecord),
      remarks: [...summary.caveats, ...remarks],
      suspects: verdict?.values ? groupSuspects(verdict.values) : [],
      serverMessages: verdict?.net && {
        total: verdict.net.servers.messages,
        perOperation: verdict.serverMessagesPerOperation,
      },
      hadOnlyNoOpFaults: verdict?.faultTotals?.length === 0,
    },
    values: toValuesRecord(isSetWorkload ? history : [], verdict?.values),
    faults: verdict?.faults ?? extractFaults(history),
    observations: isSetWorkload ? findObservations(history, nodes, concurrency) : NO_OBSERVATIONS,
    firstOperationMs: first && first.timeNs / 1e6,
    lastOperationMs: (history.at(-1)?.timeNs ?? 0) / 1e6,
    challenge: limits && { name: challenge ?? "", ...limits },
  };
}

export const NO_OBSERVATIONS: RunRecord["observations"] = {
  timeMs: [],
  node: [],
  value: [],
  isTruncated: false,
};

const VALIDITIES = { true: "valid", false: "invalid", unknown: "unknown", none: "none" } as const;

/** Each link takes a search of the journal, and too many highlights would overlap. */
const MAX_LINKED_CALLS = 32;

function toReasonRecord({ calls = [], text, anomalyType, cycle }: Reason): ReasonRecord {
  const operations = [...new Set(calls)].slice(-MAX_LINKED_CALLS).map(({ node, invocation }) => ({
    f: invocation.f,
    node,
    startMs: invocation.timeNs / 1e6,
  }));
  return { text, anomalyType, cycle, operations };
}

function toValuesRecord(
  history: readonly Operation[],
  verdict: ValuesVerdict | undefined,
): ValuesRecord {
  const outcomes = new Map(
    verdict?.outcomes.map((outcome) => [toMapKey(outcome.element), outcome]),
  );
  const lostWithNode = new Set(verdict?.lostWithNode.map(toMapKey));
  const adds = history.filter(({ f, type }) => type === "invoke" && ADD_OPERATIONS.has(f));
  const values = [...Map.groupBy(adds, ({ value }) => toMapKey(value))].flatMap(
    ([key, [first]]) => {
      return first === undefined ? [] : [{ key, first, outcome: outcomes.get(key) }];
    },
  );
  return {
    texts: values.map(({ first }) => toJsonString(first.value)),
    broadcastMs: values.map(({ first }) => first.timeNs / 1e6),
    knownMs: values.map(({ outcome }) => (outcome?.known ? outcome.known.timeNs / 1e6 : null)),
    latencyMs: values.map(({ outcome }) => (outcome?.kind === "stable" ? outcome.latencyMs : null)),
    outcomes: values.map(({ key, outcome }) =>
      lostWithNode.has(key) ? "gone" : FATES[outcome?.kind ?? "never-read"],
    ),
  };
}

const FATES = { stable: "stable", lost: "lost", "never-read": "unread" } as const;

/** Returns the non-empty groups, most severe first. */
function groupSuspects(verdict: ValuesVerdict): Suspects[] {
  const lost = toJsonSet(getElements(verdict.lost));
  const slowestFirst = verdict.stale.toSorted((a, b) => b.latencyMs - a.latencyMs);
  const values: Record<Suspects["id"], ReadonlySet<string>> = {
    lost,
    missing: toJsonSet(verdict.missing.flatMap(({ values }) => values)).difference(lost),
    "lost-with-node": toJsonSet(verdict.lostWithNode),
    phantom: toJsonSet(getElements(verdict.phantoms)),
    duplicate: toJsonSet(getElements(verdict.duplicates)),
    vanished: toJsonSet(getElements(verdict.vanished)),
    stale: toJsonSet(getElements(slowestFirst)),
    "never-read": toJsonSet(getElements(verdict.neverRead)),
  };
  return SUSPECT_GROUPS.filter(({ id }) => values[id].size > 0).map(({ id, name, explanation }) => {
    return { id, name, explanation, values: [...values[id]] };
  });
}

/**
 * Converts values to JSON text and removes duplicates, which arise when one value is reported for
 * several nodes.
 */
function toJsonSet(values: readonly Edn[]): Set<string> {
  return new Set(values.map(toJsonString));
}

/**
 * The maximum number of observations in a report. Without a limit, a thousand nodes with thousands
 * of values each would overwhelm a browser.
 */
const MAX_OBSERVATIONS = 500_000;

/**
 * For each node and value, finds the first read in which the node returned the value. A restarted
 * node may have lost its state, so each incarnation of a node (from one start to the next kill) is
 * treated separately.
 */
function findObservations(
  history: readonly Operation[],
  nodes: readonly string[] | undefined,
  concurrency: number | undefined,
): ObservationsRecord {
  const { store, reads } = collectReads(pairCalls(history, nodes, concurrency));
  const readDeltas = groupByIncarnation(reads, makeKillLookup(history))
    .flatMap(({ deltas }) => deltas)
    .toSorted((a, b) => a.completion.index - b.completion.index);
  const observations = readDeltas.values().flatMap(({ node, completion, added }) => {
    const timeMs = Math.round(completion.timeNs / 1e5) / 10;
    return added.values().map((id) => ({ timeMs, node, value: store.getValue(id) }));
  });
  // Take one extra to detect truncation.
  const taken = observations.take(MAX_OBSERVATIONS + 1).toArray();
  const kept = taken.slice(0, MAX_OBSERVATIONS);
  return {
    timeMs: kept.map(({ timeMs }) => timeMs),
    node: kept.map(({ node }) => (typeof node === "number" ? node : (nodes?.indexOf(node) ?? -1))),
    value: kept.map(({ value }) => (typeof value === "number" ? value : toJsonString(value))),
    isTruncated: taken.length > kept.length,
  };
}
