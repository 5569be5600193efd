/**
 * Builds the scenario steps that the user adds interactively: node actions, dropped messages and
 * partitions.
 */

import {
  isRequestStep,
  formatStep,
  type Scenario,
  type ScenarioAction,
} from "../harness/run/faults/scenario.ts";
import { isClient } from "../node/message.ts";
import { formatLabel } from "../view/run/labels.ts";
import { type Message } from "../view/run/messages.ts";
import { type Point } from "../view/page/map-layout.ts";
import { type RunView } from "../view/run/run.ts";
import { type Experiment } from "./experiment.ts";

/**
 * Merges new steps into a scenario, in time order. A new step goes after any existing steps with
 * the same time.
 */
export function withSteps(steps: Scenario, added: Scenario): Scenario {
  return [...steps, ...added].toSorted((a, b) => a.atMs - b.atMs);
}

/** Formats one step per line, for the editor. */
export function formatLines(steps: Scenario): string {
  return steps.map(formatStep).join("\n");
}

/**
 * Converts the playback position to the time of a new step, in whole milliseconds. It rounds up, so
 * that the step cannot alter events that have already been shown.
 */
export function toStepTime(cursorMs: number): number {
  return Math.max(0, Math.ceil(cursorMs));
}

/** The state of a node and the network at the playback position. */
interface FaultState {
  readonly isKilled: boolean;
  readonly isPaused: boolean;
  /** True if there is a network fault that a `heal` step would end. */
  readonly hasNetworkFault: boolean;
}

/**
 * True if a scripted network fault is active at `atMs`. Faults that the nemesis injects at random
 * are ignored, because a `heal` step cannot end them.
 */
export function hasNetworkFaultAt(steps: Scenario, atMs: number): boolean {
  const last = steps.findLast((step) => step.atMs <= atMs && NETWORK_ACTIONS.has(step.action));
  return last !== undefined && last.action !== "heal";
}

const NETWORK_ACTIONS: ReadonlySet<ScenarioAction["action"]> = new Set([
  "cut",
  "cut-one-way",
  "isolate",
  "lose",
  "duplicate",
  "heal",
]);

/** Lists the actions available for a node, with their button labels. */
export function availableActions(
  node: string,
  { isKilled, isPaused, hasNetworkFault }: FaultState,
): readonly (readonly [text: string, action: ScenarioAction])[] {
  const nodes = [node];
  const up: readonly (readonly [string, ScenarioAction])[] = [
    ["Kill", { action: "kill", nodes }],
    isPaused ? ["Resume", { action: "resume", nodes }] : ["Pause", { action: "pause", nodes }],
  ];
  return [
    ...(isKilled ? [["Restart", { action: "restart", nodes }] as const] : up),
    ["Isolate", { action: "isolate", nodes }],
    ...(hasNetworkFault ? [["Heal the network", { action: "heal" }] as const] : []),
  ];
}

/**
 * Returns a step that drops the message. Timing varies between real-time runs, so the step
 * identifies the message by count: the nth message of its type from its sender to its recipient.
 * Returns no step if the message was not delivered, or if its sender or recipient is not a node.
 * Also returns no step if the message was sent before the workload started (time 0) or after
 * `endMs`.
 */
export function dropSteps({ messages, nodes }: RunView, message: Message, endMs: number): Scenario {
  const { index, src, dest, type, sendMs, end } = message;
  const isBetweenNodes = nodes.includes(src) && nodes.includes(dest);
  if (end !== "recv" || !isBetweenNodes || sendMs <= 0 || sendMs > endMs) return [];
  const similar = messages.filter((other) => {
    const isBefore = other.index <= index && other.sendMs > 0;
    return isBefore && other.src === src && other.dest === dest && other.type === type;
  });
  return [{ atMs: 0, action: "drop", src, dest, picked: { type, count: similar.length } }];
}

export type AskStep = Extract<Scenario[number], { action: "ask" }>;

/** Describes the reply to the request that an `ask` step sent. */
export function describeReply({ messages }: RunView, { atMs, node, body }: AskStep): string {
  // Message times are rounded and then shifted to match the history, so the request's send time can
  // be slightly earlier than `atMs`. Allow a difference of up to 1 ms.
  const sent = messages.find(({ src, dest, type, sendMs }) => {
    return isClient(src) && dest === node && type === body["type"] && sendMs >= atMs - 1;
  });
  if (sent === undefined) return `The run has no record of the request to ${node}.`;
  const reply = messages.find(({ request }) => request === sent.index);
  if (reply === undefined) return `${node} did not reply.`;
  if (reply.body === undefined) return `${node} replied ${formatLabel(reply)}.`;
  const errorName = reply.type === "error" ? ` (${formatLabel(reply)})` : "";
  return `${node} replied ${reply.body}${errorName}`;
}

