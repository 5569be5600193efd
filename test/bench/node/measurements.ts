/** The measurements behind the rows of `make bench`. */

import { median } from "../median.ts";
import { residentMib } from "../../support/process.ts";
import { broadcastLine, INIT_LINE, readLine, topologyLine, writeInput } from "./input.ts";
import { measureUsage, type Runner } from "./runners.ts";

const ROUND_TRIPS = 2000;
const STARTUPS = 15;
const READS = 500;
const BROADCASTS_PER_READ = 10;

/**
 * The `msg_id` of the last request in a batch of input. The reply to that request shows that the
 * node has handled the whole batch. No other request uses this ID.
 */
const MARKER_ID = 999_999_999;

/** Measures one program once. Lower is better. */
export type Measurement = (runner: Runner) => Promise<number>;

/**
 * CPU microseconds per broadcast in a burst of `count` distinct values. The CPU time includes the
 * node's startup.
 */
export function burstMicros(count: number): Measurement {
  const input = writeInput("burst", count, { line: uniqueBroadcast });
  return async (runner) => ((await measureUsage(runner, input)).seconds * 1e6) / count;
}

/**
 * Returns two measurements, with and without reads. Their difference is the CPU time in
 * milliseconds for one read that returns about `count` values. Broadcasts arrive between the reads,
 * so a node cannot simply repeat its last reply.
 */
export function readMillis(count: number): [withReads: Measurement, withoutReads: Measurement] {
  const total = count + READS * BROADCASTS_PER_READ;
  const withoutReads = writeInput("without-reads", total, { line: uniqueBroadcast });
  const withReads = writeInput("with-reads", total, {
    line(index) {
      const isReadDue = index >= count && (index - count) % BROADCASTS_PER_READ === 0;
      return uniqueBroadcast(index) + (isReadDue ? readLine(index) : "");
    },
  });
  return [millisPerRead(withReads), millisPerRead(withoutReads)];
}

function millisPerRead(input: string): Measurement {
  return async (runner) => ((await measureUsage(runner, input)).seconds * 1e3) / READS;
}

/** The median time in microseconds from sending a read to receiving its reply. */
export async function roundTripMicros(runner: Runner): Promise<number> {
  const session = new Session(runner);
  await session.request(INIT_LINE + topologyLine(MARKER_ID), MARKER_ID);
  const samples: number[] = [];
  for (let msgId = 0; msgId < ROUND_TRIPS; msgId++) {
    const startNs = Bun.nanoseconds();
    await session.request(readLine(msgId), msgId);
    samples.push((Bun.nanoseconds() - startNs) / 1e3);
  }
  await session.close();
  return median(samples);
}

/** The median time in milliseconds from spawning the process to receiving `init_ok`. */
export async function startupMillis(runner: Runner): Promise<number> {
  const samples: number[] = [];
  for (let count = 0; count < STARTUPS; count++) {
    const startNs = Bun.nanoseconds();
    const session = new Session(runner);
    await session.request(INIT_LINE, 1);
    samples.push((Bun.nanoseconds() - startNs) / 1e6);
    await session.close();
  }
  return median(samples);
}

/** Resident memory in MiB once the node has handled `count` broadcasts. */
export function residentMibAfter(count: number): Measurement {
  const broadcasts = Array.from({ length: count }, (_, index) => uniqueBroadcast(index)).join("");
  const input = INIT_LINE + topologyLine(1) + broadcasts + topologyLine(MARKER_ID);
  return async (runner) => {
    const session = new Session(runner);
    await session.request(input, MARKER_ID);
    const mib = residentMib(session.pid);
    await session.close();
    return mib;
  };
}

function uniqueBroadcast(index: number): string {
  return broadcastLine(index, index);
}

/** A running node that is driven one request at a time. */
class Session {
  readonly #child: Bun.Subprocess<"pipe", "pipe", "ignore">;
  readonly #output: AsyncIterator<Uint8Array, undefined>;

  constructor({ command }: Runner) {
    this.#child = Bun.spawn([...command], { stdin: "pipe", stdout: "pipe", stderr: "ignore" });
    this.#output = this.#child.stdout.values();
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** Sends `lines` and waits for the reply to `msgId`, skipping any other output. */
  async request(lines: string, msgId: number): Promise<void> {
    this.#child.stdin.write(lines);
    this.#child.stdin.flush();
    const replyText = `"in_reply_to":${msgId}}`;
    let text = "";
    while (!text.includes(replyText)) {
      const { value: chunk } = await this.#output.next();
      if (chunk === undefined) throw new Error(`The node exited before replying to ${msgId}`);
      // Keep the end of the earlier output, because `replyText` may span two chunks.
      text = text.slice(-replyText.length) + Buffer.from(chunk).toString("latin1");
    }
  }

  async close(): Promise<void> {
    await this.#child.stdin.end();
    await this.#child.exited;
  }
}
