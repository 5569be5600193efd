/** Runs the `--build` command of `eddy play`, one build at a time. */

import { startWatchdog } from "../../harness/clusters/process/watchdog.ts";

/**
 * How long a cancelled build has between SIGTERM and SIGKILL. Tools such as make use this time to
 * remove their partial output.
 */
const TERMINATION_GRACE_MS = 1000;

export class Builder {
  readonly #command: string | undefined;
  #latest: Promise<void> = Promise.resolve();
  #cancellation = new AbortController();

  /** If `command` is undefined, there is nothing to build and `finished` resolves at once. */
  constructor(command: string | undefined) {
    this.#command = command;
  }

  /** Starts a new build. Any build in progress is stopped first, so that no two builds overlap. */
  rebuild(): void {
    const command = this.#command;
    if (command === undefined) return;
    const stopped = this.stop();
    this.#cancellation = new AbortController();
    const { signal } = this.#cancellation;
    this.#latest = stopped.then(() => runBuild(command, signal));
    // Avoid an unhandled rejection if `finished` is never called.
    this.#latest.catch(() => {});
  }

  /**
   * Waits until the latest build has ended. If another build starts in the meantime, waits for the
   * newer build instead. If the awaited build fails, rejects with an error that contains that
   * build's output.
   */
  async finished(): Promise<void> {
    let build: Promise<void>;
    do {
      build = this.#latest;
      await build.catch(() => {});
    } while (build !== this.#latest);
    return build;
  }

  /** Cancels the build in progress, and resolves when its processes have exited. */
  async stop(): Promise<void> {
    this.#cancellation.abort();
    await this.#latest.catch(() => {});
  }
}

async function runBuild(command: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  using cleanup = new DisposableStack();
  const watchdog = cleanup.adopt(startWatchdog(), (started) => started.close());
  // Start the shell in its own process group, so that one signal reaches both the shell and the
  // compiler that it starts.
  const shell = Bun.spawn(["/bin/sh", "-c", `exec 2>&1\n${command}`], {
    stdin: "ignore",
    detached: true,
  });
  watchdog.watch([shell.pid]);
  const finished = Promise.all([shell.stdout.text(), shell.exited]);
  const cancelled = new Promise((resolve) => signal.addEventListener("abort", resolve));
  await Promise.race([finished, cancelled]);
  if (signal.aborted) {
    signalGroup(shell.pid, "SIGTERM");
    await Promise.race([finished, Bun.sleep(TERMINATION_GRACE_MS)]);
    signalGroup(shell.pid, "SIGKILL");
    await shell.exited;
    throw signal.reason;
  }
  const [output, exitCode] = await finished;
  if (exitCode !== 0) throw new Error(`${command}\n${Bun.stripANSI(output).trim()}`);
}

function signalGroup(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(-pid, name);
  } catch {
    // Every process in the group has already exited.
  }
}
