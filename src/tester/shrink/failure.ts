/**
 * Classifies what went wrong in a run, so that the shrinker can tell whether two runs fail in the
 * same way. The verdict (`:valid?`) is not enough for that. A short run of a correct node can be
 * invalid, for example because no cas succeeded. Conversely, a run can be valid even though a node
 * is missing a value.
 */

import { formatNode, pairCalls, type Call, type NodeName } from "../history/calls.ts";
import { isVector, getItems, Keyword, toJson, type Edn, type Json } from "../history/edn.ts";
import { formatTimes, formatValue, pluralize } from "../history/text.ts";
import { type Violation } from "../run/incidents.ts";
import { findStackTraces } from "../run/nodes/stack-traces.ts";
import { type CheckedRun } from "../verdict/checked-run.ts";
import { type Verdict } from "../verdict/verdict.ts";

export type FailureKind =
  /** A reply that no correct node could have given. */
  | "safety"
  /** A node exited or violated the protocol. */
  | "crash"
  /** A node stopped replying. An overloaded machine can look the same. */
  | "hang"
  /** Fewer operations succeeded than `--availability` requires. */
  | "availability"
  /** The final reads lack an acknowledged write, which might still arrive if given more time. */
  | "missing";

/** A failure, as plain JSON data. */
export interface Failure {
  readonly kind: FailureKind;
  /** The anomaly or violation, such as "G1c" or "early-exit". Undefined if it is not known. */
  readonly type?: string | undefined;
  /** A short noun phrase for headlines: "duplicate ID". */
  readonly title: string;
  /** The details: "n1 is missing value 0". May span several lines. */
  readonly text: string;
  /** The node at fault, if there is a single one. */
  readonly node?: string | undefined;
  /** The affected value of a set workload, or the total that a counter should have. */
  readonly value?: Json;
  /**
   * The invocation times of the operations that show the failure. Times are measured from the start
   * of the history. The list may be empty.
   */
  readonly invokedMs: readonly number[];
}

/**
 * Returns a run's failures, most informative first. Exceeding a performance limit is not a failure,
 * and neither is an invalid verdict that is due only to the run being short.
 *
 * `violations` lists the run's protocol violations. If a violation stopped the run but the caller
 * omits `violations`, the resulting failure has no `type`.
 */
export function failuresIn(
  { run, history, verdict }: Omit<CheckedRun, "summary">,
  violations: readonly Pick<Violation, "kind" | "node" | "message">[] = [],
): readonly Failure[] {
  const { end, reason = "", judgedWith } = run;
  const fromViolations = violations.map(({ kind, node, message }) =>
    violationFailure(kind, node, message),
  );
  if (end === "violation" || end === "unanswered") {
    const type = end === "unanswered" ? end : undefined;
    const calls = pairCalls(history, judgedWith.nodes, judgedWith.concurrency);
    const malformed = end === "unanswered" ? malformedReplies(calls) : [];
    return [
      ...malformed,
      ...(fromViolations.length > 0 ? fromViolations : [violationFailure(type, undefined, reason)]),
    ];
  }
  if (end !== "complete" || verdict === undefined) return [];
  const calls = pairCalls(history, judgedWith.nodes, judgedWith.concurrency);
  return [
    // A complete run can have protocol violations, because --faithful continues after one. In such
    // a run, the only violation that counts as a failure is a node's exit.
    ...fromViolations.filter(({ type }) => type === "early-exit"),
    ...malformedReplies(calls),
    ...hangs(verdict, calls),
    ...workloadFailures(verdict, calls),
    ...availabilityFailures(verdict, calls),
  ];
}

/**
 * True if two failures are of the same kind and type, with three special cases:
 *
 * - Two hangs need not be of the same type, because the type of a hang depends on the load.
 * - A crash or hang of unknown type matches any crash or hang.
 * - Two crashes or hangs never match if they quote different exceptions from the nodes' logs.
 */
