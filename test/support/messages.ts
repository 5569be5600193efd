/** Builders for the messages that tests exchange with a node. */

import { PROTOCOL_VERSION } from "../../src/broadcast/gossip/wire.ts";

/** The node IDs of the default five-node cluster. */
export const FIVE_NODES: readonly string[] = ["n1", "n2", "n3", "n4", "n5"];

/** A line of input for node `dest`. */
export function line(src: string, body: object, dest = "n1"): string {
  return JSON.stringify({ src, dest, body });
}

/** A message that node `src` is expected to send, in parsed form. */
export function message(dest: string, body: object, src = "n1"): unknown {
  return { src, dest, body };
}

export function init(ids: readonly string[] = FIVE_NODES, id = "n1"): string {
  return line("c0", { type: "init", node_id: id, node_ids: ids, msg_id: 1 }, id);
}

export function topology(neighbours: readonly string[], id = "n1"): string {
  return line("c1", { type: "topology", topology: { [id]: neighbours }, msg_id: 1 }, id);
}

/** A line of input for n1: a gossip `push` message from n2. */
export function push(runs: unknown, more: object = {}): string {
  return line("n2", { type: "push", v: PROTOCOL_VERSION, runs, total: 0, at: 0, ...more });
}

export const INIT_OK: unknown = message("c0", { type: "init_ok", in_reply_to: 1 });
export const TOPOLOGY_OK: unknown = message("c1", { type: "topology_ok", in_reply_to: 1 });
