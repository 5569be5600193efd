/**
 * Drives the workload: decides when each operation is invoked and on which worker, and records its
 * completion. Modelled on Jepsen's generator/interpreter.clj and Maelstrom's core.clj and
 * client.clj.
 */

import { type Client, type Clients, RequestError } from "./clients.ts";
import { fromJson, toJsonString } from "../history/edn.ts";
import { type Nemesis } from "./faults/nemesis.ts";
import {
  ASK,
  type AskAction,
  isGeneratedStep,
  type Scenario,
  startsFault,
} from "./faults/scenario.ts";
import { type Entry } from "./recorder.ts";
import { type RunOptions } from "./options.ts";
import { type PacketContent } from "./network.ts";
import { LoadSchedule, type Pace } from "./pace.ts";
import { Random } from "./random.ts";
import { sleepUntil, type Clock } from "./time.ts";
import { type Call, scenarioProcess } from "../history/calls.ts";
import { type Operation } from "../history/history.ts";
import {
  type Caller,
  type ScriptableGenerator,
  type Invocation,
  type RunnableWorkload,
} from "./runnable-workload.ts";

/** Maelstrom's default client timeout. */
export const REQUEST_TIMEOUT_MS = 5000;

/**
 * The test stops after this many timeouts or malformed replies for one request type, unless some
 * node has already replied properly to a request of that type.
 */
const MAX_INITIAL_FAILURES = 3;

/**
 * The length of the warm-up period at the start of the load. Timeouts do not stop the test during
 * this period, because nodes may still be starting up or electing a leader.
 */
const WARM_UP_MS = 2 * REQUEST_TIMEOUT_MS;

interface LoadContext {
  readonly clock: Clock;
  readonly clients: Clients;
  readonly options: RunOptions;
  readonly workload: RunnableWorkload;
  /** Appends an entry to the history. `node` is the node that the client is connected to. */
  readonly record: (entry: Entry, node: string) => Operation;
  /** Stops the test because no node handles one of the workload's request types. */
  readonly giveUp: (client: Client, error: RequestError) => void;
  /** Reports an internal error in the harness. */
  readonly onError: (error: unknown) => void;
}

type Completion = Pick<Entry, "value" | "error" | "exception"> & Pick<Call, "type">;

/** A client that sends a scenario's requests. A scenario is a timed list of faults and requests. */
interface Session {
  readonly node: string;
  /** True if the scenario gave the client a name, so that later steps can use it again. */
  readonly isNamed: boolean;
  /**
   * The worker that invokes the session's operations. It is replaced after an indeterminate
   * operation.
   */
  worker?: Worker | undefined;
  /** Resolves when the most recently queued request completes. Undefined if the session is idle. */
  last?: Promise<void> | undefined;
  previous?: Call | undefined;
  /** The worker index under which the session's requests are generated. */
  index?: number;
}

export class Load {
  readonly #context: LoadContext;
  readonly #generator: ScriptableGenerator;
  readonly #workers: Workers;
  readonly #workerRandom: Random;
  readonly #timeoutMs: number;
  /** Request types that have received a valid reply or an error reply from any node. */
  readonly #handledTypes = new Set<string>();
  /**
   * The number of timeouts and malformed replies for each request type that is not in
   * `#handledTypes`.
   */
  readonly #failureCounts = new Map<string, number>();
  /** The scenario's named clients, keyed by node and name. */
  readonly #sessions = new Map<string, Session>();
  /** The request that each generated step has sent. */
  readonly #generatedBodies = new Map<AskAction, PacketContent>();
  /** For each node, the number of sessions that have an `index`. */
  readonly #indexCounts = new Map<string, number>();
  /**
   * True if timeouts must not stop the test. A correct node can time out if the test has faults or a
   * `calm`, or once the scenario has sent a request whose effect is unknown.
   */
  #excusesTimeouts: boolean;
  #scenarioProcessCount = 0;
  #startMs = 0;
  #schedule: LoadSchedule | undefined;
  /** Resolves the pending `#waitForCompletion`. */
  #wake: (() => void) | undefined;

