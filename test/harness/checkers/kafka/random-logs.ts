/**
 * Generates random histories of a simulated log service. The service is either correct or has one
 * injected bug. The checker must accept a correct service's histories and detect each injected bug.
 */

import { EdnMap, Keyword, type Edn } from "../../../../src/harness/history/edn.ts";
import { type Operation } from "../../../../src/harness/history/history.ts";
import { Random } from "../../../../src/harness/run/random.ts";

export const BUGS = [
  "lost-write",
  "unseen",
  "duplicate",
  "inconsistent-offsets",
  "G1a",
  "phantom",
  "G1c-realtime",
  "int-poll-skip",
  "int-nonmonotonic-poll",
  "poll-skip",
  "nonmonotonic-poll",
  "nonmonotonic-send",
] as const;
export type Bug = (typeof BUGS)[number];

type Entry = [offset: number, value: number];

const SEND_OUTCOMES = ["ok", "ok", "ok", "ok", "fail", "info"] as const;
type SendOutcome = (typeof SEND_OUTCOMES)[number];

interface Client {
  process: number;
  /** The next offset to poll, per key. */
  positions: Map<string, number>;
  /**
   * The offset of the last send, per key. A crash clears the map, and an `assign` operation keeps
   * only the assigned keys. The checker also forgets a client's earlier sends on those two events.
   */
  lastSends: Map<string, number>;
  /** The remaining steps of the client's pending operation. */
  steps: (() => void)[];
}

const CLIENTS = 4;
const KEYS = ["a", "b", "c"];
/** The number of iterations. In each, a random client starts or advances an operation. */
const STEP_COUNT = 300;

export interface GeneratedHistory {
  readonly history: readonly Operation[];
  /** False if the run offered no opportunity to inject the bug. */
  readonly isInjected: boolean;
}

export function generateHistory(seed: number, bug?: Bug): GeneratedHistory {
  return new LogSimulator(seed, bug).run();
}

