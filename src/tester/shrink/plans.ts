/**
 * Plans of small runs: a few nodes and a scenario in the place of load and nemesis. Guesses are plans
 * in which most mistakes of gossip show; copies are plans that do what was done in a run.
 */

import { toJson } from "../history/edn.ts";
import { FAULT_KINDS } from "../run/faults/kinds.ts";
import { extractFaults, type FaultRecord } from "../run/faults/fault-records.ts";
import {
  formatScenario,
  parseScenario,
  type Scenario,
  type ScenarioStep,
} from "../run/faults/scenario.ts";
import { type Operation } from "../history/history.ts";
import { nodeNames } from "../workloads/test-options.ts";
import { makeNodeResolver } from "../history/calls.ts";
import { ADD_OPERATIONS } from "../workloads/index.ts";

export interface Plan {
  readonly nodes: readonly string[];
  readonly scenario: Scenario;
  readonly timeLimitSeconds: number;
  readonly latencyMs: number;
}

export interface FailedRun extends Omit<Plan, "scenario"> {
  readonly history: readonly Operation[];
  readonly concurrency: number | undefined;
  /** The values that went wrong, the most telling first; those that a scenario can broadcast. */
  readonly values: readonly (number | string)[];
}

/** Shows that a node which was killed has forgotten whom to tell. */
const RESTART = "0s kill n0; 0s restart n0";

/** The smallest first: of few nodes, few values and little time, with the kinds of fault of the run. */
export function guessesFor(run: FailedRun): readonly Plan[] {
  const { nodes, history, latencyMs, timeLimitSeconds } = run;
  const present = extractFaults(history);
  const kinds = new Set(present.map(({ kind }) => kind));
  const faults = ["", ...[...kinds].flatMap((kind) => FAULT_KINDS[kind].minimalScenarios ?? [])];
  const killMs = present.find(({ kind }) => kind === "kill")?.startMs ?? Infinity;
  if (broadcastsIn(run).some(({ atMs }) => atMs > killMs)) faults.splice(1, 0, RESTART);
  const counts = [1, 2, 5, nodes.length].filter((count) => count <= nodes.length);
  // Without a fault time seldom helps, but a race may show at the second try.
  const longSeconds = faults.length > 1 ? Math.min(timeLimitSeconds, 10) : 1;
  return [1, longSeconds].flatMap((seconds) =>
    [...new Set(counts)].flatMap((count) => {
      const names = nodeNames(count);
      const here = faults
        .filter((fault) => count > 1 || !/n1|rest\b/u.test(fault))
        .map((fault) => (count === 2 ? fault.replace(/rest\b/u, "n1") : fault));
      const one = ["broadcast 0 at n0"];
      // Two at each node at once: who forwards by a wrong rule, or loses a race, loses some.
      const many = [...names, ...names].map((name, index) => `broadcast ${index} at ${name}`);
      return [one, many].flatMap((broadcasts) =>
        here.map((fault) => {
          const atMs = fault === RESTART ? SOON_MS : 0;
          const steps = broadcasts.map((step) => `${atMs}ms ${step}`);
          const scenario = parseScenario([fault, ...steps].join(";"), names);
          return { nodes: names, scenario, timeLimitSeconds: seconds, latencyMs };
        }),
      );
    }),
  );
}

/** What was done around some values that went wrong, and then all that was done. */
export function copiesOf(run: FailedRun): readonly Plan[] {
  const { nodes, history, timeLimitSeconds, latencyMs } = run;
  const all = broadcastsIn(run);
  const failed = all.filter(({ value }) => run.values.includes(value));
  const faults = extractFaults(history);
  const around = failed.slice(0, VALUES_COPIED).map((broadcast) => {
    const present = faults.filter(({ startMs, endMs }) => {
      return startMs <= broadcast.atMs + AFTER_MS && (endMs ?? Infinity) >= broadcast.atMs;
    });
    const steps = [...stepsOf(present, nodes), broadcast];
    const firstMs = Math.min(...steps.map(({ atMs }) => atMs));
    return steps.map((step) => ({ ...step, atMs: step.atMs - firstMs }));
  });
  const wholes = [failed, all].map((broadcasts) => [...stepsOf(faults, nodes), ...broadcasts]);
  return [...around, ...wholes].map((steps) => {
    const scenario = steps
      .map((step) => ({ ...step, atMs: Math.min(step.atMs, timeLimitSeconds * 1000) }))
      .toSorted((one, other) => one.atMs - other.atMs);
    const seconds = Math.min(timeLimitSeconds, Math.ceil(lastMs(steps) / 1000) + 1);
    return keep({ nodes, scenario, timeLimitSeconds: seconds, latencyMs }, nodes);
  });
}