  constructor(context: LoadContext) {
    const { options, workload } = context;
    this.#context = context;
    this.#generator = workload.makeGenerator(new Random(options.seed, "operations"), options);
    this.#workers = new Workers(options.concurrency, options.nodes);
    this.#workerRandom = new Random(options.seed, "workers");
    this.#timeoutMs = workload.timeoutMs?.(options.latencyMs) ?? REQUEST_TIMEOUT_MS;
    this.#excusesTimeouts =
      options.calm !== undefined || options.faults.length > 0 || options.scenario.some(startsFault);
  }

  /**
   * The achieved operation rate, compared with the target. Undefined before the load starts, or if
   * the target is 0.
   */
  get pace(): Pace | undefined {
    return this.#schedule?.pace;
  }

  /**
   * The scenario with the request that each generated step sent, and without those that have not
   * sent one. Undefined if no step is generated.
   */
  get sentScenario(): Scenario | undefined {
    const { scenario } = this.#context.options;
    if (!scenario.some(isGeneratedStep)) return undefined;
    return scenario.flatMap((step): Scenario => {
      if (step.action !== "ask") return [step];
      const { isGenerated, ...fixed } = step;
      const body = isGenerated ? this.#generatedBodies.get(step) : step.body;
      return body === undefined ? [] : [{ ...fixed, body }];
    });
  }

  /** True if the workload has final operations to run after the recovery period. */
  get hasFinal(): boolean {
    return this.#generator.final !== undefined;
  }

