/**
 * The table of metrics in a run's summary:
 *
 *     operations       631 ok, 0 failed, 0 indeterminate (101/s, target 100/s)
 *     server messages  2.27 per operation, 4.79 per broadcast
 *     stable latency   p50 207 ms, p95 954 ms, p99 1290 ms, max 1409 ms
 *     faults           2 partitions (2.1 s), 168 messages dropped
 *     convergence      last stale read 678 ms after a heal, converged within 912 ms
 */

import { quantile } from "../checkers/sets/set-full.ts";
import { formatNodes } from "../history/calls.ts";
import { pluralize, excerpt, describeFirstFew, formatRanges } from "../history/text.ts";
import { type FaultTotal } from "../run/faults/fault-records.ts";
import { FAULT_KINDS } from "../run/faults/kinds.ts";
import { type CasCount } from "../run/services.ts";
import { getWorkload } from "../workloads/index.ts";
import { nameRequests } from "../workloads/requests.ts";
import { type LimitVerdict } from "./challenge.ts";
import { totalErrorCount, operationsWithoutSuccess, type ErrorCount } from "./stats.ts";
import { type Verdict } from "./verdict.ts";

export type MetricId =
  | "operations"
  | "errors"
  | "serverMessages"
  | "stableLatency"
  | "requestLatency"
  | "cas"
  | "faults"
  | "convergence"
  | "lostWithNode"
  | "challenge";

/**
 * A row of the table in a run's summary. Code identifies a row by `id`, because `label` might be
 * reworded.
 */
export interface Metric {
  readonly id: MetricId;
  readonly label: string;
  readonly text: string;
}

export type SummaryRow = readonly [label: string, value: string];

/** The label and unit of each metric on which a challenge can set a limit. */
const LIMIT_FORMATS: Readonly<Record<LimitVerdict["name"], { label: string; unit: string }>> = {
  "server-msgs-per-op": { label: "messages per operation", unit: "" },
  "median-latency-ms": { label: "p50 latency", unit: " ms" },
  "max-latency-ms": { label: "max latency", unit: " ms" },
};

/** Returns the rows of the table. Metrics that do not apply to the run are omitted. */
export function listMetrics(verdict: Verdict): Metric[] {
  const { values, casCounts = [], challenge } = verdict;
  const latency: Omit<Metric, "text"> = values
    ? { id: "stableLatency", label: "stable latency" }
    : { id: "requestLatency", label: "request latency" };
  const metrics: Metric[] = [
    { id: "operations", label: "operations", text: describeOperations(verdict) },
    { id: "errors", label: "errors", text: describeErrors(verdict) },
    { id: "serverMessages", label: "server messages", text: describeServerMessages(verdict) },
    { ...latency, text: describeLatency(verdict) },
    { id: "cas", label: "cas", text: casCounts.map(describeCas).join("; ") },
    { id: "faults", label: "faults", text: describeFaults(verdict) },
    { id: "convergence", label: "convergence", text: describeConvergence(verdict) },
    { id: "lostWithNode", label: "lost with node", text: describeLostWithNode(verdict) },
    {
      id: "challenge",
      label: `challenge ${challenge?.name}`,
      text: describePassedChallenge(verdict),
    },
  ];
  return metrics.filter(({ text }) => text !== "");
}

/**
 * Formats groups of errors, as in `20 × txn-conflict "CAS failed" (n0)`. Only the most frequent
 * errors are listed, because every operation may fail with a different text.
 */
export function formatErrors(errors: readonly ErrorCount[]): string {
  return describeFirstFew(
    errors,
    (error) =>
      `${error.count} × ${excerpt(error.text)}${error.isVaried ? " or similar" : ""} (${formatNodes(error.nodes)})`,
    (rest) => pluralize(totalErrorCount(rest), "other error"),
  ).join("; ");
}

/** Example: "p50 latency: 750 ms (must be below 400 ms)". */
export function formatLimit({ name, actual, limit }: LimitVerdict): string {
  const { label, unit } = LIMIT_FORMATS[name];
  const measured = actual === undefined ? "not measured" : formatNumber(actual) + unit;
  return `${label}: ${measured} (must be below ${limit}${unit})`;
}

function describeOperations({ stats, operationCount, timeoutCount, pace }: Verdict): string {
  if (operationCount === 0) return "none";
  const { ok, fail, info } = stats.all;
  // The kafka workload crashes clients on purpose, and the history records each crash as :info. A
  // crash sends no request to a node, so it is not counted as indeterminate.
  const crashes = stats.byF.find(([f]) => f === stats.crashF)?.[1].info ?? 0;
  let text = `${ok} ok, ${fail} failed, ${info - crashes} indeterminate`;
  if (pace) text += ` (${formatRate(pace.reachedRate)}/s, target ${pace.askedRate}/s)`;
  if (timeoutCount > 0) text += `; ${timeoutCount} timed out`;
  if (crashes > 0) text += `; ${pluralize(crashes, "client")} crashed on purpose`;
  return text;
}

/**
 * Lists the errors that the summary does not report elsewhere. The summary already reports timeouts
 * and each kind of operation that never succeeded, so those errors are left out.
 */
