/** Runs eddy as a child process. */

import { readFileSync } from "node:fs";
import { executable } from "./executable.ts";

export interface ProcessResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** Runs the executable with this input, and waits for it to exit. */
export async function runEddy(
  input: string | Uint8Array,
  args: readonly string[] = [],
  options: { readonly cwd?: string; readonly env?: Record<string, string> } = {},
): Promise<ProcessResult> {
  const child = Bun.spawn([executable(), ...args], {
    stdin: typeof input === "string" ? Buffer.from(input) : input,
    stdout: "pipe",
    stderr: "pipe",
    // Without `env`, Bun passes the environment as it was at startup, ignoring any later changes.
    env: process.env,
    ...options,
  });
  const [stdout, stderr, exitCode] = await Promise.all([
    new Response(child.stdout).text(),
    new Response(child.stderr).text(),
    child.exited,
  ]);
  return { stdout, stderr, exitCode };
}

/** Runs an eddy subcommand to completion. */
export async function runCommand(
  name: "check" | "compare" | "fuzz" | "play" | "report" | "shrink" | "test",
  ...args: readonly string[]
): Promise<{ exitCode: number; output: string; errors: string }> {
  const { exitCode, stdout, stderr } = await runEddy("", [name, ...args]);
  return { exitCode, output: stdout, errors: stderr };
}

/** Parses a node's stdout. Throws if a line is not JSON or the final newline is missing. */
export function parseMessages({ stdout }: ProcessResult): unknown[] {
  const lines = stdout.split("\n");
  if (lines.pop() !== "") throw new Error(`Unterminated last line: ${stdout.slice(-200)}`);
  return lines.map((line): unknown => JSON.parse(line));
}

/** A long-running node, for tests that react to its output. */
export class Process {
  readonly #child: Bun.Subprocess<"pipe", "pipe", "pipe">;
  readonly pid: number;
  readonly stderr: Promise<string>;
  /** Resolves to the exit code once all output has been read. */
  readonly ended: Promise<number>;

  /** Calls `onLine` with each line of the node's stdout. */
  constructor(
    args: readonly string[],
    onLine: (line: string) => void,
    program: string = executable(),
  ) {
    this.#child = Bun.spawn([program, ...args], { stdin: "pipe", stdout: "pipe", stderr: "pipe" });
    this.pid = this.#child.pid;
    this.stderr = this.#child.stderr.text();
    this.ended = this.#read(onLine).then(() => this.#child.exited);
  }

  /** Writes lines to stdin. Write errors are ignored, since the node may have been killed. */
  write(...lines: readonly string[]): void {
    const { stdin } = this.#child;
    for (const done of [stdin.write(`${lines.join("\n")}\n`), stdin.flush()]) {
      Promise.resolve(done).catch(() => {});
    }
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  async close(): Promise<number> {
    await this.#child.stdin.end();
    return this.ended;
  }

  async #read(onLine: (line: string) => void): Promise<void> {
    let partialLine = "";
    for await (const chunk of this.#child.stdout.pipeThrough(new TextDecoderStream())) {
      // Search only the new chunk for newlines, so that the start of a long line is not rescanned.
      const [first = "", ...others] = chunk.split("\n");
      partialLine += first;
      for (const next of others) {
        onLine(partialLine);
        partialLine = next;
      }
    }
  }
}

/**
 * The CPU time of a process, excluding its children. Undefined if the process has exited. Linux
 * only.
 */
export function cpuSeconds(pid: number): number | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // Skip past the program name, which may contain spaces. Among the remaining fields, utime is at
    // index 11 and stime at index 12.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
  } catch {
    return undefined;
  }
}

/** USER_HZ, which is 100 on every Linux system. */
const TICKS_PER_SECOND = 100;

/** Resident set size of a process. Linux only. */
export function residentMib(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Math.round(Number(/VmRSS:\s+(\d+)/u.exec(status)?.[1]) / 1024);
}
