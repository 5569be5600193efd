/** A run apart from its network, as a page shows it. */

import { callsIn, type Call, type NodeName } from "../history/calls.ts";
import { limitsOf, type Limits } from "./challenge.ts";
import { killsIn, livesOf, readsIn } from "../checkers/sets/lives.ts";
import { elementsOf } from "../checkers/sets/set-full.ts";
import { type Reason, type ValuesVerdict } from "../checkers/checker.ts";
import { type JudgeOptions, type Verdict } from "./verdict.ts";
import { jsonText, keyOf, type Edn } from "../history/edn.ts";
import { faultsIn, type FaultRecord } from "../run/faults/fault-book.ts";
import { isByClient, type Operation } from "../history/history.ts";
import { type JudgedRun, type StoredRun } from "./judged-run.ts";
import { type Summary } from "./summary.ts";
import { ADD_NAMES, WORKLOADS } from "../workloads/index.ts";

/** A run as a page shows it: plain JSON, its times in milliseconds since the first operation. */
export interface RunRecord
  extends Pick<JudgeOptions, "nodes" | "isDurable">, Pick<StoredRun, "originMs"> {
  /** What the run is called: the path of its folder. */
  readonly name: string;
  readonly settings: StoredRun["settings"];
  readonly repeat?: string | undefined;
  readonly verdict: VerdictRecord;
  /** Why there is no verdict, and below that the last words of a node; undefined if there is one. */
  readonly stopped?: string | undefined;
  readonly values: ValuesRecord;
  readonly faults: readonly FaultRecord[];
  readonly shown: ShownRecord;
  /** When the first operation began; undefined if there was none. */
  readonly firstOperationMs?: number | undefined;
  /** When the last one ended. */
  readonly lastOperationMs: number;
  /** What the challenge asks for, if there is one that has limits. */
  readonly challenge?: (Limits & { readonly name: string }) | undefined;
}

interface VerdictRecord extends Omit<Summary, "validity" | "doubts" | "reasons"> {
  readonly validity: "valid" | "invalid" | "unknown" | "none";
  readonly reasons: readonly ReasonRecord[];
  /** What puts the verdict in doubt, and what nodes did wrong. */
  readonly remarks: readonly string[];
  /** Values worth a look, as JSON, by what is wrong with them: "lost", "phantom", … */
  readonly suspects: readonly Suspects[];
}

interface ReasonRecord extends Omit<Reason, "calls"> {
  /** The operations that it names. */
  readonly operations: readonly OperationRecord[];
}

export interface OperationRecord {
  readonly f: string;
  readonly node: NodeName;
  readonly startMs: number;
}

export interface Suspects {
  readonly name: string;
  readonly explanation: string;
  readonly values: readonly string[];
}

/** Columns: of each value that was broadcast, sorted by the time of its broadcast. */
interface ValuesRecord {
  /** The values, as JSON. */
  readonly texts: readonly string[];
  readonly broadcastMs: readonly number[];
  /** When it was first acknowledged, or shown by a read; null for never. */
  readonly knownMs: readonly (number | null)[];
  /** From `knownMs` until every read showed the value; null if it is not stable. */
  readonly latencyMs: readonly (number | null)[];
  readonly fates: readonly ("stable" | "lost" | "gone" | "unread")[];
}

/**
 * Which read was the first to show a value, on each node and in each of its lives: three columns,
 * in the order of time.
 */
interface ShownRecord {
  readonly timeMs: readonly number[];
  /** Indices in `nodes`, or numbers of workers where the nodes are unknown. */
  readonly node: readonly number[];
  /** An integer as such, any other value as JSON text. */
  readonly value: readonly (number | string)[];
  /** Whether there were more entries than are kept. */
  readonly isCutOff: boolean;
}

export function recordOf(name: string, { run, history, summary, ...judged }: JudgedRun): RunRecord {
  const { settings = [], repeat, challenge, reason, remarks = [reason ?? []].flat() } = run;
  const { nodes, concurrency, isDurable } = run.judgedWith;
  const { validity, doubts, reasons, ...said } = summary;
  const verdict = run.end === "complete" ? judged.verdict : undefined;
  const faults = verdict?.faults ?? faultsIn(history);
  const first = history.find(isByClient);
  const { workload = "broadcast" } = judged.verdict ?? run.judgedWith;
  const isSet = WORKLOADS[workload].adds !== undefined;
  const limits = limitsOf(challenge);
  return {
    name,
    settings,
    repeat,
    nodes,
    isDurable,
    originMs: run.originMs,
    stopped: run.end === "complete" ? undefined : reason,
    verdict: {
      validity: VALIDITIES[`${validity}`],
      ...said,
      reasons: reasons.map(({ calls = [], ...reason }) => {
        const operations = calls.map(({ node, invocation: { f, timeNs } }) => {
          return { f, node, startMs: timeNs / 1e6 };
        });
        return { ...reason, operations };
      }),
      remarks: [...doubts, ...remarks],
      suspects: verdict?.values ? suspectsIn(verdict.values) : [],
    },
    values: valuesIn(isSet ? history : [], verdict),
    faults,
    shown: isSet
      ? shownIn(callsIn(history, nodes, concurrency), killsIn(history), nodes)
      : NOTHING_SHOWN,
    firstOperationMs: first && first.timeNs / 1e6,
    lastOperationMs: (history.at(-1)?.timeNs ?? 0) / 1e6,
    challenge: limits && { name: challenge ?? "", ...limits },
  };
}

