/** The description of a run. Every command builds one, and `execute` runs it. */

import { NODE_DEFAULTS, type NodeOptions } from "../broadcast/make-node.ts";
import { DEFAULT_LOG_LEVEL, type LogLevel } from "../node/host.ts";
import { findChallenge } from "./verdict/challenge.ts";
import { type AvailabilityGoal } from "./verdict/stats.ts";
import { completeOptions, DEFAULT_OPTIONS, type TestOptions } from "./workloads/test-options.ts";

/**
 * Everything that decides what happens in a run and how it is judged, as plain data. It says
 * nothing about what is printed or stored.
 */
export interface RunSpec extends TestOptions {
  readonly node: NodeSpec;
  /** The file that defines `workload`, unless it is built in. The path may be relative. */
  readonly workloadFile: string | undefined;
  readonly clock: ClockKind;
  readonly availability: AvailabilityGoal | undefined;
  /** If true, a node must not lose any data when it is killed. */
  readonly isDurable: boolean;
  /** The name of the Gossip Glomers challenge whose limits the run must stay within. */
  readonly challenge: string | undefined;
}

export type ClockKind = "real" | "virtual";

/** The program under test. */
export type NodeSpec =
  | BuiltInNode
  /** An executable, or a script built on eddy's library. `path` may be relative. */
  | { readonly kind: "bin"; readonly path: string; readonly args: readonly string[] }
  /** A shell command, which runs in the current directory. */
  | { readonly kind: "command"; readonly line: string; readonly args: readonly string[] };

export interface BuiltInNode {
  readonly kind: "built-in";
  readonly options: NodeOptions;
  readonly logLevel: LogLevel;
  /** Where the node persists its values, if the user chose a place. */
  readonly data: { readonly directory: string; readonly runId: string } | undefined;
}

/** Thrown if a spec's node cannot be run as specified. The message says what to change. */
export class SpecError extends Error {
  override readonly name = "SpecError";
  /** The cause alone, as a clause that can be embedded in another message. */
  readonly reason: string;

  constructor(message: string, reason: string = message.split("\n")[0] ?? "") {
    super(message);
    this.reason = reason;
  }
}

export function builtInNode(options: NodeOptions = NODE_DEFAULTS): BuiltInNode {
  return { kind: "built-in", options, logLevel: DEFAULT_LOG_LEVEL, data: undefined };
}

export const DEFAULT_SPEC: RunSpec = {
  ...DEFAULT_OPTIONS,
  node: builtInNode(),
  workloadFile: undefined,
  clock: "real",
  availability: undefined,
  isDurable: false,
  challenge: undefined,
};

/** Fills in the settings of the spec's challenge, if it has one, and then the defaults. */
export function completeSpec(overrides: Partial<RunSpec>): RunSpec {
  const { clientsPerNode, ...preset } = findChallenge(overrides.challenge)?.preset ?? {};
  const spec = { ...DEFAULT_SPEC, ...preset, ...overrides };
  const { workload, nodes } = spec;
  const concurrency =
    clientsPerNode === undefined
      ? completeOptions({ workload, nodes }).concurrency
      : clientsPerNode * nodes.length;
  return { ...spec, concurrency: overrides.concurrency ?? concurrency };
}

/** Returns the same run on another clock. A run in real time always has jitter. */
export function withClock(spec: RunSpec, clock: ClockKind): RunSpec {
  return { ...spec, clock, hasJitter: spec.hasJitter || clock === "real" };
}
