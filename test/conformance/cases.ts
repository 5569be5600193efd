/**
 * Protocol conformance cases. Each case runs against both the in-process node and the executable.
 */

import { init, INIT_OK, line, message, topology, TOPOLOGY_OK } from "../support/messages.ts";

export interface Case {
  readonly name: string;
  readonly strategy: string;
  readonly input: readonly string[];
  /** The node's complete output, in order. */
  readonly output: readonly unknown[];
}

export function broadcast(value: unknown, msgId?: number, src = "c5"): string {
  return line(src, { type: "broadcast", message: value, msg_id: msgId });
}

export function read(msgId: number): string {
  return line("c5", { type: "read", msg_id: msgId });
}

export function broadcastOk(msgId: number, dest = "c5"): unknown {
  return message(dest, { type: "broadcast_ok", in_reply_to: msgId });
}

export function readOk(messages: readonly unknown[], msgId: number): unknown {
  return message("c5", { type: "read_ok", messages, in_reply_to: msgId });
}

export function forwarded(dest: string, value: unknown): unknown {
  return message(dest, { type: "broadcast", message: value });
}

const SETUP = [init(), topology(["n2", "n3"])];
const SETUP_REPLIES = [INIT_OK, TOPOLOGY_OK];

export const CASES: readonly Case[] = [
  {
    name: "a single node stores each value once and returns it on read",
    strategy: "flood",
    input: [init(["n1"]), topology([]), broadcast(5, 1), broadcast(5, 2), broadcast(6, 3), read(4)],
    output: [
      INIT_OK,
      TOPOLOGY_OK,
      broadcastOk(1),
      broadcastOk(2),
      broadcastOk(3),
      readOk([5, 6], 4),
    ],
  },
  {
    name: "the local strategy never forwards a value",
    strategy: "local",
    input: [...SETUP, broadcast(5, 1), read(2)],
    output: [...SETUP_REPLIES, broadcastOk(1), readOk([5], 2)],
  },
  {
    name: "the storm strategy forwards every message to all neighbours",
    strategy: "storm",
    input: [...SETUP, broadcast(5, undefined, "n2"), broadcast(5, undefined, "n2")],
    output: [
      ...SETUP_REPLIES,
      forwarded("n2", 5),
      forwarded("n3", 5),
      forwarded("n2", 5),
      forwarded("n3", 5),
    ],
  },
  {
    name: "the flood strategy forwards only new values, to all neighbours",
    strategy: "flood",
    input: [...SETUP, broadcast(5, undefined, "n2"), broadcast(5, undefined, "n3")],
    output: [...SETUP_REPLIES, forwarded("n2", 5), forwarded("n3", 5)],
  },
  {
    name: "the relay strategy forwards to all neighbours except the sender",
    strategy: "relay",
    input: [...SETUP, broadcast(5, undefined, "n2"), broadcast(6, 1)],
    output: [
      ...SETUP_REPLIES,
      forwarded("n3", 5),
      broadcastOk(1),
      forwarded("n2", 6),
      forwarded("n3", 6),
    ],
  },
  {
    name: "the retry strategy forwards with a msg_id, to all neighbours except the sender",
    strategy: "retry",
    input: [...SETUP, broadcast(5, 9, "n2"), line("n3", { type: "broadcast_ok", in_reply_to: 1 })],
    output: [
      ...SETUP_REPLIES,
      broadcastOk(9, "n2"),
      message("n3", { type: "broadcast", message: 5, msg_id: 1 }),
    ],
  },
  {
    name: "the resend strategy forwards with a g_id instead of a msg_id, to all neighbours except the sender",
    strategy: "resend",
    input: [
      ...SETUP,
      line("n2", { type: "broadcast", message: 5, g_id: 3 }),
      line("n3", { type: "gossip_ok", g_id: 1 }),
    ],
    output: [
      ...SETUP_REPLIES,
      message("n2", { type: "gossip_ok", g_id: 3 }),
      message("n3", { type: "broadcast", message: 5, g_id: 1 }),
    ],
  },
  {
    name: "when the topology arrives, the node forwards the values that it received earlier",
    strategy: "relay",
    input: [init(), broadcast(5, 1), broadcast(6, undefined, "n2"), topology(["n2", "n4"])],
    output: [
      INIT_OK,
      broadcastOk(1),
      forwarded("n2", 5),
      forwarded("n4", 5),
      forwarded("n4", 6),
      TOPOLOGY_OK,
    ],
  },
  {
    name: "when a second topology arrives, the node sends its existing values to its new neighbours",
    strategy: "relay",
    input: [...SETUP, broadcast(5, 1), topology(["n3", "n4"]), broadcast(6, 2)],
    output: [
      ...SETUP_REPLIES,
      broadcastOk(1),
      forwarded("n2", 5),
      forwarded("n3", 5),
      forwarded("n4", 5),
      TOPOLOGY_OK,
      broadcastOk(2),
      forwarded("n3", 6),
      forwarded("n4", 6),
    ],
  },
  {
    name: "read returns values of any JSON type",
    strategy: "local",
    input: [
      init(["n1"]),
      broadcast(null, 1),
      broadcast([1, { a: "é" }], 2),
      broadcast("\0\ud800", 3),
      read(4),
    ],
    output: [
      INIT_OK,
      broadcastOk(1),
      broadcastOk(2),
      broadcastOk(3),
      readOk([null, [1, { a: "é" }], "\0\ud800"], 4),
    ],
  },
];
