/** A scripted run to which faults and requests can be added, one round at a time. */

import { toScenario, type PlannedFault, type PlannedOperation } from "../plan/plan.ts";
import { dependsOnReplies, makeRequestSource, requestKeys } from "../plan/requests.ts";
import { sortByTime } from "../run/faults/scenario.ts";
import { type PacketContent } from "../run/network.ts";
import { Random } from "../run/random.ts";
import { type RunSpec } from "../spec.ts";
import { getWorkload } from "../workloads/index.ts";
import { smallRun, varyKeys } from "./generate.ts";
import { clientsPerNode, maxDurationMs, timeLimitFor, type SearchSpace } from "./space.ts";
import { pickStyle, type Style } from "./style.ts";

export interface Script {
  /** The run's options. Its scenario and time limit are ignored. */
  readonly run: RunSpec;
  readonly style: Style;
  /** How long the nodes are given to react to a fault, for example by electing a leader. */
  readonly paceMs: number;
  /**
   * Requests are generated as if each node had this many clients, whatever the run's concurrency.
   * In some workloads, that sets the number of keys.
   */
  readonly clientCount: number;
  readonly operations: readonly PlannedOperation[];
  readonly faults: readonly PlannedFault[];
  /** When each fault began that was aimed at a message in a journal. */
  readonly aimedMs: readonly number[];
  /** How many requests have been generated. Later ones follow them, so that values stay unique. */
  readonly drawCount: number;
}

/** The smallest cluster that can lose a node and keep a majority. */
export const NODE_COUNT = 3;

/** High enough for messages to be in flight at a fault, and low enough for elections to succeed. */
const LATENCIES_MS = [5, 10, 20, 30] as const;

/** High enough for a real process to restart before the reply to its last request is sent. */
const RESTART_LATENCIES_MS = [100, 200] as const;

/** Only a varying latency reorders messages. */
const DISTRIBUTIONS = ["exponential", "exponential", "uniform"] as const;

/** An election must fit in the pace, and timeouts vary widely. */
const PACES_MS = [500, 1000, 1000, 1000, 2000, 5000] as const;
const MIN_PACES_PER_RUN = 3;

/** Chooses a script's options. It has at least `minClients` clients per node, if that may vary. */
export function emptyScript(random: Random, space: SearchSpace, minClients: number): Script {
  const { base, fixed, faults } = space;
  let run = varyKeys(random, space, smallRun(space, NODE_COUNT, random));
  if (!fixed.has("concurrency")) {
    run = { ...run, concurrency: Math.ceil(minClients / clientsPerNode(base)) * run.concurrency };
  }
  if (!fixed.has("latency")) {
    const isSlow = faults.includes("kill") && random.chance(0.5);
    run = { ...run, latencyMs: random.pick(isSlow ? RESTART_LATENCIES_MS : LATENCIES_MS) };
  }
  if (!fixed.has("latencyDistribution") && run.latencyMs > 0) {
    run = { ...run, latencyDistribution: random.pick(DISTRIBUTIONS) };
  }
  const paceMs = Math.min(
    random.pick(PACES_MS),
    Math.ceil(maxDurationMs(space) / MIN_PACES_PER_RUN),
  );
  const style = pickStyle(random);
  const clientCount = minClients * style.keyFactor;
  return { run, style, paceMs, clientCount, operations: [], faults: [], aimedMs: [], drawCount: 0 };
}

/** The time that one message takes, or a small positive time if there is no latency. */
export function hopMs({ run }: Script): number {
  return Math.max(run.latencyMs, LATENCIES_MS[0]);
}

/** Leaves out the steps after the user's time limit, and the operations beyond `maxOperations`. */
export function toRun(script: Script, space: SearchSpace, maxOperations: number): RunSpec {
  const { run, faults } = script;
  const operations = script.operations.slice(0, maxOperations);
  const steps = toScenario({ options: run, operations, faults });
  const timeLimitSeconds = timeLimitFor(space, steps.at(-1)?.atMs ?? 0);
  const scenario = steps.filter(({ atMs }) => atMs <= timeLimitSeconds * 1000);
  return { ...run, rate: 0, timeLimitSeconds, scenario };
}

/** How many requests are generated to find one plain write, and to find a read of every key. */
const WRITE_DRAWS = 12;
const READ_DRAWS = 100;

/** A conditional write usually changes nothing, so most writes are the workload's plain one. */
const PLAIN_WRITE_PROBABILITY = 0.8;

