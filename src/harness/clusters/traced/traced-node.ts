/**
 * A traced node is a node that runs under ptrace, in virtual time. This file manages one
 * incarnation of such a node, from its start until it exits or is killed, with its pipes and its
 * diagnostics.
 *
 * The node's execution is divided into turns. A turn is one event on the test's clock. Each turn
 * writes the pending input, runs the node's threads until all are waiting, and reads the output.
 */

import { constants } from "node:os";
import { getErrorCode } from "../../../node/errors.ts";
import { type Delays } from "../../run/jitter.ts";
import { type Random } from "../../run/random.ts";
import { type Clock, type ScheduledCall } from "../../run/time.ts";
import { type NodeObserver } from "../../run/cluster.ts";
import { explainStartError, withShell } from "../process/failures.ts";
import { type NodeLog } from "../process/node-log.ts";
import { MAX_QUEUED_BYTES } from "../process/pipes.ts";
import { EXIT_GRACE_MS, NEWLINE_TIMEOUT_MS, ProcessMonitor } from "../process/process-monitor.ts";
import { type ProcessOptions, workingDirectory } from "../process/process-options.ts";
import { SpawnError } from "../process/cluster.ts";
import { ARCH } from "./arch/index.ts";
import { TracerLimit } from "./limit.ts";
import { close } from "./linux/files.ts";
import { exitCode, terminationSignal } from "./linux/ptrace.ts";
import { InputPipe, OutputPipe } from "./stdio.ts";
import { Tracer } from "./tracer.ts";

/**
 * The minimum delay before a node's first turn. A node that started instantly could send messages
 * to peers that have not joined the network yet.
 */
const STARTUP_MS = 50;

/**
 * Each node's start is delayed by a further random time of up to this much, which is about how long
 * 25 real processes take to start on two cores. If all nodes started together, their timers would
 * fire in phase, and random generators seeded from the clock would get the same seed.
 */
const STARTUP_SPREAD_MS = 250;

const DEFAULT_ENVIRONMENT: Readonly<Record<string, string>> = {
  ...ARCH.environment,
  // .NET's debugger thread would block in the kernel, opening a FIFO.
  DOTNET_EnableDiagnostics: "0",
  // With a second processor, Go wakes another thread for each new goroutine. A node that starts a
  // goroutine per message then takes 1.8 times the CPU time. Unlike a fixed pool, Go cannot deadlock
  // on one processor, because it starts another thread whenever a system call blocks.
  GOMAXPROCS: "1",
};

/** The error code for each exit code that the launching shell uses to report a failed exec. */
const EXEC_ERRORS: Readonly<Record<number, string>> = { 126: "ENOEXEC", 127: "ENOENT" };

export interface TracedNodeContext {
  readonly options: ProcessOptions;
  readonly observer: NodeObserver;
  readonly clock: Clock;
  readonly delays: Delays;
  /** Called when a turn starts. It must call `continueTurn` until `continueTurn` returns true. */
  readonly runTurn: (node: TracedNode) => void;
}

export class TracedNode {
  readonly name: string;
  readonly monitor: ProcessMonitor;
  readonly #context: TracedNodeContext;
  readonly #stdin: InputPipe;
  readonly #stdout: OutputPipe;
  readonly #stderr: OutputPipe;
  readonly #log: NodeLog;
  readonly #tracer: Tracer;
  /** Closes the pipes and the log, and kills the processes. */
  readonly #resources: DisposableStack;
  /** The end of the start-up delay. The node's first turn comes no earlier than this. */
  readonly #startedAtMs: number;
  #nextTurn: ScheduledCall | undefined;
  #nextTurnMs = Infinity;
  #newlineTimer: ScheduledCall | undefined;
  #hasClosedPipe = false;
  #isPaused = false;

  constructor(name: string, random: Random, context: TracedNodeContext) {
    const { options, clock } = context;
    this.name = name;
    this.#context = context;
    this.monitor = new ProcessMonitor(name, options, context.observer);

    using resources = new DisposableStack();
    using childEnds = new DisposableStack();
    function own<Pipe extends InputPipe | OutputPipe>(pipe: Pipe): Pipe {
      childEnds.defer(() => close(pipe.childFd));
      return resources.adopt(pipe, () => pipe.close());
    }
    this.#stdin = own(new InputPipe());
    this.#stdout = own(new OutputPipe());
    this.#stderr = own(new OutputPipe());
    this.#log = this.monitor.openLog();
    resources.defer(() => this.#log.close());
    this.#tracer = new Tracer({
      command: withShell(options.command),
      directory: workingDirectory(options),
      environment: { ...DEFAULT_ENVIRONMENT, ...process.env, ...options.environment },
      stdio: [this.#stdin.childFd, this.#stdout.childFd, this.#stderr.childFd],
      input: this.#stdin.fd,
      random,
      drainOutput: () => this.#drainFullPipes(),
    });
    resources.defer(() => this.#tracer.kill());
    this.#resources = resources.move();

    this.#startedAtMs = clock.now() + STARTUP_MS + STARTUP_SPREAD_MS * random.float();
    this.#scheduleSoon();
  }

  get #isDead(): boolean {
    return this.#resources.disposed;
  }