class LogSimulator {
  readonly #random: Random;
  readonly #bug: Bug | undefined;
  readonly #operations: Operation[] = [];
  readonly #logs = new Map(KEYS.map((key): [string, Entry[]] => [key, []]));
  readonly #clients = Array.from({ length: CLIENTS }, (_, process): Client => {
    return { process, positions: new Map(), lastSends: new Map(), steps: [] };
  });
  #nextValue = 1;
  #nextOffset = 0;
  #isInjected = false;

  constructor(seed: number, bug: Bug | undefined) {
    this.#random = new Random(seed, "log");
    this.#bug = bug;
  }

  run(): GeneratedHistory {
    for (let step = 0; step < STEP_COUNT; step++) {
      const client = this.#random.pick(this.#clients);
      if (client.steps.length === 0) this.#invoke(client);
      else client.steps.shift()?.();
    }
    for (const client of this.#clients) this.#finish(client);
    const last = this.#random.pick(this.#clients);
    for (const key of KEYS) {
      this.#send(last, key, "ok", this.#shouldInject("unseen", 1));
      this.#finish(last);
    }
    for (const client of this.#clients) this.#readAll(client);
    return { history: this.#operations, isInjected: this.#isInjected };
  }

  #invoke(client: Client): void {
    const roll = this.#random.below(20);
    if (roll === 0) {
      this.#crash(client);
    } else if (roll < 3) {
      const keys = KEYS.filter(() => this.#random.chance(0.7));
      this.#assign(client, keys, false);
    } else if (roll < 11) {
      this.#poll(client, this.#random.chance(0.1) ? "info" : "ok");
    } else {
      this.#send(client, this.#random.pick(KEYS), this.#random.pick(SEND_OUTCOMES), false);
    }
    if (this.#random.chance(0.3)) this.#finish(client);
  }

  #finish(client: Client): void {
    for (const step of client.steps.splice(0)) step();
  }

  #record(client: Client, type: Operation["type"], f: string, value: Edn): void {
    const index = this.#operations.length;
    this.#operations.push({ index, timeNs: index * 1e6, type, process: client.process, f, value });
    if (type !== "info") return;
    client.process += CLIENTS;
    client.positions = new Map();
    client.lastSends = new Map();
  }

  #crash(client: Client): void {
    this.#record(client, "invoke", "crash", null);
    this.#record(client, "info", "crash", null);
  }

  #assign(client: Client, keys: readonly string[], seeksToStart: boolean): void {
    this.#record(client, "invoke", "assign", keys);
    const { positions, lastSends } = client;
    client.positions = new Map(
      keys.map((key) => [key, seeksToStart ? 0 : (positions.get(key) ?? 0)]),
    );
    client.lastSends = new Map([...lastSends].filter(([key]) => keys.includes(key)));
    this.#record(client, "ok", "assign", keys);
  }

  #send(client: Client, key: string, outcome: SendOutcome, isLost: boolean): void {
    const value = this.#nextValue++;
    const log = this.#logs.get(key) ?? [];
    let offset: number | undefined;
    const store = (): void => {
      offset = this.#nextOffset;
      this.#nextOffset += 2 + this.#random.below(3);
      if (!isLost && !(outcome === "ok" && this.#shouldInject("lost-write")))
        log.push([offset, value]);
      if (outcome === "ok" && this.#shouldInject("duplicate")) log.push([offset + 1, value]);
    };
    const other = this.#clients.find(
      (candidate) => candidate !== client && candidate.steps.length === 0,
    );
    if (other && this.#shouldInject("G1c-realtime")) {
      store();
      this.#readAll(other);
    }
    this.#record(client, "invoke", "send", [[Keyword.of("send"), key, value]]);
    client.steps = [
      () => {
        const last = client.lastSends.get(key) ?? 0;
        if (offset !== undefined) return;
        if (outcome === "ok" && last > 0 && this.#shouldInject("nonmonotonic-send")) {
          offset = last - 1;
          log.splice(
            log.findIndex((entry) => entry[0] === last),
            0,
            [offset, value],
          );
        } else if (outcome === "ok") store();
        else if (outcome === "fail" ? this.#shouldInject("G1a") : this.#random.chance(0.5)) store();
      },
      () => {
        const sent: Edn = outcome === "ok" && offset !== undefined ? [offset, value] : value;
        if (outcome === "ok" && offset !== undefined) client.lastSends.set(key, offset);
        this.#record(client, outcome, "send", [[Keyword.of("send"), key, sent]]);
      },
    ];
  }

  #poll(client: Client, outcome: "ok" | "info"): void {
    let read: [string, Entry[]][] = [];
    this.#record(client, "invoke", "poll", [[Keyword.of("poll")]]);
    client.steps = [
      () => {
        read = [...client.positions].flatMap(([key, position]): [string, Entry[]][] => {
          const entries = (this.#logs.get(key) ?? []).filter(([offset]) => offset >= position);
          return entries.length > 0 ? [[key, entries]] : [];
        });
      },
      () => {
        if (outcome === "info")
          return this.#record(client, outcome, "poll", [[Keyword.of("poll")]]);
        const returned = read.map(([key, entries]): [string, Entry[]] => {
          const position = client.positions.get(key) ?? 0;
          client.positions.set(key, (entries.at(-1)?.[0] ?? 0) + 1);
          return [key, this.#maybeCorrupt(key, entries, position)];
        });
        return this.#record(client, outcome, "poll", [[Keyword.of("poll"), new EdnMap(returned)]]);
      },
    ];
  }

  /** Returns the entries for a poll's reply, corrupted if a poll bug is injected here. */
  #maybeCorrupt(key: string, entries: Entry[], position: number): Entry[] {
    const [first, second, third] = entries;
    const before = (this.#logs.get(key) ?? []).findLast(([offset]) => offset < position);
    if (first === undefined) return entries;
    if (this.#shouldInject("phantom")) return [...entries, [this.#nextOffset++, -1]];
    if (before && this.#shouldInject("nonmonotonic-poll")) return [before, ...entries];
    if (second === undefined) return entries;
    if (this.#shouldInject("int-nonmonotonic-poll")) return entries.toReversed();
    if (third && this.#shouldInject("int-poll-skip")) return entries.toSpliced(1, 1);
    if (before && this.#shouldInject("poll-skip")) return entries.slice(1);
    if (!this.#shouldInject("inconsistent-offsets")) return entries;
    return [[first[0], second[1]], [second[0], first[1]], ...entries.slice(2)];
  }

  /** Polls every key from the beginning, as a fresh client. */
  #readAll(client: Client): void {
    this.#crash(client);
    this.#assign(client, KEYS, true);
    for (let poll = 0; poll < 2; poll++) {
      this.#poll(client, "ok");
      this.#finish(client);
    }
  }

  /** Decides whether to inject `bug` at this point. Returns true at most once per history. */
  #shouldInject(bug: Bug, probability = 0.2): boolean {
    if (this.#bug !== bug || this.#isInjected) return false;
    this.#isInjected = this.#random.chance(probability);
    return this.#isInjected;
  }
}
