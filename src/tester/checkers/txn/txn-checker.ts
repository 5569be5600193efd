/**
 * Checks list-append and read-write register transactions against consistency models, following
 * elle.txn. `:valid?` agrees with Elle's, but if a history has several anomalies, the two checkers
 * may report different ones.
 */

import {
  EdnList,
  EdnSet,
  Keyword,
  ednMap,
  isEqual,
  isVector,
  keyOf,
  jsonText,
  type Edn,
  type EdnMap,
} from "../../history/edn.ts";
import { excerpt } from "../../history/text.ts";
import { nodeText, timesOf } from "../../history/calls.ts";
import {
  NOTHING_TO_JUDGE,
  type Reason,
  type WorkloadInput,
  type WorkloadVerdict,
} from "../checker.ts";
import { validityToEdn, type Validity } from "../validity.ts";
import { witnessesIn } from "./cycles.ts";
import { Graph, addProcessOrder, addRealtimeOrder } from "./graph.ts";
import { analyzeLists } from "./lists.ts";
import { boundaryOf, DEFAULT_MODELS, forbiddenBy } from "./models.ts";
import { type Analysis } from "./reads.ts";
import { analyzeRegisters } from "./registers.ts";
import { cycleToAnomaly, type CycleAnomaly, type Explain } from "./story.ts";
import {
  AmbiguousHistoryError,
  dependenciesIn,
  isKey,
  isRead,
  transactionsOf,
  usesOf,
  type Step,
  type Transaction,
} from "./transactions.ts";

interface Findings {
  readonly validity: Validity;
  /** The anomalies that the models forbid, and those that make the verdict unknown. */
  readonly anomalies: readonly CycleAnomaly[];
  /** The weakest models ruled out by any anomaly found, and the stronger ones; both sorted. */
  readonly not: readonly string[];
  readonly alsoNot: readonly string[];
  /** Set if the history could not be checked. */
  readonly error?: string;
}

/** Anomalies that leave a verdict unknown rather than invalid. */
const UNKNOWN_TYPES: ReadonlySet<string> = new Set(["cycle-search-timeout", NOTHING_TO_JUDGE.type]);

function find(
  transactions: readonly Transaction[],
  write: "append" | "w",
  models: readonly string[] = DEFAULT_MODELS,
): Findings {
  const analyze = write === "w" ? analyzeRegisters : analyzeLists;
  const uses = usesOf(transactions);
  const graph = new Graph(transactions.length);
  let analysis: Analysis;
  try {
    analysis = analyze(transactions, uses.values(), graph);
  } catch (error) {
    if (!(error instanceof AmbiguousHistoryError)) throw error;
    return { validity: "unknown", anomalies: [], not: [], alsoNot: [], error: error.message };
  }
  const forbidden = forbiddenBy(models);
  if (forbidden.has("G0-realtime")) addRealtimeOrder(transactions, graph);
  else if (forbidden.has("G0-process")) addProcessOrder(transactions, graph);
  const explain: Explain = (reason, source, target) => {
    for (const name of new Set(target.steps.map(([, key]) => keyOf(key)))) {
      const use = uses.get(name);
      if (!use?.transactions.includes(source)) continue;
      const found = dependenciesIn(analysis.versionsOf(use)).find(
        (one) =>
          one.reason === reason &&
          one.source.transaction === source &&
          one.target.transaction === target,
      );
      if (found !== undefined) return found;
    }
    throw new Error(`No dependency explains the ${reason} edge`);
  };
  const cycles = graph.isEmpty
    ? [NOTHING_TO_JUDGE]
    : witnessesIn(graph).map((witness) => cycleToAnomaly(witness, transactions, explain));
  const all = [...analysis.anomalies, ...cycles];
  const anomalies = all.filter(({ type }) => forbidden.has(type) || UNKNOWN_TYPES.has(type));
  const isInvalid = anomalies.some(({ type }) => forbidden.has(type));
  // For registers, Maelstrom treats every reported anomaly as an error, even an empty graph.
  const isEmpty = write === "w" && anomalies.includes(NOTHING_TO_JUDGE);
  const validity = isInvalid || isEmpty ? false : anomalies.length > 0 ? "unknown" : true;
  return { validity, anomalies, ...boundaryOf(new Set(all.map(({ type }) => type))) };
}

/** The summary describes at most this many anomalies of each type. */
const TOLD_AT_MOST = 2;

