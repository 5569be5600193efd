/**
 * The hidden subcommand `search-worker`. It runs tests in virtual time, one at a time, at the
 * request of its parent process (see virtual-lane.ts).
 *
 * A worker is a process rather than a thread because of the tracer, which runs a node's executable
 * in virtual time by intercepting its system calls. Two tracers cannot share a process: a tracer
 * pins the process to one core, and its `wait` system calls collect events from any child of the
 * process, so it would take the other tracer's events.
 */

import { encodeOutcome, type EncodedOutcome } from "../../tester/tester.ts";
import { TracerLimit } from "../../tester/system.ts";
import { describeFailure, type Command } from "../command.ts";
import { ExitCode } from "../exit.ts";
import { UsageError } from "../option-values.ts";
import { printErr } from "../terminal.ts";
import { makeRunner, TracingUnavailable, type Runner } from "../test/runner.ts";
import { type TestCommand } from "../test/settings.ts";
import { record, type LaneOptions, type Recording } from "./trial.ts";

interface RunRequest extends Omit<LaneOptions, "signal" | "onProgress"> {
  readonly type: "run";
  readonly command: TestCommand;
}

export type WorkerRequest =
  /** Loads the node's program. This must be the first request. */
  | { readonly type: "prepare"; readonly command: TestCommand; readonly coreIndex: number }
  | RunRequest
  /** Ends the current run early. The worker still replies to "run", but never to "abort". */
  | { readonly type: "abort" };

export type WorkerReply =
  | { readonly type: "ready" }
  | ({
      readonly type: "recorded";
      readonly outcome: EncodedOutcome;
      readonly rssBytes: number;
    } & Omit<Recording, "outcome">)
  /**
   * The node's program cannot run in virtual time. `message` is the full error message. `reason` is
   * the cause alone, as a clause that can be embedded in a longer sentence.
   */
  | { readonly type: "unsupported"; readonly reason: string; readonly message: string }
  | { readonly type: "failed"; readonly message: string };

/** Sent periodically during a run, to report the time on the virtual clock. */
export interface WorkerProgress {
  readonly type: "progress";
  readonly reachedMs: number;
}

export const workerCommand: Command = async () => {
  if (process.send === undefined) {
    printErr("eddy: this command is internal to eddy fuzz, eddy shrink and eddy play");
    return ExitCode.usage;
  }
  const worker = new TrialWorker();
  process.on("message", (request: WorkerRequest) => {
    worker.handle(request).then(reply, (error: unknown) => reply(toReply(error)));
  });
  await new Promise((resolve) => process.on("disconnect", resolve));
  return ExitCode.valid;
};

class TrialWorker {
  #runner: Runner | undefined;
  #coreIndex = 0;
  #current = new AbortController();

  async handle(request: WorkerRequest): Promise<WorkerReply | undefined> {
    switch (request.type) {
      case "prepare":
        this.#coreIndex = request.coreIndex;
        this.#runner = await makeRunner(request.command);
        if (this.#runner.onUncaught !== undefined) {
          process.on("uncaughtException", this.#runner.onUncaught);
          process.on("unhandledRejection", this.#runner.onUncaught);
        }
        return { type: "ready" };
      case "run":
        return this.#run(request);
      case "abort":
        this.#current.abort();
        return undefined;
    }
  }

  async #run({ command, directory, isDetailed }: RunRequest): Promise<WorkerReply> {
    if (this.#runner === undefined) throw new Error("The worker has not been prepared");
    this.#current = new AbortController();
    const options = {
      directory,
      isDetailed,
      signal: this.#current.signal,
      coreIndex: this.#coreIndex,
      onProgress: (reachedMs: number) => reply({ type: "progress", reachedMs }),
    };
    const recording = await record(this.#runner, command, options);
    const outcome = encodeOutcome(recording.outcome);
    return { type: "recorded", ...recording, outcome, rssBytes: process.memoryUsage.rss() };
  }
}

function reply(message: WorkerReply | WorkerProgress | undefined): void {
  if (message !== undefined) process.send?.(message);
}

function toReply(error: unknown): WorkerReply {
  if (error instanceof TracingUnavailable || error instanceof TracerLimit) {
    return { type: "unsupported", reason: error.reason, message: error.message };
  }
  if (error instanceof UsageError) {
    const [reason = ""] = error.message.split("\n");
    return { type: "unsupported", reason, message: error.message };
  }
  return { type: "failed", message: describeFailure(error) };
}
