/**
 * The nemesis injects faults at random. Each enabled kind of fault follows a schedule: the fault
 * starts immediately, and is then alternately stopped and started. Each start or stop is a step.
 * The time between two steps is uniformly distributed between 0 and twice `nemesisIntervalSeconds`.
 * Each schedule has its own random stream, so the schedules are independent and their faults can
 * overlap in any combination.
 *
 * As in Maelstrom (jepsen.nemesis.combined), the nemesis performs one step at a time, and `pause`
 * and `kill` share a schedule. Each step of that schedule picks one of the two faults at random,
 * and starts or stops that fault.
 */

import { Keyword } from "../../history/edn.ts";
import {
  FAULT_KINDS,
  FAULTS,
  type Fault,
  type FaultContext,
  type FaultKind,
  type FaultName,
  type FaultOptions,
} from "./kinds.ts";
import { partition } from "./groups.ts";
import { Random } from "../random.ts";

/** The faults that Maelstrom also has. Faults in the same group share a schedule. */
const MAELSTROM_GROUPS: readonly (readonly FaultName[])[] = [["partition"], ["pause", "kill"]];

/**
 * All faults, grouped by schedule, in the order in which they are stopped at the end of a test.
 * Maelstrom's faults come first, in the order that Maelstrom uses. Every other fault has a schedule
 * of its own.
 */
const SCHEDULE_GROUPS: readonly (readonly FaultName[])[] = [
  ...MAELSTROM_GROUPS,
  ...FAULTS.filter((name) => !MAELSTROM_GROUPS.flat().includes(name)).map((name) => [name]),
];

export interface Nemesis {
  /**
   * The time at which the next step is due. It is Infinity while a step is in progress, or if no
   * faults are enabled.
   */
  readonly nextMs: number;
  /** True while a step is in progress. */
  readonly isBusy: boolean;
  /** Starts or stops a fault on the schedule that is due next. Resolves once that takes effect. */
  step(): Promise<void>;
  /** Stops every fault in sequence, even inactive ones, as Jepsen does. */
  end(): Promise<void>;
}

interface Schedule {
  readonly random: Random;
  readonly faults: readonly ScheduledFault[];
  nextMs: number;
}

interface ScheduledFault {
  readonly kind: FaultKind;
  readonly fault: Fault;
  isActive: boolean;
}

export function makeNemesis(context: FaultContext): Nemesis {
  const { clock, options, record } = context;
  const schedules = SCHEDULE_GROUPS.flatMap((group) => {
    const enabled = group.filter((name) => options.faults.includes(name));
    return enabled.length === 0 ? [] : [makeSchedule(enabled, context)];
  });
  let isBusy = false;

  function nextSchedule(): Schedule | undefined {
    return schedules.toSorted((a, b) => a.nextMs - b.nextMs)[0];
  }

  function start(scheduled: ScheduledFault): void {
    const { kind, fault } = scheduled;
    scheduled.isActive = true;
    for (const value of fault.start()) record(kind.startName, value);
  }

  async function stop(scheduled: ScheduledFault): Promise<void> {
    const { kind, fault } = scheduled;
    scheduled.isActive = false;
    record(kind.stopName, kind.affects === "nodes" ? Keyword.of("all") : null);
    record(kind.stopName, await fault.stop());
  }

  return {
    get nextMs() {
      return isBusy ? Infinity : (nextSchedule()?.nextMs ?? Infinity);
    },
    get isBusy() {
      return isBusy;
    },
    async step() {
      const schedule = nextSchedule();
      if (schedule === undefined) return;
      isBusy = true;
      const { random, faults } = schedule;
      schedule.nextMs = clock.now() + nextIntervalMs(random, options);
      const scheduled = faults.length > 1 ? random.pick(faults) : faults[0];
      if (scheduled?.isActive) await stop(scheduled);
      else if (scheduled !== undefined) start(scheduled);
      isBusy = false;
    },
    async end() {
      for (const scheduled of schedules.flatMap(({ faults }) => faults)) await stop(scheduled);
    },
  };
}

function makeSchedule(names: readonly FaultName[], context: FaultContext): Schedule {
  const random = makeScheduleRandom(context.options.seed, names);
  const faults = names.map((name) => {
    const kind = FAULT_KINDS[name];
    return { kind, fault: kind.make(context, random), isActive: false };
  });
  return { random, faults, nextMs: context.clock.now() };
}

function makeScheduleRandom(seed: number, names: readonly FaultName[]): Random {
  return new Random(seed, `fault ${names.join(" ")}`);
}

function nextIntervalMs(random: Random, { nemesisIntervalSeconds }: FaultOptions): number {
  return random.float() * 2 * nemesisIntervalSeconds * 1000;
}

/**
 * Predicts whether the total time for which the network is partitioned before `endMs` will exceed
 * `minDurationMs`. The prediction replays the random stream of the partition schedule.
 *
 * A partition that cuts no links does not count. For example, in a cluster of two nodes, a
 * `minority-third` partition isolates no node, and `majorities-ring` leaves both nodes connected.
 */
export function willPartition(
  options: FaultOptions,
  endMs: number,
  minDurationMs: number,
): boolean {
  if (!options.faults.includes("partition")) return false;
  const random = makeScheduleRandom(options.seed, ["partition"]);
  let totalMs = 0;
  let nowMs = 0;
  for (let count = 0; count < MAX_PREDICTED_PARTITIONS && nowMs < endMs; count++) {
    const durationMs = nextIntervalMs(random, options);
    const cuts = partition(random.pick(options.partitionKinds), options.nodes, random);
    if (cuts.size > 0) totalMs += Math.min(durationMs, endMs - nowMs);
    if (totalMs > minDurationMs) return true;
    nowMs += durationMs + nextIntervalMs(random, options);
  }
  // If the loop stopped at MAX_PREDICTED_PARTITIONS, partitions are so frequent that the seed
  // hardly matters. In that case it is enough that some partition cut a link.
  return nowMs < endMs && totalMs > 0;
}

/**
 * The most partitions that `willPartition` simulates. This bounds its running time if the nemesis
 * interval is tiny.
 */
const MAX_PREDICTED_PARTITIONS = 100;
