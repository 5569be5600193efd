/**
 * Removing an operation shifts the messages after it, and may change which node wins an election.
 * The faults then miss. This file moves them back to the messages that they used to hit.
 */

import { renameInFault, withSteps } from "../plan/edits.ts";
import { type SentMessage } from "../plan/messages.ts";
import { type Plan, type PlannedFault } from "../plan/plan.ts";
import { sortByTime, startsFault } from "../run/faults/scenario.ts";

/** The last message that a node got through before a fault hit it. */
export interface Anchor {
  /** The fault's position in its plan. */
  readonly faultIndex: number;
  readonly type: string;
  /** How long after the message the fault began. */
  readonly offsetMs: number;
}

/** `messages` come from a run of the plan that failed. */
export function findAnchors(plan: Plan, messages: readonly SentMessage[]): readonly Anchor[] {
  return plan.faults.flatMap((fault, faultIndex) => {
    const victims = victimsOf(fault);
    const last = candidatesFor(plan, faultIndex, messages).findLast(
      ({ sender, sentMs }) => sentMs < fault.atMs && victims.includes(sender),
    );
    return last === undefined
      ? []
      : { faultIndex, type: last.type, offsetMs: fault.atMs - last.sentMs };
  });
}

/**
 * Moves a fault, and the steps after it, to the nearest message of its anchor's type. If only
 * another node sent that type, the two nodes swap roles. `messages` come from a run of `plan`.
 * Returns undefined if the fault is on target, or if there is no such message.
 */
export function reaim(
  plan: Plan,
  anchor: Anchor,
  messages: readonly SentMessage[],
): Plan | undefined {
  const { faultIndex, type, offsetMs } = anchor;
  const fault = plan.faults[faultIndex];
  const victims = fault === undefined ? [] : victimsOf(fault);
  if (fault === undefined || victims.length === 0) return undefined;
  const distance = ({ sentMs }: SentMessage): number => Math.abs(sentMs + offsetMs - fault.atMs);
  const similar = candidatesFor(plan, faultIndex, messages)
    .filter((message) => message.type === type)
    .toSorted((a, b) => distance(a) - distance(b));
  const match = similar.find(({ sender }) => victims.includes(sender)) ?? similar[0];
  if (match === undefined) return undefined;
  const [victim = ""] = victims.includes(match.sender) ? [match.sender] : victims;
  const shiftMs = Math.round(match.sentMs + offsetMs - fault.atMs);
  if (victim === match.sender && Math.abs(shiftMs) <= 1) return undefined;

  const sinceMs = previousStartMs(plan, faultIndex);
  const swap = (node: string): string =>
    node === victim ? match.sender : node === match.sender ? victim : node;
  const move = (atMs: number): number => (atMs < fault.atMs ? atMs : atMs + shiftMs);
  const operations = plan.operations.map((operation) =>
    operation.atMs <= sinceMs
      ? operation
      : { ...operation, node: swap(operation.node), atMs: move(operation.atMs) },
  );
  const faults = plan.faults.flatMap((each, index) =>
    (index < faultIndex ? [each] : renameInFault(each, (nodes) => nodes.map(swap))).map(
      (renamed) => ({
        ...renamed,
        atMs: move(each.atMs),
      }),
    ),
  );
  return withSteps(plan, { operations: sortByTime(operations), faults: sortByTime(faults) });
}

/** The messages between nodes that were delivered since the previous fault began. */
function candidatesFor(
  plan: Plan,
  faultIndex: number,
  messages: readonly SentMessage[],
): SentMessage[] {
  const sinceMs = previousStartMs(plan, faultIndex);
  const untilMs = plan.faults.slice(faultIndex + 1).find(startsFault)?.atMs ?? Infinity;
  return messages.filter(
    ({ sentMs, isDropped, receiver }) =>
      sinceMs < sentMs && sentMs < untilMs && !isDropped && receiver !== undefined,
  );
}

function previousStartMs({ faults }: Plan, faultIndex: number): number {
  return faults.slice(0, faultIndex).findLast(startsFault)?.atMs ?? -1;
}

function victimsOf(fault: PlannedFault): readonly string[] {
  if (fault.action === "drop") return [fault.src];
  return startsFault(fault) && "nodes" in fault ? fault.nodes : [];
}