/** Copies are made of so many values, side by side. */
const VALUES_COPIED = 4;

/** A fault so much later may still have hit a message with the value. */
const AFTER_MS = 1000;

function lastMs(steps: readonly ScenarioStep[]): number {
  return Math.max(0, ...steps.map(({ atMs }) => atMs));
}

type Broadcast = Extract<ScenarioStep, { action: "broadcast" }>;

function broadcastsIn({ history, nodes, concurrency }: FailedRun): readonly Broadcast[] {
  const nodeOf = makeNodeResolver(nodes, concurrency);
  return history.flatMap(({ process, type, f, value, timeNs }): readonly Broadcast[] => {
    if (typeof process !== "number" || type !== "invoke" || !ADD_OPERATIONS.has(f)) return [];
    const node = nodeOf(process);
    const given = toJson(value);
    if (typeof node !== "string" || (typeof given !== "number" && typeof given !== "string"))
      return [];
    return [{ atMs: Math.round(timeNs / 1e6), action: "broadcast", value: given, node }];
  });
}

/** A heal ends all cuts and losses of a scenario; where two overlap, the copy is less exact. */
function stepsOf(faults: readonly FaultRecord[], nodes: readonly string[]): Scenario {
  const lines = faults.flatMap((fault) => {
    const { kind, hits, detail, endMs } = fault;
    // The history has this in the words of a scenario, and tells it when the message was sent.
    if (detail.startsWith("drop ")) return `${Math.floor(fault.startMs)}ms ${detail}`;
    const [start, end] = FAULT_KINDS[kind].actions ?? [];
    if (start === undefined) return [];
    const names = fault.nodes.join(",");
    // "20 %" is how the history tells a probability.
    const onMessages = `${start} ${detail.replace(" ", "")}`;
    const actions = { nodes: [`${start} ${names}`], links: cutsOf(fault), messages: [onMessages] };
    return [
      ...actions[hits].map((action) => `${Math.round(fault.startMs)}ms ${action}`),
      ...(endMs === null ? [] : [`${Math.round(endMs)}ms ${end} ${names}`.trimEnd()]),
    ];
  });
  return parseScenario(lines.join(";"), nodes);
}

/** A step for each group of nodes that does not hear the same others. */
function cutsOf({ cuts }: FaultRecord): readonly string[] {
  const ways = [...Map.groupBy(cuts, ([, sources]) => sources.join(","))].map(
    ([sources, group]) => [sources, group.map(([receiver]) => receiver).join(",")] as const,
  );
  return ways.flatMap(([sources, receivers], index) => {
    const back = ways.findIndex((way) => way[0] === receivers && way[1] === sources);
    if (back < 0) return `cut ${sources} to ${receivers}`;
    return back < index ? [] : `cut ${receivers} from ${sources}`;
  });
}

