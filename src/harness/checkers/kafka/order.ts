/** Ordering anomalies in a log: non-monotonic sends and polls, skips, and dependency cycles. */

import { ednMap, EdnList, EdnSet, Keyword } from "../../history/edn.ts";
import { formatList, formatValue } from "../../history/text.ts";
import { EMPTY_GRAPH } from "../checker.ts";
import { completionToEdn, toTaggedOperation, formatSeconds } from "../../history/calls.ts";
import { Graph, EDGE_TYPES, addRealtimeOrder, cyclicComponents } from "../txn/graph.ts";
import {
  formatMessage,
  formatOffsets,
  formatValues,
  valuesToEdn,
  type LogAnomaly,
} from "./contents.ts";
import {
  formatCaller,
  type Log,
  isSendOrPoll,
  type KafkaOperation,
  type Message,
  type Offset,
  getMessages,
} from "./log.ts";

type Logs = ReadonlyMap<string, Log>;

/**
 * A process's position in a log: the last message that the process sent or polled, and the
 * operation in which it did so.
 */
interface Position {
  readonly message: Message;
  /** The offset that this operation saw. Other operations may have seen the message elsewhere. */
  readonly offset: Offset | undefined;
  readonly operation: KafkaOperation;
}

/**
 * Checks that each process advances correctly through each key's log:
 *
 * - The messages that one poll returns must be consecutive in the log, even if the poll failed.
 * - A poll must resume where the process's previous poll of that key ended. If the previous poll
 *   returned an empty list for the key, the next poll is allowed to start anywhere.
 * - A process's sends must have increasing offsets. They need not be consecutive, because other
 *   processes can send in between.
 *
 * After an `assign` operation, a process keeps its positions in the assigned keys, and forgets its
 * positions in all other keys.
 */
export function findOrderAnomalies(
  operations: readonly KafkaOperation[],
  logs: Logs,
): LogAnomaly[] {
  const found: LogAnomaly[] = [];
  /** Each process's send and poll positions, by key. */
  const positions = new Map<number, Record<"send" | "poll", Map<string, Position>>>();
  for (const operation of operations) {
    const { process, kind, type, keys } = operation;
    const last = positions.getOrInsertComputed(process, () => ({
      send: new Map(),
      poll: new Map(),
    }));
    if (kind === "assign" && type !== "fail") {
      const assigned = new Set(keys);
      for (const byKey of [last.send, last.poll]) {
        for (const key of byKey.keys()) if (!assigned.has(key)) byKey.delete(key);
      }
    }
    if (kind !== "send" && kind !== "poll") continue;
    for (const { key, observations } of operation.entries) {
      let before = type === "fail" ? undefined : last[kind].get(key);
      for (const { message, offset } of observations) {
        const after = { message, offset, operation };
        found.push(...checkStep(logs, before, after));
        before = after;
      }
      if (type === "fail") continue;
      if (before === undefined || observations.length === 0) last[kind].delete(key);
      else last[kind].set(key, before);
    }
  }
  return found;
}

/** Checks two messages that a process sent or polled on the same key, one after the other. */
function checkStep(logs: Logs, before: Position | undefined, after: Position): LogAnomaly[] {
  if (before === undefined) return [];
  const { message: from, operation: first } = before;
  const { message: to, operation: second } = after;
  const start = findLogIndex(from);
  const end = findLogIndex(to);
  // If either message has no known index in the log, the two cannot be compared.
  if (start === undefined || end === undefined) return [];
  const delta = end - start;
  if (first.kind === "send" ? delta > 0 : delta === 1) return [];
  const skipped = (logs.get(to.key) ?? []).slice(start + 1, end).map(({ message }) => message);
  const name = delta > 1 ? "poll-skip" : `nonmonotonic-${first.kind}`;
  const type = first === second ? `int-${name}` : name;
  return [
    {
      type,
      size: delta,
      calls: [first, ...skipped.flatMap(({ send }) => send ?? []), second],
      atFault: [second],
      messages: delta > 1 ? skipped : [to],
      toEdn: () =>
        ednMap({
          key: to.key,
          values: type === "poll-skip" ? undefined : [from.value, to.value],
          delta,
          skipped: delta > 1 ? valuesToEdn(skipped) : undefined,
          op: first === second ? completionToEdn(first) : undefined,
          ops: first === second ? undefined : [first, second].map(completionToEdn),
        }),
      describe: () => {
        const prefix = `${formatCaller(first)} ${first.kind === "send" ? "sent" : "polled"} ${formatMessage(from)}`;
        const at = `at ${formatSeconds(second.invocation.timeNs)} s`;
        const where = first === second ? "in the same poll" : at;
        const next = `message ${formatValue(to.value)} ${formatOffsets(to)}`;
        const problem = delta > 1 ? describeSkip(before, skipped, after) : "offsets must increase";
        return `${prefix} ${formatOffsets(from)} and then, ${where}, ${next}: ${problem}.`;
      },
    },
  ];
}