  /**
   * Dispatches operations and faults until the time limit, and resolves when all have completed.
   * The loop wakes whenever an operation completes, because the freed worker may be able to start
   * another operation before the time limit.
   */
  async run(nemesis: Nemesis): Promise<void> {
    const { clock, options, onError } = this.#context;
    const { seed, rate, concurrency, timeLimitSeconds } = options;
    this.#startMs = clock.now();
    const endMs = this.#startMs + timeLimitSeconds * 1000;
    const schedule = new LoadSchedule(new Random(seed, "intervals"), rate, this.#startMs, endMs);
    this.#schedule = schedule;
    for (;;) {
      const nowMs = clock.now();
      const { freeCount } = this.#workers;
      schedule.updateWorkers(freeCount > 0, nowMs);
      const operationMs = freeCount > 0 ? schedule.nextMs : Infinity;
      const faultMs = nemesis.nextMs;
      const nextMs = Math.max(nowMs, Math.min(operationMs, faultMs));
      if (nextMs >= endMs) {
        if (freeCount === concurrency && !nemesis.isBusy) break;
        await this.#waitForCompletion(Infinity);
      } else if (nextMs > nowMs) {
        await this.#waitForCompletion(nextMs);
      } else if (operationMs <= faultMs) {
        this.#dispatch();
        schedule.advance(nowMs);
      } else {
        this.#workers.advance();
        nemesis.step().then(() => this.#wake?.(), onError);
      }
    }
    // At a rate of 0 there are no operations, so the loop can finish early. The load phase must
    // still last until the time limit.
    if (rate === 0) await sleepUntil(clock, endMs);
  }

  /** Runs every worker's final operations concurrently, and resolves when all have completed. */
  async runFinal(): Promise<void> {
    const { clock, options, onError } = this.#context;
    // A scenario may leave all the reading to this phase. Stopping now would only lose the verdict.
    this.#excusesTimeouts ||= options.scenario.length > 0;
    const unfinished = new Set(this.#workerRandom.shuffle(this.#workers.all));
    for (;;) {
      let wakeMs = Infinity;
      for (const worker of unfinished) {
        if (!worker.isFree) continue;
        const next = this.#generator.final?.(worker, clock.now());
        if (next === undefined) unfinished.delete(worker);
        else if (typeof next === "number") wakeMs = Math.min(wakeMs, next);
        else this.#invoke(worker, next, true).catch(onError);
      }
      if (unfinished.size === 0) return;
      await this.#waitForCompletion(wakeMs);
    }
  }

  /**
   * Sends a scenario's request immediately, regardless of the load's schedule. However, requests
   * that have the same `node` and the same `client` name run one after another. If `client` is
   * omitted, the request gets a fresh client and a fresh process number.
   */
  async sendScenarioRequest(step: AskAction): Promise<void> {
    const { node, client } = step;
    if (client === undefined) return this.#sendInSession({ node, isNamed: false }, step);
    const session = this.#sessions.getOrInsert(JSON.stringify([node, client]), {
      node,
      isNamed: true,
    });
    const { clock, options } = this.#context;
    const dropMs = options.calm?.dropsQueued ? options.calm.atMs : Infinity;
    const send = (): Promise<void> => this.#sendInSession(session, step);
    const sendQueued = (): Promise<void> | undefined =>
      clock.now() < this.#startMs + dropMs ? send() : undefined;
    // An idle session sends synchronously, so that steps with the same time keep their order.
    const done = session.last === undefined ? send() : session.last.then(sendQueued);
    session.last = done;
    await done;
    if (session.last === done) session.last = undefined;
  }

  /**
   * Sends one request of a session. If the workload has no operation for the request, the reply
   * cannot be checked, so this method does not wait for a reply.
   */
  async #sendInSession(session: Session, step: AskAction): Promise<void> {
    const { clients, options, workload, record } = this.#context;
    const { node, isNamed } = session;
    const { nodes, rate } = options;
    const body = step.isGenerated ? this.#generateRequest(session, step) : step.body;
    const process = scenarioProcess(this.#scenarioProcessCount, nodes.indexOf(node), nodes.length);
    const worker = session.worker ?? makeWorker(process, node);
    // Passing a request to the generator can change the generator's later operations. An
    // unnamed client's request must not change the operations that a seed produces, so such a
    // request bypasses the generator. At a rate of 0 the bypass is unnecessary, because the load
    // generates no operations.
    const generator = isNamed || rate === 0 ? this.#generator : undefined;
    const invocation = generator?.invocationFor?.(body, worker) ?? workload.invocationFor?.(body);
    if (invocation === undefined) {
      const value = [node, toJsonString(fromJson(body))];
      record({ type: "info", process: "nemesis", f: ASK, value }, node);
      this.#excusesTimeouts = true;
      void clients.open(node).request(body, { isOpen: true }, this.#timeoutMs);
      return;
    }
    if (session.worker === undefined) this.#scenarioProcessCount++;
    session.worker = worker;
    await this.#invoke(worker, invocation, false);
    session.previous = worker.previous;
    // `#invoke` changes the worker's process number if the operation was indeterminate.
    const isRetired = worker.process !== worker.index;
    if (isRetired) session.worker = undefined;
    // A named session keeps its client connected, as a worker does, so that the client can still
    // receive and ignore a late reply. So does any session if Maelstrom's clients would never leave.
    if (!isNamed && !workload.reusesClients) worker.client?.close();
  }

  #generateRequest(session: Session, step: AskAction): PacketContent {
    const { node, previous } = session;
    session.index ??= this.#nextWorkerIndex(node);
    const body = this.#generator.nextRequest?.({ index: session.index, node, previous });
    if (body === undefined) throw new Error("The workload cannot generate a scenario's requests");
    this.#generatedBodies.set(step, body);
    return body;
  }

  /** Hands out the indexes of a node's workers in turn, so a generator sees the usual clients. */
  #nextWorkerIndex(node: string): number {
    const { nodes, concurrency } = this.#context.options;
    const count = this.#indexCounts.get(node) ?? 0;
    this.#indexCounts.set(node, count + 1);
    return (nodes.indexOf(node) + count * nodes.length) % concurrency;
  }

