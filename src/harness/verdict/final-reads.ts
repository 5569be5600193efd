/**
 * Finds the nodes that never answered in time, and those whose final state is unknown because their
 * final reads did not succeed. Maelstrom's checkers ignore timeouts, so a test can pass in Maelstrom
 * even if every node has deadlocked.
 */

import {
  compareNodes,
  formatNode,
  formatNodes,
  hasTimedOut,
  type Call,
  type NodeName,
} from "../history/calls.ts";
import { EdnList, ednMap } from "../history/edn.ts";
import { describeFirstFew, formatList, pluralize } from "../history/text.ts";
import { type FaultRecord } from "../run/faults/fault-records.ts";
import { nameRequests } from "../workloads/requests.ts";
import { type Workload } from "../workloads/workload.ts";

/** A node whose final read timed out, although the node was neither killed nor paused then. */
export interface UnresponsiveNode {
  readonly node: NodeName;
  /** The first final read that timed out. */
  readonly read: Call;
  /** When the node last replied to a client in time. Undefined if it never did. */
  readonly lastReplyMs: number | undefined;
  /** True if the node answered no read in time, but did answer others after one timed out. */
  readonly ignoresReads: boolean;
}

/** At most this many nodes are listed with the time of their last reply. The rest are counted. */
const MAX_LISTED_NODES = 5;

/** Returns the unresponsive nodes, sorted by name. `calls` must be in completion order. */
export function findUnresponsiveNodes(
  calls: readonly Call[],
  faults: readonly FaultRecord[],
): UnresponsiveNode[] {
  const lastReplyMs = new Map<NodeName, number>();
  const timedOutReads = new Map<NodeName, Call>();
  for (const call of calls) {
    if (hasReply(call)) lastReplyMs.set(call.node, call.completion.timeNs / 1e6);
    const isUnanswered = call.invocation.isFinal === true && hasTimedOut(call);
    if (isUnanswered && !faults.some((fault) => isDownDuring(fault, call))) {
      timedOutReads.getOrInsert(call.node, call);
    }
  }
  return [...timedOutReads]
    .map(([node, read]) => ({
      node,
      read,
      lastReplyMs: lastReplyMs.get(node),
      ignoresReads: isIgnoredType(read, calls),
    }))
    .toSorted((a, b) => compareNodes(a.node, b.node));
}

function isIgnoredType({ node, invocation: { f } }: Call, calls: readonly Call[]): boolean {
  const own = calls.filter((call) => call.node === node);
  const ofType = own.filter(({ invocation }) => invocation.f === f);
  const firstTimeout = ofType.find(hasTimedOut)?.completion.index ?? Infinity;
  return (
    !ofType.some(hasReply) &&
    own.some((call) => call.invocation.index > firstTimeout && hasReply(call))
  );
}

/**
 * For each node that never answered in time, the number of requests that timed out while the node
 * was neither killed nor paused. Omits nodes without such a timeout, and nodes of unknown name.
 */
export function findSilentNodes(
  calls: readonly Call[],
  faults: readonly FaultRecord[],
): Map<string, number> {
  const answering = new Set(
    calls
      .values()
      .filter(hasReply)
      .map(({ node }) => node),
  );
  const timeouts = new Map<string, number>();
  for (const call of calls) {
    const { node } = call;
    if (typeof node !== "string" || answering.has(node) || !hasTimedOut(call)) continue;
    if (faults.some((fault) => isDownDuring(fault, call))) continue;
    timeouts.set(node, (timeouts.get(node) ?? 0) + 1);
  }
  return timeouts;
}

/** Example: "n1 and n2 never answered a request in time (68 timeouts)". */
export function describeSilentNodes(silent: readonly (readonly [string, number])[]): string {
  const names = formatList(silent.map(([node]) => node).toSorted(compareNodes));
  const total = silent.reduce((sum, [, timeouts]) => sum + timeouts, 0);
  return `${names} never answered a request in time (${pluralize(total, "timeout")})`;
}

function hasReply(call: Call): boolean {
  const { type, completion } = call;
  return !hasTimedOut(call) && (type === "ok" || completion.error !== undefined);
}

/** True if the fault kept the call's node killed or paused at some point during the call. */
export function isDownDuring(fault: FaultRecord, call: Call): boolean {
  const { node } = call;
  // If a node's name is unknown, the node is identified by the number of the client worker that
  // uses it. Any kill or pause may have affected such a node.
  const isTarget = typeof node === "number" || fault.nodes.includes(node);
  return fault.affects === "nodes" && isTarget && overlaps(fault, call);
}