/**
 * A message with several offsets still has one index, so a poll without a gap can count as a skip.
 * This names only the messages whose sole offset lies between the two that were polled.
 */
function describeSkip(before: Position, skipped: readonly Message[], after: Position): string {
  const { offset: low = Infinity } = before;
  const { offset: high = -Infinity } = after;
  const missed = skipped.filter(
    ({ slots }) => slots.length === 1 && slots.every(({ offset }) => low < offset && offset < high),
  );
  if (missed.length === 0) return "with the conflicting offsets, that counts as a skip";
  return `it skipped ${formatValues(missed)}`;
}

/**
 * Returns a message's index in its log. A slot is the place in the log at one observed offset. A
 * duplicated message occupies several slots, and one slot can hold conflicting messages. Among the
 * slots in which this message was the first to be observed, the last slot gives the index.
 */
function findLogIndex(message: Message): number | undefined {
  return message.slots.findLast((slot) => slot.message === message)?.index;
}

/**
 * Finds cycles of write-read and real-time edges in a graph whose nodes are the sends and polls.
 * Such a cycle arises only when a poll returns a message that has not been sent yet. As in Elle,
 * each strongly connected component yields two anomalies: an example cycle, and a list of all the
 * operations in the component.
 */
export function findCycles(operations: readonly KafkaOperation[]): LogAnomaly[] {
  const nodes = operations.filter(isSendOrPoll);
  const firstCompletion = nodes.find(({ type }) => type === "ok")?.completion.index ?? Infinity;
  const hasEdges = nodes.some(
    (node) =>
      node.invocation.index > firstCompletion ||
      (node.kind === "poll" && getMessages(node).some(({ send }) => send !== undefined)),
  );
  if (!hasEdges) return [{ ...EMPTY_GRAPH, messages: [] }];
  if (nodes.flatMap(findEarlyPolls).length === 0) return [];
  const numbers = new Map(nodes.map((node, number) => [node, number]));
  const graph = new Graph(nodes.length);
  for (const [number, node] of nodes.entries()) {
    if (node.kind === "send") continue;
    for (const { send } of getMessages(node)) {
      const sent = send && numbers.get(send);
      if (sent !== undefined) graph.add(sent, number, EDGE_TYPES.wr);
    }
  }
  addRealtimeOrder(nodes, graph);
  const components = cyclicComponents(graph, EDGE_TYPES.wr | EDGE_TYPES.realtime);
  return components.flatMap((numbers) => {
    const component = numbers.flatMap((number) => nodes[number] ?? []);
    return [...component.flatMap(findEarlyPolls).slice(0, 1), cycleExistsAnomaly(component)];
  });
}

/** Returns an anomaly for each message that `poll` returned before the message was sent. */
function findEarlyPolls(poll: KafkaOperation): LogAnomaly[] {
  if (poll.kind === "send" || poll.type !== "ok") return [];
  return getMessages(poll).flatMap((message) => {
    const { key, value, send } = message;
    if (send === undefined || send.invocation.index < poll.completion.index) return [];
    const steps = [
      ednMap({ type: Keyword.of("wr"), key, value, "a-mop-index": 0, "b-mop-index": 0 }),
      ednMap({
        type: Keyword.of("realtime"),
        "a'": completionToEdn(poll),
        b: toTaggedOperation(send.invocation),
      }),
    ];
    const type = "G1c-realtime";
    return [
      {
        type,
        calls: [send, poll],
        atFault: [poll],
        messages: [message],
        toEdn: () =>
          ednMap({
            cycle: [send, poll, send].map(completionToEdn),
            steps: new EdnList(steps),
            type: Keyword.of(type),
          }),
        describe: () =>
          `${formatCaller(poll)} polled ${formatMessage(message)} before it was sent: the poll completed at ` +
          `${formatSeconds(poll.completion.timeNs)} s, and the send by ${formatCaller(send)} was invoked after that.`,
      },
    ];
  });
}

function cycleExistsAnomaly(component: readonly KafkaOperation[]): LogAnomaly {
  const type = "strong-PL-2-cycle-exists";
  const indexes = component.map(({ completion }) => completion.index);
  const earlyPolls = component.flatMap(findEarlyPolls);
  return {
    type,
    calls: earlyPolls[0]?.calls ?? component,
    atFault: earlyPolls[0]?.atFault,
    messages: earlyPolls.flatMap(({ messages }) => messages),
    toEdn: () =>
      ednMap({
        type: Keyword.of(type),
        not: Keyword.of("strong-read-committed"),
        subgraph: ["union", "ww", "wwp", "wr", "wrp", "realtime"].map((name) => Keyword.of(name)),
        "scc-size": component.length,
        scc: new EdnSet(indexes),
      }),
    describe: () =>
      "messages were polled before they were sent, which creates a dependency cycle between " +
      `operations ${formatList(indexes.map(String))}.`,
  };
}