export function isSameFailure(a: Failure, b: Failure): boolean {
  const [one, other] = [a, b].map((failure) =>
    isCrashOrHang(failure) ? quotedException(failure) : undefined,
  );
  if (one !== undefined && other !== undefined && one !== other) return false;
  if (a.type === undefined || b.type === undefined) return [a, b].every(isCrashOrHang);
  return a.kind === b.kind && (a.kind === "hang" || a.type === b.type);
}

/**
 * A failure's text can quote lines from a node's log. Returns the last exception in those lines,
 * with every number replaced by 0 so that exceptions from different runs can be compared.
 */
function quotedException({ text }: Failure): string | undefined {
  const lines = text.split("\n").map((line) => line.replace(/^ {2}/u, ""));
  return findStackTraces(lines)
    .at(-1)
    ?.reason.replaceAll(/0x[\da-f]+|\d+/gu, "0");
}

function isCrashOrHang({ kind }: Failure): boolean {
  return kind === "crash" || kind === "hang";
}

/** True if the only evidence is a missing reply, which a slow machine can also cause. */
export function isTimeout({ kind, type }: Failure): boolean {
  return kind === "hang" || (kind === "availability" && type === "timeout");
}

const HANG_VIOLATIONS: ReadonlySet<string | undefined> = new Set([
  "endless-loop",
  "no-answer",
  "unanswered",
]);

const VIOLATION_TITLES: ReadonlyMap<string | undefined, string> = new Map([
  ["early-exit", "crash"],
  ["no-start", "failure to start"],
  ["overload", "message storm"],
]);

function violationFailure(
  type: string | undefined,
  node: string | undefined,
  text: string,
): Failure {
  const kind = HANG_VIOLATIONS.has(type) ? "hang" : "crash";
  const title = kind === "hang" ? kind : (VIOLATION_TITLES.get(type) ?? "protocol violation");
  return { kind, type, title, text, node, invokedMs: [] };
}

/** Malformed replies count as a failure only if no operation of the same type ever succeeded. */
function malformedReplies(calls: readonly Call[]): Failure[] {
  return [...Map.groupBy(calls, ({ invocation }) => invocation.f)].flatMap(([f, group]) => {
    const malformed = group.find(({ completion }) => completion.exception !== undefined);
    if (malformed === undefined || group.some(({ type }) => type === "ok")) return [];
    const node = formatNode(malformed.node);
    const text = `${node} sent a malformed reply to ${f}: ${formatValue(malformed.completion.error ?? null)}`;
    const invokedMs = invocationTimes([malformed]);
    return { kind: "crash", type: "malformed", title: "malformed reply", text, node, invokedMs };
  });
}

function hangs({ workload, faults }: Verdict, calls: readonly Call[]): Failure[] {
  // A final read must always get a reply. Other requests are allowed to time out if the run has
  // faults, and also in lin-kv, where a leader election can outlast the clients' short timeout.
  const mustReply = faults.length === 0 && workload !== "lin-kv";
  const isSilentCluster = calls.every(hasTimedOut);
  return [...Map.groupBy(calls, ({ node }) => formatNode(node))].flatMap(([node, nodeCalls]) => {
    const silence = nodeCalls.slice(nodeCalls.findLastIndex(hasReply) + 1).filter(hasTimedOut);
    const [first] = silence;
    if (first === undefined) return [];
    const final = silence.find(({ invocation }) => invocation.isFinal);
    // One burst of timeouts may be due to contention, so look for a request that was sent after the
    // first timeout and also timed out.
    const later = silence.find(({ invocation }) => invocation.index > first.completion.index);
    if (final === undefined && !(mustReply && (later !== undefined || isSilentCluster))) return [];
    const text =
      final === undefined
        ? `${node} stopped replying to ${first.invocation.f}`
        : `${node} did not reply to the final ${final.invocation.f}`;
    const invokedMs = invocationTimes([first, later ?? first]);
    return { kind: "hang", type: "no-reply", title: "hang", text, node, invokedMs };
  });
}