/**
 * The recovery period is the wait between the time limit and the final reads. In a run without
 * faults, it lasts this long plus `transitSeconds`.
 */
const SYNC_SECONDS = 1;

/**
 * In a run with faults, the recovery period lasts this long plus `transitSeconds`. The nodes need
 * the extra time to resend lost messages.
 */
const REPAIR_SECONDS = 3;

/**
 * Adds steps to an experiment that runs the user's node. The steps take effect at `atMs`. The time
 * limit is extended past `atMs`, and the recovery period is extended to let the nodes converge.
 */
export function extendWith(experiment: Experiment, added: Scenario, atMs: number): Experiment {
  const { timeLimitSeconds, recoverySeconds } = experiment;
  const endMs = timeLimitSeconds * 1000;
  // The harness ends all faults at the time limit. If the limit is about to move, add steps that
  // end the faults at the old limit, so that the events already shown do not change.
  const endings = atMs >= endMs ? endFaultsAt(experiment.steps, endMs) : [];
  const steps = withSteps(experiment.steps, [...endings, ...added]);
  const baseSeconds = steps.every(isRequestStep) ? SYNC_SECONDS : REPAIR_SECONDS;
  return {
    ...experiment,
    steps,
    timeLimitSeconds: Math.max(timeLimitSeconds, Math.ceil((atMs + 1) / 1000)),
    recoverySeconds: Math.max(recoverySeconds, baseSeconds + transitSeconds(experiment)),
  };
}

/**
 * True if the recovery period is the default or a value that `extendWith` would choose. In either
 * case, the user has probably not set the period.
 */
export function hasAutomaticRecovery(experiment: Experiment): boolean {
  const transit = transitSeconds(experiment);
  const automatic = [SYNC_SECONDS, SYNC_SECONDS + transit, REPAIR_SECONDS + transit];
  return automatic.includes(experiment.recoverySeconds);
}

/** The time that a value needs to pass through every node in turn. */
function transitSeconds({ latencyMs, nodeCount }: Experiment): number {
  return (latencyMs * nodeCount) / 1000;
}

/** Returns the steps that end whichever scripted faults are still active after `steps`. */
function endFaultsAt(steps: Scenario, atMs: number): Scenario {
  const killed = new Set<string>();
  const paused = new Set<string>();
  for (const step of steps) {
    for (const node of "nodes" in step ? step.nodes : []) {
      if (step.action === "kill") killed.add(node);
      if (step.action === "restart") killed.delete(node);
      if (step.action === "pause" && !killed.has(node)) paused.add(node);
      if (step.action === "resume" || step.action === "kill") paused.delete(node);
    }
  }
  const endings: ScenarioAction[] = [];
  if (hasNetworkFaultAt(steps, atMs)) endings.push({ action: "heal" });
  if (paused.size > 0) endings.push({ action: "resume", nodes: [...paused] });
  if (killed.size > 0) endings.push({ action: "restart", nodes: [...killed] });
  return endings.map((action) => ({ atMs, ...action }));
}

/**
 * Suggests an unused value to broadcast. Suggestions count up from a power of ten that is larger
 * than any value the workload generates.
 */
export function nextValue({ rate, timeLimitSeconds, steps }: Experiment): number {
  const first = 10 ** Math.max(3, Math.ceil(Math.log10(rate * timeLimitSeconds + 1)));
  const successors = steps.map((step) =>
    step.action === "broadcast" && typeof step.value === "number" ? step.value + 1 : 0,
  );
  return Math.max(first, ...successors);
}

type CutAction = Extract<ScenarioAction, { action: "cut" }>;

/**
 * Splits the nodes along the line through `from` and `to`, and returns an action that cuts off the
 * smaller group from the rest. Returns undefined if all nodes are on the same side of the line.
 */
export function partitionByLine(
  from: Point,
  to: Point,
  nodes: readonly string[],
  points: readonly Point[],
): CutAction | undefined {
  const isLeft = points.map(
    ({ x, y }) => (to.x - from.x) * (y - from.y) - (to.y - from.y) * (x - from.x) < 0,
  );
  const left = nodes.filter((_, index) => isLeft[index]);
  const right = nodes.filter((_, index) => !isLeft[index]);
  if (left.length === 0 || right.length === 0) return undefined;
  return { action: "cut", nodes: left.length < right.length ? left : right, from: "rest" };
}
