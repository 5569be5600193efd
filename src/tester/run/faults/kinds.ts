/**
 * The kinds of fault that the nemesis starts and ends. `partition`, `kill` and `pause` are Maelstrom's
 * (jepsen.nemesis.combined); the others name their entries in the same way. A new kind is a name in
 * FAULTS and a row in FAULT_KINDS: options, history, verdict and pages follow from these. `eddy shrink`
 * repeats it if a scenario has actions for it.
 */

import { EdnMap, EdnSet, Float, Keyword, type Edn } from "../../history/edn.ts";
import { type Cuts, type Disturbance, type Network, type PacketContent } from "../network.ts";
import { type Random } from "../random.ts";
import { type Clock } from "../time.ts";
import {
  cutOff,
  drawPart,
  drawTargets,
  partition,
  type GroupKind,
  type PartitionKind,
  type TargetKind,
} from "./groups.ts";
import { type Scenario } from "./scenario.ts";

/** Maelstrom's, and then ours. */
export const FAULTS = ["partition", "kill", "pause", "one-way", "loss", "duplicate"] as const;
export type FaultName = (typeof FAULTS)[number];

/** What verdict and pages know of a kind of fault. */
export interface FaultLook {
  readonly hits: "nodes" | "links" | "messages";
  /** A colour of the pages' palette. */
  readonly colour: "bad" | "cut" | "loss" | "duplicate";
  /** What the key of a diagram calls its mark. */
  readonly mark: string;
}

/** A kind of fault: what the history calls its start and its end, and how to make one. */
export interface FaultKind extends FaultLook {
  /** Names one occurrence in the summary; the plural adds an "s". */
  readonly noun: string;
  /** What is true while it lasts, such as "20 % of …"; of nodes, what they are. */
  effect(detail: string): string;
  readonly startName: string;
  readonly stopName: string;
  /** The actions of a scenario that start and end it, if there are any. */
  readonly actions?: readonly [start: string, end: string];
  /** Scenarios of some nodes from n0 on that show, with a broadcast at n0, who does not bear it. */
  readonly guesses?: readonly string[];
  make(context: FaultContext, random: Random): Fault;
}

/** The history has two entries for each start and each end: what is to be done, and what was done. */
export interface Fault {
  /** Draws what to do, and does it. */
  start(): readonly [drawn: Edn, done: Edn];
  /** Ends the fault if it is active. The first entry is for all nodes, or has no value. */
  stop(): Edn | Promise<Edn>;
}

/** What nemesis and scenario work with. */
export interface FaultContext {
  readonly clock: Clock;
  readonly network: Network;
  readonly control: NodeControl;
  readonly options: FaultOptions;
  /** Writes an entry into the history. */
  record(f: string, value: Edn): void;
  /** Lets a client of its own send a request; done when it has ended, or at once if it is none of the workload. */
  ask(node: string, body: PacketContent): Promise<void>;
  /** The tester itself failed. */
  failed(error: unknown): void;
}

/** What can be done to a node, by its name. */
export interface NodeControl {
  kill(name: string): void;
  /** Starts a killed node again; done when it has answered its `init`, or was killed before it did. */
  restart(name: string): Promise<void>;
  pause(name: string): void;
  /** Does nothing to a node that is not paused. */
  resume(name: string): void;
  /** A node is starting until it has answered its `init`. */
  stateOf(name: string): "starting" | "up" | "paused" | "down";
}

/** What a test is asked that concerns faults. */
export interface FaultOptions {
  readonly seed: number;
  readonly nodes: readonly string[];
  /** What is done at fixed times, besides what the nemesis draws. */
  readonly scenario: Scenario;
  readonly faults: readonly FaultName[];
  /** The mean time from the start of a fault to its end, and from there to its next start. */
  readonly nemesisIntervalSeconds: number;
  /** The kinds of partition to draw from. */
  readonly partitionKinds: readonly PartitionKind[];
  /** If given, partitions of kind `one` cut this node instead of any. */
  readonly isolatedNode: string | undefined;
  /** How many nodes a cut in one direction separates from the rest, drawn each time. */
  readonly oneWayGroups: readonly GroupKind[];
  /** How many nodes are paused at once, drawn each time. */
  readonly pauseGroups: readonly TargetKind[];
  /** How many nodes are killed at once. */
  readonly killGroups: readonly TargetKind[];
  /** The fraction of the messages between servers that is lost while that fault lasts. */
  readonly lossProbability: number;
  /** The fraction that is delivered twice. */
  readonly duplicateProbability: number;
}

/** What the history says was done to the network. */
export const LOSING: Keyword = Keyword.of("loss");
export const DUPLICATING: Keyword = Keyword.of("duplicate");
/** A cut, or a loss, has ended: from here on the verdict counts how long the nodes take to heal. */
export const HEALED: Keyword = Keyword.of("network-healed");
export const NOT_DUPLICATING: Keyword = Keyword.of("no-duplicates");

