import { type Operation } from "../history/history.ts";
import { type Scenario } from "./faults/scenario.ts";
import { type Violation, type Warning } from "./incidents.ts";
import { type LoggedException } from "./logged-exceptions.ts";
import { type FaultCounts, type NetCounts } from "./network.ts";
import { type Pace } from "./pace.ts";
import { type ServiceUse } from "./services.ts";
import { type StormTraffic } from "./storm-traffic.ts";

/** What happened in a run, before any checker has looked at it. */
export interface Outcome extends ServiceUse {
  /**
   * How the test ended. "unanswered" means that the test was stopped because no node sent a
   * well-formed reply to one of the workload's request types.
   */
  readonly end: "complete" | "violation" | "unanswered" | "aborted";
  readonly history: readonly Operation[];
  /**
   * The time on the test's clock at which the history starts. Timestamps in `history` are relative
   * to this time. All other times in the outcome are times on the test's clock.
   */
  readonly originMs: number;
  readonly net: NetCounts;
  readonly faultCounts: FaultCounts;
  /**
   * The achieved rate of operations. Undefined if the target rate was 0 or the load never started.
   */
  readonly pace: Pace | undefined;
  /** If the scenario had generated steps, an ordinary one with the requests that they sent. */
  readonly sentScenario?: Scenario | undefined;
  /** Undefined unless the traffic had the shape of a message storm. */
  readonly storm?: StormTraffic | undefined;
  readonly violations: readonly Violation[];
  /** The nodes that exited or were muted. Undefined if there are none. */
  readonly failedNodes?: readonly string[] | undefined;
  readonly warnings: readonly Readonly<Warning>[];
  /** Errors that nodes logged or sent to peers. The most likely root cause comes first. */
  readonly exceptions: readonly LoggedException[];
  /** The duration of the whole test, in real or virtual time. */
  readonly durationMs: number;
}
