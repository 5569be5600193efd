/** Observers receive a run's events, in order to store, record, stream or print them. */

import { type NetworkObserver } from "./network.ts";
import { type OperationObserver } from "./recorder.ts";
import { type Outcome } from "./outcome.ts";

/** The phases of a test, in order. */
export type Phase = "start" | "topology" | "load" | "heal" | "recover" | "read" | "end";

/** All times are on the test's clock. */
export interface RunObserver extends OperationObserver {
  phase?(phase: Phase, timeMs: number): void;
  readonly network?: NetworkObserver;
  /** Called for each line that a node logs. */
  log?(node: string, line: string, timeMs: number): void;
  /** Called if `network` missed some events, because they came from a recording that was full. */
  omitted?(eventCount: number): void;
  /** Called once the nodes have stopped, before the run is checked. */
  end?(outcome: Outcome): void;
}

/** Returns an observer that passes every event to each of `observers`, in order. */
export function combineObservers(...observers: readonly RunObserver[]): Required<RunObserver> {
  return {
    phase(phase, timeMs) {
      for (const observer of observers) observer.phase?.(phase, timeMs);
    },
    operation(operation, stored) {
      for (const observer of observers) observer.operation?.(operation, stored);
    },
    network(event, packet, timeMs) {
      for (const observer of observers) observer.network?.(event, packet, timeMs);
    },
    log(node, line, timeMs) {
      for (const observer of observers) observer.log?.(node, line, timeMs);
    },
    omitted(eventCount) {
      for (const observer of observers) observer.omitted?.(eventCount);
    },
    end(outcome) {
      for (const observer of observers) observer.end?.(outcome);
    },
  };
}