export const FAULT_KINDS: Readonly<Record<FaultName, FaultKind>> = {
  /** The network falls into parts that do not hear each other. */
  partition: {
    hits: "links",
    colour: "cut",
    mark: "partition",
    noun: "partition",
    effect: (kind) => `the network is partitioned (${kind})`,
    startName: "start-partition",
    stopName: "stop-partition",
    actions: ["cut", "heal"],
    guesses: ["0s cut n0 from rest"],
    make: onNetwork("partition", HEALED, (options, random) => {
      const { nodes, partitionKinds, isolatedNode } = options;
      const kind = random.pick(partitionKinds);
      const drawn = partition(kind, nodes, random);
      const isFixed = kind === "one" && isolatedNode !== undefined;
      const cuts = isFixed ? cutOff(nodes, [isolatedNode], "rest") : drawn;
      return [Keyword.of(kind), { cuts }, isolated(cuts)];
    }),
  },

  /** Some nodes are killed, and started again later. */
  kill: {
    hits: "nodes",
    colour: "bad",
    mark: "kill and restart",
    noun: "kill",
    effect: () => "down",
    startName: "kill",
    stopName: "start",
    actions: ["kill", "restart"],
    guesses: ["500ms kill n0", "0s kill n1"],
    make({ options: { nodes, killGroups }, control }, random) {
      let killed: readonly string[] = [];
      return {
        start() {
          const kind = random.pick(killGroups);
          killed = drawTargets(kind, nodes, random);
          for (const name of killed) control.kill(name);
          return [nameOfTargets(kind), states(killed, () => "killed")];
        },
        stop: () => restart(control, killed, nodes),
      };
    },
  },

  /** Some nodes stand still, as under SIGSTOP. */
  pause: {
    hits: "nodes",
    colour: "cut",
    mark: "pause",
    noun: "pause",
    effect: () => "paused",
    startName: "pause",
    stopName: "resume",
    actions: ["pause", "resume"],
    guesses: ["0s pause n1"],
    make: ({ options: { nodes, pauseGroups }, control }, random) => ({
      start() {
        const kind = random.pick(pauseGroups);
        const paused = drawTargets(kind, nodes, random).filter((name) =>
          ["up", "paused"].includes(control.stateOf(name)),
        );
        for (const name of paused) control.pause(name);
        return [nameOfTargets(kind), states(paused, () => "paused")];
      },
      stop() {
        for (const name of nodes) control.resume(name);
        return states(nodes, () => "resumed");
      },
    }),
  },

  /** Some nodes hear nobody else, or are heard by nobody else. */
  "one-way": {
    hits: "links",
    colour: "cut",
    mark: "partition",
    noun: "one-way partition",
    effect: (kind) => `the network is partitioned in one direction (${kind})`,
    startName: "start-one-way",
    stopName: "stop-one-way",
    actions: ["cut", "heal"],
    guesses: ["0s cut n0 to rest", "0s cut n1 to n0"],
    make: onNetwork("one-way", HEALED, ({ nodes, oneWayGroups }, random) => {
      const kind = random.pick(oneWayGroups);
      const effect = random.pick(["deaf", "mute"] as const);
      const cuts = cutOff(nodes, drawPart(kind, nodes, random), "rest", effect);
      return [[Keyword.of(effect), Keyword.of(kind)], { cuts }, isolated(cuts)];
    }),
  },

  /** Messages between servers get lost. */
  loss: {
    hits: "messages",
    colour: "loss",
    mark: "message loss",
    noun: "loss period",
    effect: (percent) => `${percent} of server messages are dropped`,
    startName: "start-loss",
    stopName: "stop-loss",
    actions: ["lose", "heal"],
    guesses: ["0s drop n0 to n1", "0s lose 50%"],
    make: onNetwork("loss", HEALED, ({ lossProbability }) => {
      return [new Float(lossProbability), { lossProbability }, LOSING];
    }),
  },

  /** Messages between servers are delivered twice. */
  duplicate: {
    hits: "messages",
    colour: "duplicate",
    mark: "duplication",
    noun: "duplication period",
    effect: (percent) => `${percent} of server messages are duplicated`,
    startName: "start-duplicate",
    stopName: "stop-duplicate",
    actions: ["duplicate", "heal"],
    guesses: ["0s duplicate 100%"],
    make: onNetwork("duplicate", NOT_DUPLICATING, ({ duplicateProbability }) => {
      return [new Float(duplicateProbability), { duplicateProbability }, DUPLICATING];
    }),
  },
};

/** What makes a fault of the network: `draw` gives what is to be done, how, and what was done. */
function onNetwork(
  name: FaultName,
  ended: Keyword,
  draw: (options: FaultOptions, random: Random) => readonly [drawn: Edn, Disturbance, done: Edn],
): FaultKind["make"] {
  return ({ network, options }, random) => ({
    start() {
      const [drawn, disturbance, done] = draw(options, random);
      network.disturb(name, disturbance);
      return [drawn, done];
    },
    stop() {
      network.heal(name);
      return ended;
    },
  });
}

/** `[:isolated {"n1" #{"n2"}}]`, as Jepsen notes by receiver whom it does not hear. */
export function isolated(cuts: Cuts): Edn {
  const receivers = [...cuts].map(
    ([receiver, sources]) => [receiver, new EdnSet([...sources])] as const,
  );
  return [Keyword.of("isolated"), new EdnMap(receivers)];
}

/** Jepsen has nil for any number of nodes. */
function nameOfTargets(kind: TargetKind): Edn {
  return kind === "some" ? null : Keyword.of(kind);
}

/** Starts those of the killed nodes that are still down, and says of all that were named what was done. */
export async function restart(
  control: NodeControl,
  killed: readonly string[],
  named: readonly string[] = killed,
): Promise<Edn> {
  const started = new Set(killed.filter((name) => control.stateOf(name) === "down"));
  await Promise.all([...started].map((name) => control.restart(name)));
  return states(named, (name) => (started.has(name) ? "started" : "already-running"));
}

/** `{"n1" :killed, …}`, as Jepsen notes what was done to each node. */
export function states(names: readonly string[], stateOf: (name: string) => string): Edn {
  return new EdnMap(names.map((name) => [name, Keyword.of(stateOf(name))]));
}
