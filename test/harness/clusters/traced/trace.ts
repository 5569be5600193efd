/** Runs one program under the tracer, without a workload or a network, and collects its output. */

import { NO_DELAYS } from "../../../../src/harness/run/jitter.ts";
import { type NodeExit } from "../../../../src/harness/run/cluster.ts";
import { VirtualClock } from "../../../../src/harness/run/time.ts";

export interface Trace extends Pick<NodeExit, "exitCode" | "signal"> {
  readonly stdout: string;
}

export interface TraceOptions {
  readonly logDirectory: string;
  readonly seed?: number;
  readonly name?: string;
}

export async function trace(
  command: readonly [string, ...string[]],
  { logDirectory, seed = 1, name = "n0" }: TraceOptions,
): Promise<Trace> {
  // These modules load only on Linux. On other systems the tracer's tests are skipped, but a static
  // import would still fail.
  const { TracedCluster } = await import("../../../../src/harness/clusters/traced/cluster.ts");
  const { TurnEngine } = await import("../../../../src/harness/clusters/traced/turn-engine.ts");
  const turns = new TurnEngine();
  const clock = new VirtualClock(turns);
  const result = Promise.withResolvers<Trace>();
  let stdout = "";
  const cluster = new TracedCluster(
    { options: { command, logDir: logDirectory }, seed, clock, delays: NO_DELAYS, turns },
    {
      onLine(_name, line) {
        stdout += `${line}\n`;
        return true;
      },
      onExit: (_name, { exitCode, signal }) => result.resolve({ stdout, exitCode, signal }),
      onViolation: (_name, message) => result.reject(new Error(message)),
    },
  );
  try {
    cluster.start(name);
    return await clock.run(result.promise);
  } finally {
    await cluster.close();
    turns.close();
  }
}