/** Adds the workload's own requests to a script. */
export class ScriptWriter {
  readonly #random: Random;
  readonly #script: Script;
  readonly #operations: PlannedOperation[];
  readonly #next: () => PacketContent;
  /** One read per key. Empty if the workload has no reads. */
  readonly #reads: readonly PacketContent[];
  readonly #mark: Pick<PlannedOperation, "isGenerated">;
  #drawCount = 0;

  constructor(random: Random, script: Script) {
    const { run, clientCount, operations, drawCount } = script;
    const spread = Math.ceil(clientCount / clientsPerNode(run));
    const options = { ...run, concurrency: spread * run.concurrency };
    const source = makeRequestSource(new Random(run.seed, "writes"), options);
    this.#random = random;
    this.#script = script;
    this.#operations = [...operations];
    this.#next = () => {
      this.#drawCount++;
      return source().body;
    };
    while (this.#drawCount < drawCount) this.#next();
    const { roles = {} } = getWorkload(run.workload).requests;
    const reads = Array.from(
      { length: Object.values(roles).includes("read") ? READ_DRAWS : 0 },
      makeRequestSource(new Random(run.seed, "reads"), options),
    ).flatMap(({ body }) => (roles[`${body["type"]}`] === "read" ? [body] : []));
    this.#reads = [
      ...new Map(reads.map((body) => [requestKeys(run.workload, body).join(), body])).values(),
    ];
    this.#mark = dependsOnReplies(run) ? { isGenerated: true } : {};
  }

  /**
   * Sends `count` writes to random members of `nodes`, at random times in the given period. If the
   * style spreads writes, the other nodes get half as many.
   */
  write(count: number, nodes: readonly string[], fromMs: number, toMs: number): void {
    const { run, style } = this.#script;
    const others = style.isSpread ? run.nodes.filter((node) => !nodes.includes(node)) : [];
    const send = (length: number, to: readonly string[]): void =>
      this.#add(
        Array.from({ length }, () => this.#nextWrite()),
        to,
        fromMs,
        toMs,
      );
    send(count, nodes);
    if (others.length > 0) send(Math.ceil(count / 2), others);
  }

  /** Reads the keys in use, or makes do with an ordinary request if there is nothing to read. */
  read(nodes: readonly string[], fromMs: number, toMs: number, maxCount: number = Infinity): void {
    const { workload } = this.#script.run;
    const used = new Set(this.#operations.flatMap(({ body }) => requestKeys(workload, body)));
    const reads = this.#reads.filter((body) =>
      requestKeys(workload, body).every((key) => used.has(key)),
    );
    this.#add(
      reads.length > 0 ? this.#random.shuffle(reads).slice(0, maxCount) : [this.#next()],
      nodes,
      fromMs,
      toMs,
    );
  }

  finish(faults: readonly PlannedFault[]): Script {
    // Each node's clients take turns.
    const clientCount = Math.ceil(clientsPerNode(this.#script.run));
    const counts = new Map<string, number>();
    const operations = sortByTime(this.#operations).map((operation) => {
      const count = counts.get(operation.node) ?? 0;
      counts.set(operation.node, count + 1);
      return { client: `p${count % clientCount}`, ...operation };
    });
    return { ...this.#script, operations, faults: sortByTime(faults), drawCount: this.#drawCount };
  }

  #add(
    bodies: readonly PacketContent[],
    nodes: readonly string[],
    fromMs: number,
    toMs: number,
  ): void {
    const random = this.#random;
    const { run } = this.#script;
    // With fewer clients than nodes, only the first nodes have one.
    const served = nodes.filter((node) => run.nodes.indexOf(node) < run.concurrency);
    for (const body of served.length > 0 ? bodies : []) {
      const atMs = Math.max(0, Math.floor(fromMs + random.float() * (toMs - fromMs)));
      this.#operations.push({ atMs, node: random.pick(served), body, ...this.#mark });
    }
  }

  #nextWrite(): PacketContent {
    const wanted = getWorkload(this.#script.run.workload).requests.samples?.write(0)["type"];
    const isPlain = wanted !== undefined && this.#random.chance(PLAIN_WRITE_PROBABILITY);
    const maxDraws = isPlain ? WRITE_DRAWS : 1;
    let body = this.#next();
    for (let draw = 1; draw < maxDraws && body["type"] !== wanted; draw++) {
      body = this.#next();
    }
    return body;
  }
}
