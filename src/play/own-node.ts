/** Support for `eddy play --bin`: describes the user's own node, and streams its runs from the server. */

import {
  parseScenario,
  WORKLOADS,
  type RunRecord,
  type Scenario,
  type WorkloadName,
} from "../tester/tester.ts";
import { formatFragment } from "./url-fragment.ts";
import { DEFAULT_EXPERIMENT, OWN, type Experiment } from "./experiment.ts";

/** The description of the user's node that the server embeds in the page. */
export interface OwnNode {
  /** Its file name, or the command that runs it. */
  readonly name: string;
  readonly workload: WorkloadName;
  /** The URL fragment of the initial experiment. */
  readonly address: string;
  /** The challenge it should pass, with the URL fragment of the full challenge run. */
  readonly goal?: { readonly name: string; readonly address: string } | undefined;
  /** The command that the user runs eddy with. */
  readonly eddy: string;
}

/** The initial experiment for a user's node. It lasts long enough for nodes that sync once per second. */
export const DEFAULT_OWN_EXPERIMENT: Experiment = {
  ...DEFAULT_EXPERIMENT,
  strategy: OWN,
  nodeCount: 3,
  topology: "line",
  rate: 0,
  timeLimitSeconds: 1,
  recoverySeconds: 1,
};

/** True if the workload has an operation that adds a value, as the built-in node's does. */
export function acceptsValues(own: OwnNode | undefined): boolean {
  return WORKLOADS[own?.workload ?? "broadcast"].adds !== undefined;
}

export function firstSteps(workload: WorkloadName, nodes: readonly string[]): Scenario {
  const { initialScenario = "" } = WORKLOADS[workload];
  return parseScenario(initialScenario.replace("LAST", nodes.at(-1) ?? ""), nodes);
}

/** A progress update or result, which the server sends as one line of JSON. */
export interface ServerUpdate {
  /** Progress of the run, measured from the start of the workload. */
  readonly reachedMs?: number;
  /** A status message, if the server is waiting on something slow. */
  readonly waits?: string | undefined;
  /** The result of a finished run. */
  readonly record?: RunRecord;
  /** The result of shrinking: the URL fragment of the minimal failing run, and why it fails. */
  readonly smallest?: { readonly address: string; readonly cause: string };
  /** An error message, sent instead of a result. */
  readonly problem?: string;
}

export const DISCONNECTED =
  "Lost the connection to eddy. Restart eddy play to run your node again.";

/**
 * Posts an experiment to the server and yields its updates. Journal lines are passed to `onJournalLine`
 * instead. Ends without an error if the connection is lost or `signal` aborts.
 */
export async function* streamUpdates(
  url: string,
  experiment: Experiment,
  signal: AbortSignal | null = null,
  onJournalLine: (line: string) => void = () => {},
): AsyncGenerator<ServerUpdate> {
  let rest = "";
  try {
    const { body } = await fetch(url, { method: "POST", body: formatFragment(experiment), signal });
    for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) {
        if (line.startsWith('{"time":')) onJournalLine(`${line}\n`);
        else yield JSON.parse(line);
      }
    }
  } catch {
    // The connection was lost or aborted. The caller sees the stream end without a result.
  }
}