const NET_TIMEOUT = Keyword.of("net-timeout");

function hasTimedOut({ completion }: Call): boolean {
  return completion.error === NET_TIMEOUT;
}

/** A "crash" operation crashes a client on purpose, so it gets no reply from the node. */
function hasReply(call: Call): boolean {
  return !hasTimedOut(call) && call.invocation.f !== "crash";
}

function availabilityFailures({ availability }: Verdict, calls: readonly Call[]): Failure[] {
  if (availability.validity) return [];
  const failed = calls.filter(({ type, invocation }) => type !== "ok" && invocation.f !== "crash");
  const byType = Map.groupBy(failed, (call) => (hasTimedOut(call) ? "timeout" : "error"));
  return [...byType].flatMap(([type, [first]]) => {
    if (first === undefined) return [];
    const node = formatNode(first.node);
    const { f, error = null } = first.completion;
    const problem =
      type === "timeout" ? `did not reply to ${f}` : `failed ${f} with ${formatValue(error)}`;
    const text = `${node} ${problem}, although the test requires availability`;
    const invokedMs = invocationTimes([first]);
    return { kind: "availability", type, title: "unavailable", text, node, invokedMs };
  });
}

function workloadFailures(verdict: Verdict, calls: readonly Call[]): Failure[] {
  const { workload, workloadVerdict } = verdict;
  if (verdict.values !== undefined) return setFailures(verdict, calls);
  if (workloadVerdict.validity !== false) return [];
  const safety = (type: string, title: string): Failure => {
    const reason =
      workloadVerdict.reasons.find(({ anomalyType }) => anomalyType === type) ??
      workloadVerdict.reasons[0];
    const invokedMs = invocationTimes(reason?.calls ?? []);
    return { kind: "safety", type, title, text: reason?.text ?? title, invokedMs };
  };
  switch (workload) {
    case "g-counter":
    case "pn-counter":
      return counterFailures(verdict, calls);
    case "kafka":
      return keywordsAt(verdict, "error-types")
        .filter((type) => !INCONCLUSIVE_ANOMALIES.has(type))
        .filter((type) => type !== "unseen" || hasUnseenSend(verdict, calls))
        .map((type): Failure => {
          const failure = safety(type, KAFKA_TITLES[type] ?? type.replaceAll("-", " "));
          return type === "unseen" ? { ...failure, kind: "missing" } : failure;
        });
    case "txn-list-append":
    case "txn-rw-register":
      return keywordsAt(verdict, "anomaly-types")
        .filter((type) => !INCONCLUSIVE_ANOMALIES.has(type))
        .map((type) => safety(type, `${type} anomaly`));
    case "lin-kv":
      return [safety("nonlinearizable", "not linearizable")];
    case "unique-ids":
      return [safety("duplicate-id", "duplicate ID")];
    default:
      return [safety("wrong-reply", "wrong reply")];
  }
}

const INCONCLUSIVE_ANOMALIES = new Set(["empty-transaction-graph", "cycle-search-timeout"]);

const KAFKA_TITLES: Readonly<Record<string, string>> = {
  duplicate: "duplicated message",
  "lost-write": "lost message",
  unseen: "message never polled",
  phantom: "phantom message",
};

function keywordsAt({ workloadVerdict }: Verdict, key: string): string[] {
  return (getItems(workloadVerdict.toEdn().get(key) ?? null) ?? []).map(
    (keyword) => `${toJson(keyword)}`,
  );
}

/**
 * True if a send was acknowledged on one of the keys that have unseen (never polled) messages. This
 * needs checking because Jepsen can report a message as unseen even though its send was never
 * acknowledged.
 */