/** `write` selects the data type: "append" for lists, "w" for registers. */
export function judgeTransactions(
  write: "append" | "w",
  { calls, consistencyModels }: WorkloadInput,
): WorkloadVerdict {
  const transactions = transactionsOf(calls, write);
  const findings = find(transactions, write, consistencyModels);
  const { validity, anomalies, error } = findings;
  const models = (consistencyModels ?? DEFAULT_MODELS).join(" and ");
  // If no transaction succeeded, the summary already explains why the graph is empty.
  const isEmpty = anomalies.length === 1 && transactions.some(({ type }) => type === "ok");
  const telling = anomalies.filter((anomaly) => isEmpty || anomaly !== NOTHING_TO_JUDGE);
  const told = [...Map.groupBy(telling, ({ type }) => type)].flatMap(([type, ofType]) => {
    // Deduplicate by text: one transaction can exhibit the same anomaly twice.
    const stories = new Map<string, CycleAnomaly>();
    for (const anomaly of ofType) {
      if (stories.size < TOLD_AT_MOST) stories.getOrInsert(`${type}: ${anomaly.tell()}`, anomaly);
    }
    return [...stories];
  });
  const isForbidden = validity === false && telling.some(({ type }) => !UNKNOWN_TYPES.has(type));
  const names = `these anomalies violate ${models}; use --consistency-models to check a different model`;
  const reasons = told.map(([text, { calls, draw }]) => ({ text, calls, cycle: draw?.() }));
  const wrong = wrongAnswer(transactions);
  // A mismatched reply is usually the cause of the other anomalies, so it comes first.
  const all = [...wrong, ...reasons, ...(isForbidden ? [{ text: names }] : [])];
  return {
    validity,
    assumed: consistencyModels === undefined ? models : undefined,
    proof: `no anomalies found under ${models}`,
    unknown: error ?? reasons[0]?.text,
    breaks: whyMaelstromBreaks(write, transactions, anomalies),
    doubts: validity === false ? [] : wrong.map(({ text }) => text),
    reasons: validity === false ? all : [],
    toEdn: () => {
      if (validity !== true) return findingsToEdn(findings);
      const nothing = write === "w" && { "anomaly-types": new EdnList([]), anomalies: null };
      return ednMap({ "valid?": true, ...nothing });
    },
  };
}

function whyMaelstromBreaks(
  write: "append" | "w",
  transactions: readonly Transaction[],
  anomalies: readonly CycleAnomaly[],
): string | undefined {
  if (write === "append") {
    const isBroken = anomalies.some(({ type }) => type === "garbage-read");
    return isBroken
      ? "its checker crashes when a read returns an element that was never appended"
      : undefined;
  }
  // A node may have turned numeric keys into strings.
  const steps = transactions.flatMap(({ asked, steps }) => [...asked, ...steps]);
  const kinds = new Set(steps.map(([, key]) => (isVector(key) ? "vector" : typeof key)));
  if (kinds.size < 2) return undefined;
  return 'its checker crashes when keys have mixed types, such as 1 and "1"';
}

/** Reports the first reply that does not echo the requested micro-operations. */
function wrongAnswer(transactions: readonly Transaction[]): Reason[] {
  const wrong = transactions.filter(({ type, asked, steps }) => {
    const isSame = (step: Step, index: number): boolean => {
      const [f, key, value] = steps[index] ?? [];
      const isValue = isRead(step) || value === step[2] || isEqual(value ?? null, step[2]);
      return f === step[0] && isValue && key !== undefined && isKey(step, key);
    };
    return type === "ok" && !(asked.length === steps.length && asked.every(isSame));
  });
  const more = wrong.length > 1 ? ` (the first of ${wrong.length} such replies)` : "";
  return wrong.slice(0, 1).map((first) => {
    const asked = excerpt(jsonText(first.asked));
    const answered = excerpt(jsonText(first.steps));
    const text =
      `${nodeText(first.node)} sent a mismatched txn reply${more}: it must echo the requested operations. ` +
      `Request: ${asked}. Reply: ${answered} (${timesOf(first)})`;
    return { text, calls: [first] };
  });
}

function findingsToEdn({ validity, anomalies, not, alsoNot, error }: Findings): EdnMap {
  if (error !== undefined) return ednMap({ "valid?": validityToEdn(validity), error });
  const groups = [...Map.groupBy(anomalies, ({ type }) => type)]
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([type, ofType]): [string, Edn] => {
      const all = ofType.map((anomaly) => anomaly.toEdn());
      return [type, type === NOTHING_TO_JUDGE.type ? true : all];
    });
  return ednMap({
    "valid?": validityToEdn(validity),
    "anomaly-types": new EdnList(groups.map(([type]) => Keyword.of(type))),
    anomalies: ednMap(Object.fromEntries(groups)),
    not: modelsToEdn(not),
    "also-not": modelsToEdn(alsoNot),
  });
}

function modelsToEdn(models: readonly string[]): EdnSet {
  return new EdnSet(models.map((model) => Keyword.of(model)));
}
