/**
 * A counter that supports increments and decrements, implemented as a state-based CRDT. Each node
 * keeps a subtotal of the deltas that clients sent to it, and gossips all the subtotals that it
 * knows. The counter's value is the sum of all nodes' subtotals.
 */

import { ErrorCode, type Host, Node, RpcError, StdioHost } from "eddy";

const GOSSIP_INTERVAL_MS = 200;

/** One node's contribution to the counter. */
interface Subtotal {
  /** The number of deltas applied. Unlike `sum`, it never decreases, so it serves as a version. */
  readonly operations: number;
  readonly sum: number;
}

export function makeNode(host: Host): Node {
  const node = new Node(host);
  /** A restarted node has forgotten its subtotal, so each incarnation keeps its own. */
  const incarnation = node.random();
  const subtotals = new Map<string, Subtotal>();

  /** Keeps the newer version of a node's subtotal. */
  function merge(id: string, subtotal: Subtotal): void {
    if (subtotal.operations > (subtotals.get(id)?.operations ?? 0)) subtotals.set(id, subtotal);
  }

  node.on("add", (request) => {
    const delta = parseInteger(request.body["delta"], "delta");
    const id = `${node.id}-${incarnation}`;
    const { operations, sum } = subtotals.get(id) ?? { operations: 0, sum: 0 };
    merge(id, { operations: operations + 1, sum: sum + delta });
    node.reply(request, { type: "add_ok" });
  });

  node.on("read", (request) => {
    const value = subtotals.values().reduce((total, { sum }) => total + sum, 0);
    node.reply(request, { type: "read_ok", value });
  });

  node.on("gossip", (message) => {
    const { parts } = message.body;
    if (!isObject(parts)) throw malformed("parts must be an object");
    for (const [id, part] of Object.entries(parts)) merge(id, parseSubtotal(part));
  });

  node.onUp(() => {
    const peers = node.nodeIds.filter((id) => id !== node.id);
    node.every(GOSSIP_INTERVAL_MS, () => {
      const peer = peers[node.random() % peers.length];
      if (peer === undefined) return;
      node.send(peer, { type: "gossip", parts: Object.fromEntries(subtotals) });
    });
  });

  return node;
}

function parseSubtotal(value: unknown): Subtotal {
  if (!isObject(value)) throw malformed("a subtotal must be an object");
  return {
    operations: parseInteger(value["operations"], "operations"),
    sum: parseInteger(value["sum"], "sum"),
  };
}

function parseInteger(value: unknown, field: string): number {
  if (typeof value === "number" && Number.isInteger(value)) return value;
  throw malformed(`${field} must be an integer`);
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function malformed(text: string): RpcError {
  return new RpcError(ErrorCode.malformedRequest, text);
}

if (import.meta.main) await new StdioHost().run(makeNode);
