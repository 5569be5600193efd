/**
 * A cluster of nodes within this process: each is a guest that acts through a Host, as it would
 * behind standard input and output. Nodes take turns on cores: a node that has input, or whose time has
 * come, waits for its core, then reads all that has come and runs its timers. How long that takes is
 * decided by the delays.
 */

import { Backlog } from "../../../node/backlog.ts";
import { type Guest, type Host, isLogged, type LogLevel } from "../../../node/host.ts";
import { type Cluster, type NodeOutput, type Ending } from "./cluster.ts";
import { makeCore, VirtualDisk, type Core } from "./machine.ts";
import { Random } from "../random.ts";
import { excerpt } from "../../history/text.ts";
import { type Clock, type ScheduledCall } from "../time.ts";
import { type Delays } from "../jitter.ts";

/** A host that a guest can also tell that it ends, as a process does. */
interface EndingHost extends Host {
  end(ending: Pick<Ending, "exitCode" | "startError" | "details">): void;
}

export type MakeGuest = (host: EndingHost) => Guest;

export interface InProcessOptions {
  readonly seed: number;
  readonly delays: Delays;
  readonly logLevel?: LogLevel;
  /** Whether each node has a disk that outlives it. */
  readonly hasDisks?: boolean | undefined;
  /** Gets what a node logs, and when. */
  readonly log?: (name: string, level: LogLevel, text: string, timeMs: number) => void;
}

/** A process reads 64 KiB of its input at once: some 650 lines. */
const LINES_A_TURN_AT_MOST = 650;

/** What a node works with. */
interface Site {
  readonly clock: Clock;
  readonly observer: NodeOutput;
  readonly options: InProcessOptions;
  readonly random: Random;
  readonly core: Core;
  readonly disk: VirtualDisk | undefined;
  /** Whose program runs, and the line that it reads, if any. */
  readonly running: { name: string; line: string };
}

export function makeInProcessCluster(
  clock: Clock,
  observer: NodeOutput,
  makeGuest: MakeGuest,
  options: InProcessOptions,
): Cluster {
  const { seed, delays, hasDisks } = options;
  const nodes = new Map<string, InProcessNode>();
  /** How often each was started, in the order of their first starts. */
  const starts = new Map<string, number>();
  const disks = new Map<string, VirtualDisk | undefined>();
  const cores: Core[] = [];
  const running: Site["running"] = { name: "", line: "" };
  clock.stuck = () => {
    const { name, line } = running;
    const what =
      `Node ${name} appears to be in an infinite loop: it did not return within 10 s from ` +
      (line === ""
        ? "startup or a timer callback"
        : `handling this message:\n    ${excerpt(line)}`);
    observer.violated(name, what, "endless-loop");
  };

  function start(name: string): void {
    kill(name);
    const count = (starts.get(name) ?? 0) + 1;
    starts.set(name, count);
    const random = new Random(seed, `node ${name}, start ${count}`);
    const disk = disks.getOrInsertComputed(name, () => {
      return hasDisks ? new VirtualDisk(new Random(seed, `disk ${name}`)) : undefined;
    });
    const site = { clock, observer, options, random, disk, core: coreOf(name), running };
    nodes.set(name, startNode(name, makeGuest, site));
  }

  /** Nodes share cores in the order in which they were first started. */
  function coreOf(name: string): Core {
    const index = Math.floor([...starts.keys()].indexOf(name) / delays.nodesACore);
    return (cores[index] ??= makeCore(clock, delays));
  }

  function kill(name: string): void {
    nodes.get(name)?.die();
    nodes.delete(name);
  }

  return {
    start,
    write: (name, line) => nodes.get(name)?.receive(line),
    kill,
    pause: (name) => nodes.get(name)?.pause(),
    resume: (name) => nodes.get(name)?.resume(),
    close() {
      for (const name of nodes.keys()) kill(name);
      return Promise.resolve();
    },
  };
}

type InProcessNode = ReturnType<typeof startNode>;