export const NOTHING_SHOWN: RunRecord["shown"] = {
  timeMs: [],
  node: [],
  value: [],
  isCutOff: false,
};

const VALIDITIES = { true: "valid", false: "invalid", unknown: "unknown", none: "none" } as const;

/** Each value that was broadcast, in the order of its first broadcast. */
function valuesIn(operations: readonly Operation[], verdict: Verdict | undefined): ValuesRecord {
  const judged = verdict?.values;
  const outcomes = new Map(judged?.outcomes.map((outcome) => [keyOf(outcome.element), outcome]));
  const gone = new Set(judged?.lostWithNode.map(keyOf));
  const adds = operations.filter(({ f, type }) => type === "invoke" && ADD_NAMES.has(f));
  const values = [...Map.groupBy(adds, ({ value }) => keyOf(value))].flatMap(([key, [first]]) => {
    return first === undefined ? [] : [{ key, first, outcome: outcomes.get(key) }];
  });
  return {
    texts: values.map(({ first }) => jsonText(first.value)),
    broadcastMs: values.map(({ first }) => first.timeNs / 1e6),
    knownMs: values.map(({ outcome }) => (outcome?.known ? outcome.known.timeNs / 1e6 : null)),
    latencyMs: values.map(({ outcome }) => (outcome?.kind === "stable" ? outcome.latencyMs : null)),
    fates: values.map(({ key, outcome }) =>
      gone.has(key) ? "gone" : FATES[outcome?.kind ?? "never-read"],
    ),
  };
}

const FATES = { stable: "stable", lost: "lost", "never-read": "unread" } as const;

/** Each value once: it may be missing on several nodes, or have vanished from them. */
function textsOf(values: readonly Edn[]): Set<string> {
  return new Set(values.map(jsonText));
}

/** The groups that have a value in them, the worst first. */
function suspectsIn(verdict: ValuesVerdict): Suspects[] {
  const lost = textsOf(elementsOf(verdict.lost));
  const missing = textsOf(verdict.missing.flatMap(({ values }) => values)).difference(lost);
  const vanished = textsOf(verdict.vanished.map(({ element }) => element));
  const repeated = textsOf(verdict.duplicates.map(([value]) => value));
  const stale = verdict.stale.toSorted((one, other) => other.latencyMs - one.latencyMs);
  const groups: readonly (readonly [name: string, explanation: string, values: Set<string>])[] = [
    ["lost", "acknowledged or read, but missing from the final reads", lost],
    ["missing", "absent from some node's final read, though stable by Maelstrom's rules", missing],
    ["lost with node", "held only by nodes that were killed", textsOf(verdict.lostWithNode)],
    ["phantom", "read but never broadcast", textsOf(verdict.phantoms)],
    ["duplicate", "returned more than once in a single read", repeated],
    ["vanished", "returned by a node, then missing from a later read of that node", vanished],
    [
      "stale",
      "missing from a read after being acknowledged or read, slowest first",
      textsOf(elementsOf(stale)),
    ],
    ["never read", "neither lost nor stable", textsOf(elementsOf(verdict.neverRead))],
  ];
  return groups
    .filter(([, , values]) => values.size > 0)
    .map(([name, explanation, values]) => ({ name, explanation, values: [...values] }));
}

/** A thousand nodes with some thousand values: what a page can hold. */
const ENTRIES_AT_MOST = 500_000;

/** A killed node has forgotten what it showed: it is noted again. */
function shownIn(
  calls: readonly Call[],
  killsOf: ReturnType<typeof killsIn>,
  nodes: readonly string[] = [],
): ShownRecord {
  const { book, reads } = readsIn(calls);
  const readings = livesOf(reads, killsOf)
    .flatMap(({ readings }) => readings)
    .toSorted((one, other) => one.completion.index - other.completion.index);
  const all = readings.values().flatMap(({ node, completion, added }) => {
    const timeMs = Math.round(completion.timeNs / 1e5) / 10;
    return added.values().map((number) => ({ timeMs, node, value: book.valueOf(number) }));
  });
  const first = all.take(ENTRIES_AT_MOST + 1).toArray();
  const shown = first.slice(0, ENTRIES_AT_MOST);
  return {
    timeMs: shown.map(({ timeMs }) => timeMs),
    node: shown.map(({ node }) => (typeof node === "number" ? node : nodes.indexOf(node))),
    value: shown.map(({ value }) => (typeof value === "number" ? value : jsonText(value))),
    isCutOff: first.length > shown.length,
  };
}
