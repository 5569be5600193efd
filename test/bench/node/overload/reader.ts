/**
 * Measures how a node handles backpressure. The node keeps receiving input for 10 s while nothing
 * reads its stdout. Then the reader of stdout resumes, and the node is flooded with broadcasts.
 */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { executable } from "../../../support/executable.ts";
import { init } from "../../../support/messages.ts";
import { residentMib } from "../../../support/process.ts";
import { broadcastLine, readLine } from "../input.ts";

/** How long the reader of stdout is stopped. */
const STOP_MS = 10_000;
/** Broadcasts per second before the flood. */
const RATE = 2000;
/** The number of broadcasts in the flood. */
const FLOOD = 500_000;
const STEP_MS = 10;

export async function measureReader(): Promise<void> {
  const directory = mkdtempSync(`${tmpdir()}/eddy-reader-`);
  const pipe = `${directory}/pipe`;
  const output = `${directory}/output`;
  Bun.spawnSync(["mkfifo", pipe]);
  const reader = Bun.spawn(["sh", "-c", `exec cat < '${pipe}' > '${output}'`]);
  const node = Bun.spawn([executable()], { stdin: "pipe", stdout: Bun.file(pipe) });
  let value = 0;
  const send = (count: number): void => {
    let text = "";
    for (let i = 0; i < count; i++, value++) {
      text += broadcastLine(value, value);
    }
    node.stdin.write(text);
    node.stdin.flush();
  };
  try {
    node.stdin.write(`${init(["n1"])}\n`);
    for (let ms = 0; ms < 1000; ms += STEP_MS) {
      send((RATE * STEP_MS) / 1000);
      await Bun.sleep(STEP_MS);
    }
    const before = residentMib(node.pid);
    reader.kill("SIGSTOP");
    for (let ms = 0; ms < STOP_MS; ms += STEP_MS) {
      send((RATE * STEP_MS) / 1000);
      await Bun.sleep(STEP_MS);
    }
    const stopped = residentMib(node.pid);
    reader.kill("SIGCONT");
    const startMs = performance.now();
    send(FLOOD);
    node.stdin.write(readLine(0));
    await node.stdin.end();
    await node.exited;
    const seconds = (performance.now() - startMs) / 1000;
    await reader.exited;
    const lines = readFileSync(output, "utf8").trimEnd().split("\n");
    const acknowledged = lines.filter((line) => line.includes("broadcast_ok")).length;
    // The last line is the reply to the read. That line has three more commas than it has values,
    // so counting the commas gives the number of values.
    const readCount = (lines.at(-1)?.match(/,/gu)?.length ?? 0) - 3;
    console.log(
      `reader stalled for 10 s at ${RATE} broadcasts/s: RSS ${before} MiB before, ` +
        `${stopped} MiB after. Then a burst of ${FLOOD}: finished in ${seconds.toFixed(1)} s, ` +
        `${readCount} of ${value} values read back, ${acknowledged} acknowledged, peak RSS ` +
        `${Math.round((node.resourceUsage()?.maxRSS ?? NaN) / 2 ** 20)} MiB.`,
    );
  } finally {
    node.kill();
    reader.kill("SIGKILL");
    rmSync(directory, { recursive: true });
  }
}
