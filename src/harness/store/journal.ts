/**
 * journal.jsonl records network events, one JSON object per line, for the web UI and for scripts:
 *
 *     {"time":12.5,"event":"send","id":7,"src":"n1","dest":"n2","type":"broadcast","body":{…}}
 *     {"time":22.5,"event":"recv","id":7,"src":"n1","dest":"n2","type":"broadcast"}
 *
 * `time` is in milliseconds since the start of the test. `event` is send, recv or drop. `type` is
 * null if the message has no type. The body appears only in the send event, and only if the body
 * fits the size limits below.
 *
 * logs.jsonl records the nodes' stderr lines (event "log") and protocol violations (event "wrong").
 * It is a separate file so that journal.jsonl contains only messages, however much the nodes log.
 *
 *     {"time":13.1,"event":"log","node":"n1","text":"got 7"}
 *
 * If the nodes log more than LOG_BUDGET allows, the remaining lines are omitted, and a single
 * "logs-truncated" event marks where the omission starts.
 */

import { isClient } from "../../node/message.ts";
import { type Packet } from "../run/network.ts";
import { type RunObserver } from "../run/observer.ts";
import { type RecordingLimits } from "../run/recording.ts";
import { type Outcome } from "../run/outcome.ts";

/**
 * The maximum number of events in a journal. That many events make a file of about 100 MB. Diagrams
 * display only a few thousand events, so a higher limit would not be useful.
 */
const MAX_EVENTS = 1_000_000;

/**
 * Message bodies up to this length are always recorded. Longer bodies to or from a client are
 * omitted: a read reply can hold thousands of values, and the history already records those values.
 */
const MAX_SHORT_BODY_LENGTH = 1000;

/**
 * The total budget, in characters, for bodies that are sent between servers and are longer than
 * MAX_SHORT_BODY_LENGTH. These bodies are worth keeping: after a partition heals, one message may
 * carry thousands of values, and no other file records which values it carried. The budget protects
 * the disk from a node that always sends its full state.
 */
const LONG_BODY_BUDGET = 32_000_000;

/**
 * The budget, in characters, for all log lines. Once it is spent, further lines appear only in the
 * nodes' own log files.
 */
const LOG_BUDGET = 16_000_000;

/** A recording with these limits holds enough to fill a journal. */
export const JOURNAL_LIMITS: RecordingLimits = {
  events: MAX_EVENTS,
  logCharacters: LOG_BUDGET + 1_000_000,
};

/**
 * Writes a run's network events, log lines and protocol violations. Events beyond the journal's
 * limit are not written, but `close` writes their number in a "truncated" event.
 */
export interface EventJournal extends Required<Pick<RunObserver, "network" | "log" | "omitted">> {
  end(outcome: Pick<Outcome, "violations">): void;
  close(): void;
}

interface LineWriter {
  add(line: string): void;
  flush(): void;
}

/**
 * Creates a journal that writes the lines of journal.jsonl to `events`, and the lines of logs.jsonl
 * to `logs`.
 */
export function makeJournal(
  events: LineWriter,
  logs: LineWriter,
  maxEvents: number = MAX_EVENTS,
  longBodyBudget?: number,
): EventJournal {
  const keepsBody = makeBodyFilter(longBodyBudget);
  let eventCount = 0;
  let omittedCount = 0;
  let logLength = 0;

  function writeLog(event: "log" | "wrong", node: string, text: string, timeMs: number): void {
    logs.add(JSON.stringify({ time: toJournalTime(timeMs), event, node, text }));
  }

  return {
    network(event, packet, timeMs) {
      if (++eventCount > maxEvents) return;
      const { id, src, dest, body, content } = packet;
      // A body that one server sends to another need not have a type.
      const type = content["type"] ?? null;
      const line = JSON.stringify({ time: toJournalTime(timeMs), event, id, src, dest, type });
      const hasBody = event === "send" && keepsBody(packet);
      events.add(hasBody ? `${line.slice(0, -1)},"body":${body}}` : line);
    },
    omitted(count) {
      omittedCount += count;
    },
    end({ violations }) {
      for (const { node = "", timeMs, message } of violations) {
        // A violation's message is a description, often followed by the offending line (indented)
        // and an excerpt of the node's log. Keep the description and the offending line.
        const [first = "", second = ""] = message.split("\n");
        const text = second.startsWith("    ") ? `${first} ${second.trim()}` : first;
        writeLog("wrong", node, text, timeMs);
      }
    },
    log(node, text, timeMs) {
      if (logLength > LOG_BUDGET) return;
      logLength += text.length;
      if (logLength <= LOG_BUDGET) writeLog("log", node, text, timeMs);
      else logs.add(JSON.stringify({ time: toJournalTime(timeMs), event: "logs-truncated" }));
    },
    close() {
      const missing = Math.max(0, eventCount - maxEvents) + omittedCount;
      if (missing > 0) events.add(`{"event":"truncated","missing":${missing}}`);
      events.flush();
      logs.flush();
    },
  };
}

/** Returns a stateful predicate that decides, message by message, whether to record the body. */
export function makeBodyFilter(budget: number = LONG_BODY_BUDGET): (packet: Packet) => boolean {
  let used = 0;
  return ({ src, dest, body }) => {
    if (body.length <= MAX_SHORT_BODY_LENGTH) return true;
    if (isClient(src) || isClient(dest)) return false;
    if (used + body.length > budget) return false;
    used += body.length;
    return true;
  };
}

/** Rounds to the journal's resolution of one microsecond. */
export function toJournalTime(timeMs: number): number {
  return Math.round(timeMs * 1000) / 1000;
}