function hasUnseenSend({ workloadVerdict }: Verdict, calls: readonly Call[]): boolean {
  const unseenKeys = workloadVerdict.toEdn().mapAt("unseen")?.mapAt("unseen")?.entries ?? [];
  return calls.some(({ type, invocation: { f, value } }) => {
    const [send = null] = getItems(value) ?? [];
    return (
      f === "send" && type === "ok" && unseenKeys.some(([key]) => isVector(send) && key === send[1])
    );
  });
}

/**
 * Returns one failure for each wrong final read of a counter. A total above the sum of all positive
 * deltas is a safety violation. Any other wrong total counts as "missing", because the counter
 * might still converge.
 */
function counterFailures({ workloadVerdict }: Verdict, calls: readonly Call[]): Failure[] {
  const adds = calls.filter(({ type, invocation }) => invocation.f === "add" && type !== "fail");
  const expected = sumDeltas(adds.filter(({ type }) => type === "ok"));
  const highest = sumDeltas(adds.filter((add) => Number(add.invocation.value) > 0));
  const indeterminate = adds.filter(({ type }) => type === "info").length;
  const margin =
    indeterminate > 0 ? ` plus any of ${pluralize(indeterminate, "indeterminate add")}` : "";
  const wrongReads = new Set(workloadVerdict.reasons.flatMap((reason) => reason.calls ?? []));
  return [...wrongReads]
    .filter(({ completion }) => completion.isFinal)
    .map(({ node, completion }): Failure => {
      const text = `${formatNode(node)} read ${formatValue(completion.value)}, expected ${expected}${margin}`;
      const details = { text, node: formatNode(node), value: expected, invokedMs: [] };
      return Number(completion.value) > highest
        ? { kind: "safety", type: "overcount", title: "counter too high", ...details }
        : { kind: "missing", type: "wrong-total", title: "wrong total", ...details };
    });
}

function sumDeltas(adds: readonly Call[]): number {
  return adds.reduce((sum, { invocation }) => sum + Number(invocation.value), 0);
}

function setFailures({ values, isDurable }: Verdict, calls: readonly Call[]): Failure[] {
  if (values === undefined) return [];
  const adds = new Map(calls.map((call) => [call.invocation.value, call]));
  const about = (value: Edn): Pick<Failure, "value" | "invokedMs"> => {
    const add = adds.get(value);
    return { value: toJson(value), invokedMs: invocationTimes(add === undefined ? [] : [add]) };
  };
  const missing = (value: Edn, text: string, node?: NodeName): Failure => {
    const name = node === undefined ? undefined : formatNode(node);
    return {
      kind: "missing",
      type: "value",
      title: "lost value",
      text,
      node: name,
      ...about(value),
    };
  };
  return [
    ...values.phantoms.map((value): Failure => {
      const text = `A read returned value ${formatValue(value)}, which was never broadcast`;
      return { kind: "safety", type: "phantom", title: "phantom value", text, ...about(value) };
    }),
    ...values.duplicates.map(([value, count]): Failure => {
      const text = `A read returned value ${formatValue(value)} ${formatTimes(count)}`;
      return { kind: "safety", type: "repeated", title: "duplicated value", text, ...about(value) };
    }),
    ...values.missing.flatMap(({ node, values: absent }) =>
      absent.map((value) =>
        missing(value, `${formatNode(node)} is missing value ${formatValue(value)}`, node),
      ),
    ),
    ...(isDurable ? values.lostWithNode : []).map((value) =>
      missing(value, `Value ${formatValue(value)} was lost when every node that had it was killed`),
    ),
    // A value has vanished if a node returned it and a later read of that node lacks it. Shrinking
    // may leave only the final reads, and the same bug then shows up as a missing value. The two
    // failures must match, so a vanished value also has the kind "missing".
    ...values.vanished.map(({ node, element }) =>
      missing(element, `${formatNode(node)} lost value ${formatValue(element)}`, node),
    ),
  ];
}

function invocationTimes(calls: readonly Call[]): number[] {
  return calls.map(({ invocation }) => Math.round(invocation.timeNs / 1e6));
}