function startNode(name: string, makeGuest: MakeGuest, site: Site) {
  const { clock, observer, random, core, disk, running } = site;
  const { logLevel = "error", log } = site.options;
  const backlog = new Backlog();
  /** Lines that came since the last turn. */
  let input: string[] = [];
  let alarm: ScheduledCall | undefined;
  let wakeAtMs = Infinity;
  let isAlive = true;
  let hasWritten = false;
  let pausedAtMs: number | undefined;
  /** Whether it waits for its turn. */
  let isWaiting = false;

  const host: EndingHost = {
    logLevel,
    get isBacklog() {
      return backlog.isOpen(clock.now());
    },
    now: () => clock.now(),
    random: () => random.next(),
    // A promise of a node that was killed may still write: nobody hears it.
    write(lines) {
      if (!isAlive) return;
      hasWritten = true;
      disk?.sync();
      for (const line of lines.split("\n")) observer.wrote(name, line);
    },
    writeAround: (head, bytes, tail) => host.write(join(head, bytes, tail)),
    wakeAt(timeMs) {
      alarm?.cancel();
      wakeAtMs = timeMs;
      alarm = timeMs === Infinity || !isAlive ? undefined : clock.at(timeMs, ask);
    },
    log(level, text) {
      if (isLogged(level, logLevel)) log?.(name, level, text, clock.now());
    },
    openDisk(_name, _nodeIds, restore) {
      disk?.records.forEach((record) => restore(record));
      return disk && ((record) => isAlive && disk.records.push(record));
    },
    end(ending) {
      if (!isAlive) return;
      die();
      observer.ended(name, { ...ending, signal: null, hasWritten });
    },
  };
  Object.assign(running, { name, line: "" });
  const guest = makeGuest(host);

  function ask(): void {
    if (isWaiting || pausedAtMs !== undefined || !isAlive) return;
    if (input.length === 0 && clock.now() < wakeAtMs) return;
    isWaiting = true;
    core({ name, turn });
  }

  /** Reads what has come, then runs the timers, as a process does. Returns how many lines it read. */
  function turn(): number {
    isWaiting = false;
    if (pausedAtMs !== undefined) return 0;
    const lines = input.splice(0, LINES_A_TURN_AT_MOST);
    if (input.length > 0) backlog.goesOn(clock.now());
    running.name = name;
    for (running.line of lines) if (isAlive) guest.receive(running.line);
    if (isAlive && clock.now() >= wakeAtMs) {
      running.line = "";
      host.wakeAt(Infinity);
      guest.wake();
    }
    ask();
    return lines.length;
  }

  function die(): void {
    if (isAlive) disk?.crash();
    isAlive = false;
    input = [];
    alarm?.cancel();
  }

  return {
    receive(line: string): void {
      if (!isAlive) return;
      input.push(line);
      ask();
    },
    die,
    pause(): void {
      pausedAtMs ??= clock.now();
    },
    resume(): void {
      if (pausedAtMs !== undefined) backlog.stoodStill(pausedAtMs, clock.now());
      pausedAtMs = undefined;
      ask();
    },
  };
}

const ENCODER = new TextEncoder();

/** Keeps a byte order mark that a node may write. */
const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** A UTF-16 unit takes at most three bytes. */
const BYTES_PER_UNIT_AT_MOST = 3;

/** Joined lines are written here, one after the other. */
let buffer = new Uint8Array(0);

/** Joins a line as bytes. Reads are long: to join them as strings takes a sixth of the time of a long run. */
function join(head: string, bytes: Uint8Array, tail: string): string {
  const needed = BYTES_PER_UNIT_AT_MOST * (head.length + tail.length) + bytes.length;
  if (needed > buffer.length) buffer = new Uint8Array(2 * needed);
  const start = ENCODER.encodeInto(head, buffer).written;
  buffer.set(bytes, start);
  const end = start + bytes.length;
  const { written } = ENCODER.encodeInto(tail, buffer.subarray(end));
  return UTF8.decode(buffer.subarray(0, end + written));
}
