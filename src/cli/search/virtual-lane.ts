/**
 * The part of a pool (see pool.ts) that runs tests in virtual time. It uses one worker process per
 * core.
 */

import { availableParallelism } from "node:os";
import { decodeOutcome } from "../../tester/tester.ts";
import { startWatchdog } from "../../tester/system.ts";
import { nodeCommand } from "../self.ts";
import { type TestCommand } from "../test/settings.ts";
import { type Lane, VirtualTimeFailure } from "./lane.ts";
import { type LaneOptions, type Recording } from "./trial.ts";
import { type WorkerProgress, type WorkerReply, type WorkerRequest } from "./worker.ts";

/**
 * A worker process is replaced once it uses more memory than this. A worker's memory grows if the
 * node program runs inside the worker. The worker loads the program's modules afresh for each node,
 * and those copies are never freed.
 */
const MAX_WORKER_RSS_BYTES = 400e6;

/** After a run is aborted, its worker has this long to end the run. Then the worker is killed. */
const ABORT_GRACE_MS = 500;

export class VirtualLane implements Lane {
  readonly concurrency: number;
  readonly #command: TestCommand;
  /** Kills the workers if this process dies. */
  readonly #watchdog = startWatchdog();
  /** The workers, by core index. A worker starts when its core is first needed. */
  readonly #workers = new Map<number, WorkerProcess>();
  readonly #freeCores: number[];

  constructor(command: TestCommand, jobs: number | undefined) {
    this.#command = command;
    this.concurrency = Math.min(jobs ?? Infinity, availableParallelism());
    this.#freeCores = Array.from({ length: this.concurrency }, (_, core) => core).toReversed();
  }

  /**
   * Starts the first worker. Rejects with a VirtualTimeFailure if the node program cannot be
   * loaded.
   */
  async prepare(): Promise<void> {
    unwrap(await this.#workerOn(0).ready);
  }

  hasRoomFor(): boolean {
    return this.#freeCores.length > 0;
  }

  /**
   * Rejects with a VirtualTimeFailure if the worker fails, or if the node cannot run in virtual
   * time.
   */
  async run(command: TestCommand, options: LaneOptions): Promise<Recording | undefined> {
    const core = this.#freeCores.pop();
    if (core === undefined) throw new Error("No worker is free");
    try {
      const worker = this.#workerOn(core);
      const reply = await worker.run(command, options);
      // Even a worker that has replied may be dead. A worker that is slow to end an aborted run is
      // killed, and its reply may already be on the way by then.
      const isReusable =
        reply.type === "recorded" && reply.rssBytes <= MAX_WORKER_RSS_BYTES && !worker.wasKilled;
      if (!isReusable) await this.#retire(core);
      if (options.signal.aborted) return undefined;
      const recorded = unwrap(reply);
      if (recorded.type !== "recorded") throw new Error("The worker did not run the trial");
      const { outcome, events, logs, omittedEvents } = recorded;
      return { outcome: decodeOutcome(outcome, command), events, logs, omittedEvents };
    } finally {
      this.#freeCores.push(core);
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#workers.keys()].map((core) => this.#retire(core)));
    this.#watchdog.close();
  }

  #workerOn(core: number): WorkerProcess {
    const worker = this.#workers.getOrInsertComputed(core, () => {
      return new WorkerProcess(this.#command, core);
    });
    this.#updateWatchdog();
    return worker;
  }

  async #retire(core: number): Promise<void> {
    const worker = this.#workers.get(core);
    this.#workers.delete(core);
    await worker?.kill();
    this.#updateWatchdog();
  }

  #updateWatchdog(): void {
    this.#watchdog.watch([...this.#workers.values()].map(({ pid }) => pid));
  }
}

/** Returns a successful reply unchanged. Throws a VirtualTimeFailure for an error reply. */
function unwrap(reply: WorkerReply): WorkerReply {
  if (reply.type === "unsupported") throw new VirtualTimeFailure(reply.reason, reply.message);
  if (reply.type === "failed") throw new VirtualTimeFailure(reply.message);
  return reply;
}

/**
 * The parent's handle on a worker process. Killing a worker leaves no processes behind, because
 * traced node processes die with the worker that traces them.
 */
class WorkerProcess {
  /** The worker's reply to the initial request, which makes the worker load the node program. */
  readonly ready: Promise<WorkerReply>;
  wasKilled = false;
  readonly #child: Bun.Subprocess;
  #onReply: (reply: WorkerReply) => void = () => {};
  #onProgress: LaneOptions["onProgress"];
  /** Set once the worker has exited. Every later request gets this error reply. */
  #exitReply: WorkerReply | undefined;

  constructor(command: TestCommand, coreIndex: number) {
    this.#child = Bun.spawn([...nodeCommand(), "search-worker"], {
      stdio: ["ignore", "ignore", "ignore"],
      // A separate process group keeps Ctrl+C from reaching the worker directly.
      detached: true,
      ipc: (message: WorkerReply | WorkerProgress) => {
        if (message.type === "progress") this.#onProgress?.(message.reachedMs);
        else this.#onReply(message);
      },
      onExit: (_, exitCode, signal) => {
        const status = exitCode === null ? `signal ${signal}` : `code ${exitCode}`;
        this.#exitReply = { type: "failed", message: `its worker process exited with ${status}` };
        this.#onReply(this.#exitReply);
      },
    });
    this.ready = this.#request({ type: "prepare", command, coreIndex });
  }

  get pid(): number {
    return this.#child.pid;
  }

  async run(command: TestCommand, options: LaneOptions): Promise<WorkerReply> {
    const { directory, signal, isDetailed, onProgress } = options;
    this.#onProgress = onProgress;
    let killTimer: NodeJS.Timeout | undefined;
    const abort = (): void => {
      this.#send({ type: "abort" });
      killTimer = setTimeout(() => void this.kill(), ABORT_GRACE_MS);
    };
    signal.addEventListener("abort", abort);
    try {
      const ready = await this.ready;
      if (ready.type !== "ready" || signal.aborted) return ready;
      return await this.#request({ type: "run", command, directory, isDetailed });
    } finally {
      signal.removeEventListener("abort", abort);
      clearTimeout(killTimer);
      this.#onProgress = undefined;
    }
  }

  async kill(): Promise<void> {
    this.wasKilled = true;
    this.#child.kill("SIGKILL");
    await this.#child.exited;
  }

  #request(request: WorkerRequest): Promise<WorkerReply> {
    if (this.#exitReply !== undefined) return Promise.resolve(this.#exitReply);
    return new Promise((resolve) => {
      this.#onReply = resolve;
      this.#send(request);
    });
  }

  #send(request: WorkerRequest): void {
    try {
      this.#child.send(request);
    } catch {
      // The worker has died. The `onExit` callback settles the pending request.
    }
  }
}
