/** Reconstructs messages from the network's send, recv and drop events. */

import { isClient } from "../../node/message.ts";
import { type RunRecord } from "../../tester/tester.ts";
import { colourKinds, type ColourName } from "../palette.ts";
import { valuesIn, type Body, type Value } from "./carried-values.ts";

export const EVENT_TYPES = ["send", "recv", "drop"] as const;

export interface NetworkEvent {
  /** Time since the start of the test. */
  readonly timeMs: number;
  readonly event: (typeof EVENT_TYPES)[number];
  /** Message ID, shared by all events of one message. */
  readonly id: number;
  readonly src: string;
  readonly dest: string;
  /** The body's `type`. Messages between servers may use any JSON value here, or omit it. */
  readonly type: unknown;
  /** The body, parsed and as raw text. Present only on send events whose body was recorded. */
  readonly body?: Body | undefined;
  readonly text?: string | undefined;
}

export interface Message {
  /** Position in send order. */
  readonly index: number;
  readonly src: string;
  readonly dest: string;
  readonly kind: Kind;
  /** The type as sent, including any `_ok` suffix; empty if there is none. */
  readonly type: string;
  /** The body's JSON text; undefined if it was not recorded. */
  readonly body: string | undefined;
  readonly values: readonly Value[];
  /** Index of the message this one replies to, matched by `in_reply_to`; −1 if there is none. */
  readonly request: number;
  readonly sendMs: number;
  /** Index of the send event among all network events. */
  readonly sendAt: number;
  /** Undefined if the message was still in flight when the run ended. */
  readonly end: "recv" | "drop" | undefined;
  /** When it was received or dropped; Infinity if neither happened. */
  readonly endMs: number;
  /** Index of the recv or drop event; −1 if there is none. */
  readonly endAt: number;
  /** Outcomes of any extra copies, if the network duplicated the message. */
  readonly copies: readonly Pick<Message, "end" | "endAt">[];
}

/** True for client requests other than init and topology. */
export function isRequest({ src, type }: Message): boolean {
  return isClient(src) && type !== "init" && type !== "topology";
}

/** IDs of the setup message kinds, which appear in every run and are rarely of interest. */
export const SETUP_KINDS: readonly string[] = ["client init", "client topology"];

/** A message type together with its replies. Client and server messages are separate kinds. */
export interface Kind {
  /** Identifier that is stable across runs, such as "client read" or "node push". */
  readonly id: string;
  /** The type without its `_ok` suffix. */
  readonly name: string;
  /** True if the sender or receiver is a client. */
  readonly isClient: boolean;
  readonly colour: ColourName;
  /** Number of messages of this kind. */
  readonly count: number;
}

/** A node's parent in the broadcast tree changed; an undefined parent means it has none. */
interface TreePlace {
  readonly timeMs: number;
  readonly node: string;
  readonly parent?: string | undefined;
}

/** A line from a node's stderr, or a violation that the harness reported for the node. */
export interface LogLine {
  readonly isWrong: boolean;
  readonly timeMs: number;
  readonly node: string;
  readonly text: string;
}

/** A run's network traffic and node logs. */
export interface Network {
  /** In send order. There can be hundreds of thousands. */
  readonly messages: readonly Message[];
  readonly kinds: readonly Kind[];
  /** Parallel arrays giving the message and time of each event. */
  readonly events: readonly Message[];
  readonly eventMs: Float64Array;
  /** Number of events lost to journal truncation. */
  readonly missingEvents: number;
  /** The longest time any message spent in flight. */
  readonly longestMs: number;
  /** In chronological order. */
  readonly places: readonly TreePlace[];
  /** In chronological order. */
  readonly logs: readonly LogLine[];
}

/** Builds a `Network` from a run's events, which must arrive in order. */
export interface MessageReader {
  note(event: NetworkEvent): void;
  /** Records that a message was received or dropped. */
  end(id: number, end: "recv" | "drop", timeMs: number): void;
  log(line: LogLine): void;
  /** Adds to the count of events missing from the journal. */
  leaveOut(count: number): void;
  /**
   * Returns the result with times shifted to the history's clock, which starts at `originMs`. If that is unknown,
   * the first client request is aligned with `firstOperationMs`.
   */
  finish(clock?: Pick<RunRecord, "originMs" | "firstOperationMs">): Network;
}

/** Shared by the many messages without values or copies, to avoid an allocation each. */
const NOTHING: readonly never[] = [];

type Open<Type> = { -readonly [Key in keyof Type]: Type[Key] };