function describeErrors({ workload, stats, errors }: Verdict): string {
  const { requests } = getWorkload(workload);
  const neverSucceeded = new Set(operationsWithoutSuccess(stats));
  const unreported = errors.filter(({ f, isTimeout }) => !isTimeout && !neverSucceeded.has(f));
  return formatErrors(
    unreported.map((error) => ({
      ...error,
      text: `${nameRequests(requests, error.f)}: ${error.text}`,
    })),
  );
}

function describeServerMessages({
  serverMessagesPerOperation,
  net,
  values,
  workload,
}: Verdict): string {
  if (net === undefined) return "not counted";
  if (serverMessagesPerOperation === undefined) return `${net.servers.messages} in total`;
  const perOperation = formatNumber(serverMessagesPerOperation);
  const perBroadcast = values?.serverMessagesPerBroadcast;
  if (perBroadcast === undefined) return `${perOperation} per operation`;
  return `${perOperation} per operation, ${formatNumber(perBroadcast)} per ${getWorkload(workload).adds?.f}`;
}

/**
 * Describes the stable latency if the workload adds values to a set, and the request latency
 * otherwise. A value becomes stable at the point from which every read returns it.
 */
function describeLatency({ values, requestLatenciesMs }: Verdict): string {
  const sorted = values?.stableLatenciesMs ?? requestLatenciesMs;
  if (sorted.length === 0) return values ? "no value became stable" : "";
  const [p50, p95, p99, max] = [0.5, 0.95, 0.99, 1].map((q) => quantile(sorted, q));
  return `p50 ${p50} ms, p95 ${p95} ms, p99 ${p99} ms, max ${max} ms`;
}

/**
 * Describes the cas requests to one service. Their failure rate measures contention, because a cas
 * fails when another node has changed the value first.
 */
function describeCas(cas: CasCount): string {
  return `${pluralize(cas.count, "request")} to ${cas.service}, ${cas.failedCount} failed`;
}

function describeFaults({ faultTotals, faultCounts, nodes }: Verdict): string {
  if (faultTotals === undefined) return "";
  const parts = faultTotals.map((total) => describeFault(total, nodes?.length));
  if (parts.length === 0) parts.push("none");
  if (faultCounts !== undefined) {
    parts.push(`${pluralize(faultCounts.dropped, "message")} dropped`);
    if (faultCounts.doubled > 0) parts.push(`${faultCounts.doubled} duplicated`);
  }
  return parts.join(", ");
}

/**
 * Describes one kind of fault, as in "2 kills (3.5 s, affecting n0, n2)". The affected nodes are
 * listed unless they are the whole cluster.
 */
function describeFault(total: FaultTotal, clusterSize: number | undefined): string {
  const faults = pluralize(total.count, FAULT_KINDS[total.name].noun);
  const seconds = (total.durationMs / 1000).toFixed(1);
  const isClusterWide = total.nodes.length === 0 || total.nodes.length === clusterSize;
  if (isClusterWide) return `${faults} (${seconds} s)`;
  return `${faults} (${seconds} s, affecting ${formatNodes(total.nodes)})`;
}

/**
 * Describes how long the nodes took to converge after a fault was healed. A read is complete if it
 * returns every value that was acknowledged or read before the heal, and stale otherwise.
 *
 * Reads only sample a node's state, so the exact time of convergence is unknown. The lower bound is
 * the last stale read, and the upper bound is the slowest node's first complete read. If there were
 * several heals, the highest value of each bound is reported.
 */
function describeConvergence({ values }: Verdict): string {
  const heals = values?.heals ?? [];
  if (heals.length === 0) return "";
  const unconverged = heals.filter((heal) => heal.upperBoundMs === undefined).length;
  if (unconverged > 0 && heals.length === 1) return "not observed after the heal";
  if (unconverged > 0) return `not observed after ${unconverged} of ${heals.length} heals`;
  const lastStaleMs = Math.max(...heals.map((heal) => heal.lowerBoundMs));
  const convergedMs = Math.max(...heals.map((heal) => heal.upperBoundMs ?? 0));
  if (lastStaleMs === 0) return `no stale reads after a heal, converged within ${convergedMs} ms`;
  return `last stale read ${lastStaleMs} ms after a heal, converged within ${convergedMs} ms`;
}

function describeLostWithNode({ values }: Verdict): string {
  const lost = values?.lostWithNode ?? [];
  if (lost.length === 0) return "";
  return `${pluralize(lost.length, "value")} seen only on killed nodes (lost by Maelstrom's rules): ${formatRanges(lost)}`;
}

/**
 * Describes the challenge if the run met all of its limits, and returns an empty string otherwise.
 * A limit that was exceeded needs no row, because the summary lists it as a reason for the verdict.
 */
function describePassedChallenge({ challenge }: Verdict): string {
  if (challenge?.validity !== true) return "";
  const metrics = challenge.limits.map(({ name, actual = 0 }) => {
    const { label, unit } = LIMIT_FORMATS[name];
    return `${formatNumber(actual)}${unit} ${label}`;
  });
  return `passed: ${metrics.join(", ")}`;
}

function formatNumber(value: number): string {
  return Number.isInteger(value) ? `${value}` : value.toFixed(2);
}

/** Rounds to three significant digits, or to a whole number from 100 upwards: 4.85, 48.3, 1012. */
function formatRate(perSecond: number): number {
  return perSecond >= 100 ? Math.round(perSecond) : Number(perSecond.toPrecision(3));
}