/** Plans that do less, the ones that do much less first. Each is as large as the plan, or smaller. */
export function smallerThan(plan: Plan): readonly Plan[] {
  const { nodes, scenario, timeLimitSeconds, latencyMs } = plan;
  const steps = withoutParts(scenario).map((less) => ({ ...plan, scenario: less }));
  const groups = [2, 3, 5, Math.ceil(nodes.length / 2)]
    .filter((count) => count < nodes.length)
    .map((count) => nodesUsedBy(plan).slice(0, count));
  const others =
    nodes.length <= 5 ? nodes.map((left) => nodes.filter((name) => name !== left)) : [];
  const last = lastMs(scenario);
  // A node that was just started again needs a moment.
  const atOnce = scenario.some(({ action }) => action === "restart") ? [] : [0];
  const speeds = last > SOON_MS ? [...atOnce, SOON_MS / last, 0.5] : last > 0 ? atOnce : [];
  const faster = speeds.map((speed) => {
    const sooner = scenario.map((step) => ({ ...step, atMs: rounded(step.atMs * speed) }));
    return { ...plan, scenario: sooner };
  });
  const shorter = [1, 2, 5, Math.ceil(timeLimitSeconds / 2)].filter(
    (seconds) => seconds < timeLimitSeconds && seconds * 1000 >= last,
  );
  let count = 0;
  const renumbered = scenario.map((step) =>
    step.action === "broadcast" ? { ...step, value: count++ } : step,
  );
  const isNumbered = formatScenario(renumbered) === formatScenario(scenario);
  const plans = [
    // All that follow take less time then.
    ...shorter.map((seconds) => ({ ...plan, timeLimitSeconds: seconds })),
    ...[...groups, ...others].map((kept) => keep(plan, kept)),
    ...steps,
    ...faster,
    ...(latencyMs > 0 ? [{ ...plan, latencyMs: 0 }] : []),
    ...(isNumbered ? [] : [{ ...plan, scenario: renumbered }]),
  ];
  return plans.filter(({ scenario: left }) => left.some(({ action }) => action === "broadcast"));
}

/** What is left of a list without one of its halves, its quarters and so on, or one of its items. */
function withoutParts<Item>(items: readonly Item[]): readonly (readonly Item[])[] {
  const found: (readonly Item[])[] = [];
  for (let size = items.length; size > 1;) {
    size = Math.ceil(size / 2);
    for (let at = 0; at < items.length; at += size) found.push(items.toSpliced(at, size));
  }
  return found;
}

/** Steps within this time are as good as those of one moment, but nodes can answer in between. */
const SOON_MS = 500;

function rounded(timeMs: number): number {
  return Math.round(timeMs / 100) * 100;
}

/** All nodes, first those that steps name. */
function nodesUsedBy({ nodes, scenario }: Plan): readonly string[] {
  const words = new Set(formatScenario(scenario).split(/[\s,;]+/u));
  return [...nodes.filter((name) => words.has(name)), ...nodes.filter((name) => !words.has(name))];
}

/** The plan with these nodes only, which get the names n0, n1, … in their order. */
function keep(plan: Plan, kept: readonly string[]): Plan {
  const old = plan.nodes.filter((name) => kept.includes(name));
  const nodes = nodeNames(old.length);
  const renamed = (names: readonly string[]): readonly string[] =>
    names.flatMap((name) => nodes[old.indexOf(name)] ?? []);
  return { ...plan, nodes, scenario: plan.scenario.flatMap((step) => rename(step, renamed)) };
}

/** Nothing is left of a step if a group of its nodes is gone. */
function rename(
  step: ScenarioStep,
  renamed: (names: readonly string[]) => readonly string[],
): readonly ScenarioStep[] {
  if (step.action === "broadcast") return renamed([step.node]).map((node) => ({ ...step, node }));
  if (step.action === "drop") {
    const [src, dest] = renamed([step.src, step.dest]);
    return src === undefined || dest === undefined ? [] : [{ ...step, src, dest }];
  }
  if (!("nodes" in step)) return [step];
  const nodes = renamed(step.nodes);
  const others = "from" in step ? step.from : "to" in step ? step.to : "rest";
  const left = others === "rest" ? others : renamed(others);
  if (nodes.length === 0 || left.length === 0) return [];
  if (step.action === "cut") return [{ ...step, nodes, from: left }];
  return [step.action === "cut-one-way" ? { ...step, nodes, to: left } : { ...step, nodes }];
}

/** With this added a number is no counter and no time in a message, and still has 32 bits. */
const MUCH = 7_000_000;

/** A plan with large numbers in the place of its own, and how to put those back into a text. */
export function withLargeValues<Any extends Plan>(
  plan: Any,
): { readonly large: Any; readonly restore: (text: string) => string } {
  const numbers: number[] = [];
  const scenario = plan.scenario.map((step) => {
    if (step.action !== "broadcast" || typeof step.value !== "number") return step;
    numbers.push(step.value);
    return { ...step, value: step.value + MUCH };
  });
  const restore = (text: string): string =>
    numbers.reduce((less, number) => less.replaceAll(`${number + MUCH}`, `${number}`), text);
  return { large: { ...plan, scenario }, restore };
}
