/**
 * A broadcast node that retransmits each value until every neighbour acknowledges it. The first
 * command-line argument selects a bug to inject.
 */

import { type Body, type Host, type Message, Node, StdioHost } from "eddy";

export function makeNode(host: Host): Node {
  return makeGossipNode(host, process.argv[2]);
}

export function makeGossipNode(host: Host, bug: string | undefined): Node {
  const periodMs = bug === "slow" ? 3000 : 300;
  const node = new Node(host);
  let neighbours: readonly string[] = [];
  let values: readonly unknown[] = [];
  /** For the ack-before-store bug: the latest value, which is acknowledged before it is stored. */
  let pending: unknown;
  const seenIds = new Set<unknown>();
  /** For the blocking-rpc bug: resolves when the previous message's handler has finished. */
  let ready = Promise.resolve();

  function gossip(neighbour: string, body: Body): void {
    let count = 0;
    const timer = node.every(periodMs, send);
    send();
    function send(): void {
      if (bug === "retry-limit" && ++count > 3) return timer.cancel();
      node.rpc(neighbour, body).then(
        () => timer.cancel(),
        () => {},
      );
      if (bug === "no-retry") timer.cancel();
    }
  }

  async function learn({ src, body }: Message): Promise<void> {
    const { message: value, msg_id: id } = body;
    if (bug === "dedup-by-msg-id" && seenIds.has(id)) return;
    seenIds.add(id);
    if (bug === "capacity-12" && values.length === 12) return;
    if (bug === "no-dedup" && values.includes(value)) values = [...values, value];
    if (bug === "logs-to-stdout" && src.startsWith("n")) host.write(`${value} is new`);
    if (values.includes(value) || (bug === "falsy-zero" && !value)) return;
    if (bug === "stores-msg-id" && src.startsWith("n")) values = [...values, id];
    if (bug === "blocking-rpc") {
      values = [...values, value];
      const others = neighbours.filter((name) => name !== src);
      const body = { type: "gossip", message: value };
      await Promise.all(others.map((name) => node.rpc(name, body, { timeoutMs: 60_000 })));
      return;
    }
    if (bug === "lost-update") {
      const before = values;
      await new Promise<void>((resolve) => node.after(5, resolve));
      values = [...before, value];
    } else if (bug === "ack-before-store") {
      pending = value;
      node.after(50, () => {
        if (!values.includes(pending)) values = [...values, pending];
      });
    } else values = [...values, value];
    for (const neighbour of neighbours) {
      const isParent = neighbour < node.id;
      if (neighbour === src || bug === "no-forward") continue;
      if (bug === "children-only" && isParent) continue;
      gossip(neighbour, { type: "gossip", message: value });
    }
  }

  node.on("topology", (request) => {
    const topology = request.body["topology"] as Record<string, string[]>;
    neighbours = topology[node.id] ?? [];
    node.reply(request, { type: "topology_ok" });
  });
  for (const type of ["broadcast", "gossip"]) {
    node.on(type, async (request) => {
      if (bug === "blocking-rpc") await (ready = ready.then(() => learn(request)));
      else await learn(request);
      const { message } = request.body;
      node.reply(request, {
        type: `${type}_ok`,
        ...(bug === "value-in-ack" && type === "gossip" && { message }),
      });
    });
  }
  node.on("read", async (request) => {
    await ready;
    node.reply(request, { type: "read_ok", messages: [...values] });
  });
  return node;
}

if (import.meta.main) await new StdioHost().run(makeNode);