export function overlaps(
  { startMs, endMs }: FaultRecord,
  { invocation, completion }: Call,
): boolean {
  return startMs <= completion.timeNs / 1e6 && (endMs ?? Infinity) > invocation.timeNs / 1e6;
}

/** The nodes without a successful final read. Empty if the history marks no read as final. */
export function findUnreadNodes(
  { operations }: Workload,
  calls: readonly Call[],
  nodes: readonly string[] = [],
): string[] {
  // If the operations have arbitrary names, the final one is the read, whatever it is called.
  const reads = calls.filter(
    ({ invocation: { f, isFinal } }) => isFinal && (f === "read" || operations === undefined),
  );
  if (reads.length === 0) return [];
  const answered = new Set(reads.filter(({ type }) => type === "ok").map(({ node }) => node));
  return nodes.filter((node) => !answered.has(node));
}

/**
 * Describes the unresponsive nodes. For example: "n1 no longer replied in time after 2.0 s, so its
 * final read timed out and its final state is unknown". A history does not record late replies.
 */
export function describeUnresponsiveNodes(
  { requests }: Workload,
  unresponsive: readonly UnresponsiveNode[],
): string {
  const f = unresponsive[0]?.read.invocation.f ?? "";
  const silent = unresponsive.filter(endsInTimeouts);
  // If the read has several requests, the node may have answered the first in time.
  if (requests.messageTypes?.[f] !== undefined) {
    const nodes = formatNodes(unresponsive.map(({ node }) => node));
    const ends = describeFirstFew(
      silent,
      describeLastOperation,
      (rest) => `likewise for ${rest.length} more`,
      MAX_LISTED_NODES,
    );
    return [`a final ${nameRequests(requests, f)} timed out on ${nodes}`, ...ends].join("; ");
  }
  const others = unresponsive.filter((node) => !endsInTimeouts(node)).map(({ node }) => node);
  const parts: string[] = [];
  if (silent.length > 0) {
    const consequence =
      silent.length === 1
        ? "its final read timed out and its final state is unknown"
        : "their final reads timed out and their final state is unknown";
    parts.push(`${describeSilence(silent)}, so ${consequence}`);
  }
  if (others.length > 0) {
    parts.push(
      `a final read timed out on ${formatNodes(others)}, despite replies to other requests`,
    );
  }
  return parts.join("; ");
}

/**
 * True if no client has had a reply from the node since the read that timed out was invoked. That
 * proves nothing about a node that ignores reads, because only reads are sent at the end of a test.
 */
function endsInTimeouts({
  read,
  lastReplyMs = -Infinity,
  ignoresReads,
}: UnresponsiveNode): boolean {
  return !ignoresReads && lastReplyMs <= read.invocation.timeNs / 1e6;
}

function describeSilence(silent: readonly UnresponsiveNode[]): string {
  const names = formatNodes(silent.map(({ node }) => node));
  if (silent.every(({ lastReplyMs }) => lastReplyMs === undefined))
    return `${names} never replied in time`;
  const [time, ...otherTimes] = new Set(silent.map(formatLastReply));
  if (otherTimes.length === 0) return `${names} no longer replied in time ${time}`;
  const details = describeFirstFew(
    silent,
    (entry) => `${formatNode(entry.node)} ${formatLastReply(entry)}`,
    (rest) => `${rest.length} more`,
    MAX_LISTED_NODES,
  );
  return `${pluralize(silent.length, "node")} no longer replied in time (${details.join(", ")})`;
}

function describeLastOperation(entry: UnresponsiveNode): string {
  const since = entry.lastReplyMs === undefined ? "" : ` ${formatLastReply(entry)}`;
  return `${formatNode(entry.node)} completed no operation in time${since}`;
}

function formatLastReply({ lastReplyMs }: UnresponsiveNode): string {
  return lastReplyMs === undefined
    ? "from the start"
    : `after ${(lastReplyMs / 1000).toFixed(1)} s`;
}

/** Builds the `:unresponsive` entry in the `:eddy` section of results.edn. */
export function unresponsiveNodesToEdn(unresponsive: readonly UnresponsiveNode[]): EdnList {
  return new EdnList(
    unresponsive.map(({ node, read, lastReplyMs }) =>
      ednMap({
        [typeof node === "string" ? "node" : "worker"]: node,
        "timed-out-at": read.completion.index,
        "last-reply-ms": lastReplyMs === undefined ? null : Math.round(lastReplyMs),
      }),
    ),
  );
}