  write(line: string): void {
    if (this.#isDead) return;
    this.#stdin.enqueue(line);
    this.#scheduleSoon();
  }

  pause(): void {
    this.#isPaused = true;
    this.#newlineTimer?.cancel();
  }

  resume(): void {
    this.#isPaused = false;
    this.#resetNewlineTimer();
    this.#scheduleSoon();
  }

  kill(): void {
    this.monitor.stop();
    this.#nextTurn?.cancel();
    this.#resources.dispose();
  }

  /**
   * Runs the current turn. Returns true when the turn is over. If the turn takes a long time,
   * returns false, and the caller must call again. Throws a TracerLimit if a limitation of virtual
   * time prevents the node from continuing.
   */
  continueTurn(): boolean {
    if (this.#isDead) return true;
    try {
      if (!this.#tracer.run()) return false;
    } catch (error) {
      this.#abandon(error);
      return true;
    }

    this.#stderr.drain();
    this.#stdout.drain();
    const hasOutput = this.#stdout.drainedBytes > 0;
    const mayHaveBeenFull = this.#stdout.mayHaveBeenFull || this.#stderr.mayHaveBeenFull;
    this.#deliverOutput();
    if (this.#isDead) return true;
    const { exitStatus } = this.#tracer;
    if (exitStatus !== undefined) {
      this.#reportExit(exitStatus);
      return true;
    }
    if (hasOutput) {
      this.#tracer.onOutput();
      this.#resetNewlineTimer();
    }
    this.#checkPipes();
    this.#scheduleAt(this.#tracer.nextTurnMs);
    // A thread may be waiting for the rest of its input, or for room in a pipe that was just
    // drained.
    if (this.#stdin.canFlush || mayHaveBeenFull) this.#scheduleSoon();
    return true;
  }

  /**
   * Handles an error from the tracer: delivers the node's last output, kills the node and throws.
   * However, a TracerLimit is not thrown if the node has violated the protocol, so that the test
   * reports the violation instead.
   */
  #abandon(error: unknown): void {
    if (this.#isDead) return;
    this.#stderr.drain();
    this.#stdout.drain();
    this.#deliverOutput();
    this.kill();
    if (this.monitor.hasViolatedProtocol && error instanceof TracerLimit) return;
    const code = getErrorCode(error);
    if (code !== "EPERM" && code !== "EACCES") throw error;
    throw new TracerLimit(
      "cannot be inspected, because its executable is not readable or its process has disabled core dumps with prctl",
    );
  }

  #scheduleSoon(): void {
    const { clock, delays } = this.#context;
    this.#scheduleAt(Math.max(this.#startedAtMs, clock.now()) + delays.schedulingMs(this.name));
  }

  #scheduleAt(timeMs: number): void {
    if (timeMs >= this.#nextTurnMs) return;
    this.#nextTurn?.cancel();
    this.#nextTurnMs = timeMs;
    this.#nextTurn = this.#context.clock.at(timeMs, () => this.#startTurn());
  }

  #startTurn(): void {
    this.#nextTurnMs = Infinity;
    if (this.#isDead) return;
    if (this.#stdin.queuedBytes > MAX_QUEUED_BYTES) this.monitor.reportStdinOverflow();
    if (this.#isPaused) return;
    this.#stdin.flush();
    this.#stdout.resetCount();
    this.#stderr.resetCount();
    this.#tracer.startTurn(this.#context.clock.now());
    this.#context.runTurn(this);
  }

  /**
   * Drains the output pipes when a thread is blocked in a write. Returns false if both were empty.
   */
  #drainFullPipes(): boolean {
    const drained = [this.#stderr, this.#stdout].filter((pipe) => pipe.drain());
    for (const pipe of drained) pipe.enlarge();
    this.#deliverOutput();
    // The test cannot report a violation until the turn ends, and a node that prints forever never
    // ends its turn. Killing the node ends the turn.
    if (this.monitor.hasViolatedProtocol) this.kill();
    return drained.length > 0;
  }

  #deliverOutput(): void {
    for (const chunk of this.#stderr.take()) if (!this.#isDead) this.#log.write(chunk);
    for (const chunk of this.#stdout.take()) this.monitor.pushStdout(chunk);
  }

  #reportExit(status: number): void {
    this.kill();
    const signal = terminationSignal(status);
    const code = this.#tracer.hasLaunched ? undefined : EXEC_ERRORS[exitCode(status)];
    if (code !== undefined) {
      const cause = Object.assign(new Error(code), { code });
      throw new SpawnError(explainStartError(this.#context.options.command[0], cause));
    }
    if (signal === 0) this.monitor.reportExit(exitCode(status), null);
    else this.monitor.reportExit(null, signalName(signal));
  }

  #resetNewlineTimer(): void {
    this.#newlineTimer?.cancel();
    if (!this.monitor.hasPartialLine) return;
    this.#newlineTimer = this.#after(NEWLINE_TIMEOUT_MS, () =>
      this.monitor.checkForMissingNewline(),
    );
  }

  /**
   * Reports a node that has closed its stdin or stdout. Such a node is usually about to exit, and
   * then the exit should be reported instead. The report is therefore delayed by a grace period.
   */
  #checkPipes(): void {
    if (this.#hasClosedPipe || !(this.#stdin.isBroken || this.#stdout.hasEnded)) return;
    this.#hasClosedPipe = true;
    this.#after(EXIT_GRACE_MS, () =>
      this.monitor.reportClosedPipe(this.#stdin.isBroken ? "stdin" : "stdout"),
    );
  }

  #after(delayMs: number, callback: () => void): ScheduledCall {
    const { clock } = this.#context;
    return clock.at(clock.now() + delayMs, callback);
  }
}

function signalName(signal: number): string {
  const entry = Object.entries(constants.signals).find(([, number]) => number === signal);
  return entry?.[0] ?? `signal ${signal}`;
}