export function messageReader(): MessageReader {
  const messages: Open<Message>[] = [];
  const messageOfId: Open<Message>[] = [];
  /** The indices of messages that want an answer, by their sender and then by their `msg_id`. */
  const requests = new Map<string, number[]>();
  const kinds: Open<Kind>[] = [];
  const events: Message[] = [];
  const eventMs: number[] = [];
  let longestMs = 0;
  const places: Open<TreePlace>[] = [];
  const logs: Open<LogLine>[] = [];
  /** The parents that nodes told last. */
  const parents = new Map<string, string | undefined>();
  let isTree = false;
  let missingEvents = 0;
  /** When a client first asked for something else than to come up. */
  let firstMs: number | undefined;

  return {
    note(event) {
      if (event.event === "send") send(event);
      else end(event.id, event.event, event.timeMs);
    },
    end,
    log: (line) => void logs.push(line),
    leaveOut(count) {
      missingEvents += count;
    },
    finish({ originMs, firstOperationMs = 0 } = {}) {
      const shiftMs =
        originMs === undefined ? firstOperationMs - (firstMs ?? firstOperationMs) : -originMs;
      for (const message of messages) {
        message.sendMs += shiftMs;
        message.endMs += shiftMs;
      }
      for (const each of [...places, ...logs]) each.timeMs += shiftMs;
      colourKinds(kinds);
      return {
        messages,
        kinds,
        events,
        eventMs: new Float64Array(eventMs).map((timeMs) => timeMs + shiftMs),
        missingEvents,
        longestMs,
        // Nodes that ask all others to acknowledge, as those of `direct` do, form no tree.
        places: isTree ? places : [],
        logs,
      };
    },
  };

  function send({ timeMs, id, src, dest, type: given, body, text }: NetworkEvent): void {
    const type = typeName(given);
    const { msg_id: msgId, in_reply_to: replied } = body ?? {};
    const message: Message = {
      index: messages.length,
      src,
      dest,
      kind: kindOf(type, isClient(src) || isClient(dest)),
      type,
      body: text,
      values: body === undefined ? NOTHING : valuesIn(body),
      request: typeof replied === "number" ? (requests.get(dest)?.[replied] ?? -1) : -1,
      sendMs: timeMs,
      sendAt: events.length,
      end: undefined,
      endMs: Infinity,
      endAt: -1,
      copies: NOTHING,
    };
    messages.push(message);
    messageOfId[id] = message;
    events.push(message);
    eventMs.push(timeMs);
    if (typeof msgId === "number") {
      const own = requests.get(src) ?? [];
      own[msgId] = message.index;
      requests.set(src, own);
    }
    if (isRequest(message)) firstMs ??= timeMs;
    // A node that comes up again tells its place anew.
    if (type === "init") parents.delete(dest);
    if (body !== undefined) readPlace(message, body);
  }

  function end(id: number, end: "recv" | "drop", endMs: number): void {
    const message = messageOfId[id];
    // A journal that begins in the middle has ends of what it does not know.
    if (message === undefined) return;
    const endAt = events.push(message) - 1;
    eventMs.push(endMs);
    longestMs = Math.max(longestMs, endMs - message.sendMs);
    if (message.end !== undefined) {
      message.copies = [...message.copies, { end, endAt }];
      return;
    }
    message.end = end;
    message.endMs = endMs;
    message.endAt = endAt;
  }

  /** Counts a message among those of its kind. An answer is of the kind of its request. */
  function kindOf(type: string, isClient: boolean): Kind {
    const name = type.replace(/_ok$/u, "") || "(no type)";
    let kind = kinds.find((known) => known.name === name && known.isClient === isClient);
    if (kind === undefined) {
      const id = `${isClient ? "client" : "node"} ${name}`;
      kind = { id, name, isClient, colour: "muted", count: 0 };
      kinds.push(kind);
    }
    kind.count++;
    return kind;
  }

  /**
   * The parent of a sender in eddy's tree is whom it asks to acknowledge what it sends or, in older runs, the
   * second of the `path` that leads from the sender up to the root.
   */
  function readPlace({ src, dest, sendMs }: Message, { path, ack, runs }: Body): void {
    if (path === undefined && runs === undefined) return;
    isTree ||= ack !== true;
    const before = parents.get(src);
    // Whoever treats its parent as a child has become the root.
    let parent = before === dest ? undefined : before;
    if (ack === true) parent = dest;
    else if (Array.isArray(path)) parent = path[0] === src ? path[1] : before;
    if (parent === before) return;
    parents.set(src, parent);
    places.push({ timeMs: sendMs, node: src, parent });
  }
}

/** Non-string types are displayed as JSON. */
function typeName(type: unknown): string {
  if (typeof type === "string") return type;
  return type === null || type === undefined ? "" : JSON.stringify(type);
}