  /** Resolves when an operation or a fault completes, or at `deadlineMs`. */
  #waitForCompletion(deadlineMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    if (deadlineMs < Infinity) this.#context.clock.at(deadlineMs, resolve);
    return promise;
  }

  #dispatch(): void {
    const { clock, workload, onError } = this.#context;
    const workers = this.#workers;
    const worker = workload.picksRandomWorker
      ? this.#workerRandom.pick(workers.free)
      : workers.next();
    if (worker === undefined) throw new Error("Cannot dispatch without a free worker");
    workers.advance();
    this.#invoke(worker, this.#generator.next(worker, clock.now()), false).catch(onError);
  }

  async #invoke(worker: Worker, invocation: Invocation, isFinal: boolean): Promise<void> {
    const { clients, options, workload, record } = this.#context;
    const { process, node } = worker;
    const { f, value, extraEntries } = invocation;
    const entry = { process, f, isFinal, ...(extraEntries && { extraEntries }) };
    worker.isFree = false;
    const invoked = record({ ...entry, type: "invoke", value }, node);
    if (worker.client === undefined || worker.needsNewClient) {
      worker.client?.close();
      worker.client = clients.open(node);
      worker.needsNewClient = false;
    }
    const completion = await this.#perform(invocation, worker.client);
    const { type } = completion;
    const completed = record({ ...entry, ...completion }, node);
    worker.previous = { process, node, invocation: invoked, completion: completed, type };
    if (type === "info") {
      // As in Jepsen, a process with an indeterminate operation is retired and replaced.
      this.#generator.onIndeterminate?.(worker);
      worker.process += options.concurrency;
      worker.needsNewClient = !workload.reusesClients;
    }
    worker.isFree = true;
    this.#wake?.();
  }

  /**
   * Performs an operation. An error becomes `:fail` or `:info`, by the same rules as in Maelstrom's
   * `with-errors` and Jepsen's exception handling.
   */
  async #perform({ value, failsOn, perform }: Invocation, client: Client): Promise<Completion> {
    try {
      const result = await perform(async (body, schema = {}) => {
        const reply = await client.request(body, schema, this.#timeoutMs);
        this.#trackReply(client, `${body["type"]}`, reply);
        if (reply instanceof RequestError) throw reply;
        return reply;
      });
      return { type: "ok", value: result };
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      const hasFailed =
        failsOn === "errors and timeouts"
          ? error.kind !== "malformed"
          : failsOn === "definite errors" && error.isDefinite;
      return { type: hasFailed ? "fail" : "info", value, ...error.historyFields };
    }
  }

  /** Stops the test if the first few requests of a type all time out or get malformed replies. */
  #trackReply(client: Client, type: string, reply: PacketContent | RequestError): void {
    const { clock, options, giveUp } = this.#context;
    if (!(reply instanceof RequestError) || reply.kind === "error") {
      this.#handledTypes.add(type);
      return;
    }
    if (options.isFaithful || this.#handledTypes.has(type)) return;
    const isTimeout = reply.kind === "timeout";
    if (isTimeout && this.#excusesTimeouts) return;
    const count = (this.#failureCounts.get(type) ?? 0) + 1;
    this.#failureCounts.set(type, count);
    const isWarmingUp = isTimeout && clock.now() < this.#startMs + WARM_UP_MS;
    if (count >= MAX_INITIAL_FAILURES && !isWarmingUp) giveUp(client, reply);
  }
}

export interface Worker extends Caller {
  process: number;
  previous?: Call;
  isFree: boolean;
  /** Opened on the worker's first operation. */
  client: Client | undefined;
  /** True if `client` must be replaced, because its last operation was indeterminate. */
  needsNewClient: boolean;
}

function makeWorker(index: number, node: string): Worker {
  return { index, node, process: index, isFree: true, client: undefined, needsNewClient: false };
}

/**
 * The worker pool, with Jepsen's round-robin rule (`next-thread-index` in
 * jepsen.generator.context).
 */
export class Workers {
  readonly all: readonly Worker[];
  #cursor = 0;

  constructor(concurrency: number, nodes: readonly string[]) {
    this.all = Array.from({ length: concurrency }, (_, index) => {
      return makeWorker(index, nodes[index % nodes.length] ?? "");
    });
  }

  get free(): readonly Worker[] {
    return this.all.filter(({ isFree }) => isFree);
  }

  get freeCount(): number {
    return this.all.reduce((count, { isFree }) => count + Number(isFree), 0);
  }

  /** The first free worker at or after the cursor, wrapping around. */
  next(): Worker | undefined {
    const { all } = this;
    return (
      all.find(({ isFree, index }) => isFree && index >= this.#cursor) ??
      all.find(({ isFree }) => isFree)
    );
  }

  /**
   * Moves the cursor. Call this on every dispatch, whether to a worker or to the nemesis. The
   * cursor has one position for each worker and an extra one for the nemesis. At that extra
   * position `next` wraps around to worker 0, so worker 0 is chosen twice per cycle.
   */
  advance(): void {
    this.#cursor = (this.#cursor + 1) % (this.all.length + 1);
  }
}
