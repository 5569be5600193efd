/**
 * The page's client for the web worker. Runs are computed in the worker so that the page stays
 * responsive.
 */

import { type ShownRun } from "../own-node.ts";
import { type RunProgress, type RunRequest, type WorkerUpdate } from "./worker.ts";

type ProgressListener = (progress: RunProgress) => void;

interface Job extends PromiseWithResolvers<ShownRun> {
  readonly onProgress: ProgressListener;
}

const SCRIPT = document.getElementById("worker")?.textContent ?? "";
const SCRIPT_URL = URL.createObjectURL(new Blob([SCRIPT], { type: "text/javascript" }));

export class WorkerClient {
  /** The worker is started on demand, and is reused for later runs unless a run is cancelled. */
  #worker: Worker | undefined;
  #job: Job | undefined;

  /**
   * Computes a run, cancelling any previous one. The promise rejects if the run fails, and never
   * settles if the run is cancelled.
   */
  run(request: RunRequest, onProgress: ProgressListener): Promise<ShownRun> {
    this.cancel();
    this.#job = { ...Promise.withResolvers<ShownRun>(), onProgress };
    this.#worker ??= this.#start();
    this.#worker.postMessage(request, { transfer: [] });
    return this.#job.promise;
  }

  /**
   * Stops the current run, if there is one. A busy worker cannot be interrupted, so this terminates
   * it.
   */
  cancel(): void {
    if (this.#job !== undefined) this.close();
  }

  close(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#job = undefined;
  }

  #start(): Worker {
    const worker = new Worker(SCRIPT_URL);
    worker.addEventListener("message", ({ data }: MessageEvent<WorkerUpdate>) =>
      this.#receive(data),
    );
    worker.addEventListener("error", ({ message }) => {
      this.#receive({ problem: message || "The browser blocked this page's web worker" });
      this.close();
    });
    return worker;
  }

  #receive({ run, problem, ...progress }: WorkerUpdate): void {
    const job = this.#job;
    if (job === undefined) return;
    if (run === undefined && problem === undefined) return job.onProgress(progress);
    this.#job = undefined;
    if (run === undefined) job.reject(new Error(problem));
    else job.resolve(run);
  }
}
