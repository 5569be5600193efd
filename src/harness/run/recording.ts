/** Keeps a run's network events and log lines in memory, to be examined or replayed later. */

import { type NetworkEventType, type Packet } from "./network.ts";
import { type RunObserver } from "./observer.ts";

export interface NetworkEvent extends Packet {
  readonly type: NetworkEventType;
  readonly timeMs: number;
}

export interface Recording {
  readonly events: NetworkEvent[];
  readonly logs: { readonly node: string; readonly line: string; readonly timeMs: number }[];
  /** The number of network events that were left out because `events` had reached its limit. */
  omittedEvents: number;
}

/** Events and log lines beyond these limits are dropped. */
export interface RecordingLimits {
  readonly events: number;
  readonly logCharacters: number;
}

/** Low enough that a search can keep many recordings in memory at once. */
export const SEARCH_LIMITS: RecordingLimits = { events: 200_000, logCharacters: 4_000_000 };

/** Returns an empty recording, and the observer that fills it. */
export function startRecording(limits: RecordingLimits = SEARCH_LIMITS): {
  readonly recording: Recording;
  readonly observer: RunObserver;
} {
  const recording: Recording = { events: [], logs: [], omittedEvents: 0 };
  const { events, logs } = recording;
  let logCharacters = 0;
  const observer: RunObserver = {
    network(type, packet, timeMs) {
      if (events.length < limits.events) events.push({ ...packet, type, timeMs });
      else recording.omittedEvents++;
    },
    log(node, line, timeMs) {
      logCharacters += line.length + 1;
      if (logCharacters <= limits.logCharacters) logs.push({ node, line, timeMs });
    },
    omitted(eventCount) {
      recording.omittedEvents += eventCount;
    },
  };
  return { recording, observer };
}

/** Passes the recorded events to `observer`, followed by the log lines. */
export function replay({ events, logs, omittedEvents }: Recording, observer: RunObserver): void {
  for (const event of events) observer.network?.(event.type, event, event.timeMs);
  if (omittedEvents > 0) observer.omitted?.(omittedEvents);
  for (const { node, line, timeMs } of logs) observer.log?.(node, line, timeMs);
}
