/** Runs the `--build` command of `eddy play`, one build at a time. */

import { startWatchdog } from "../../tester/system.ts";

/** Time for a cancelled build to remove its partial output, as make does, before it is killed. */
const TERMINATION_GRACE_MS = 1000;

export class Builder {
  readonly #command: string | undefined;
  #latest: Promise<void> = Promise.resolve();
  #cancellation = new AbortController();

  /** Without a command, every build succeeds at once. */
  constructor(command: string | undefined) {
    this.#command = command;
  }

  /** Stops any build in progress and then starts a new one, so that their outputs cannot mix. */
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

  /** Waits for the latest build, including any that starts meanwhile. Rejects with its output if it fails. */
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
  // A process group of its own lets a signal reach the compiler as well as the shell.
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
