/** Node programs for testing the harness. */

import { BroadcastServer, type ServedWorkload } from "../../src/broadcast/server.ts";
import { STRATEGIES, type StrategyName } from "../../src/broadcast/strategies/index.ts";
import { type NodeFactory } from "../../src/harness/clusters/in-process/cluster.ts";
import { type Host, type NodeProgram } from "../../src/node/host.ts";
import { type Message, parseMessage } from "../../src/node/message.ts";
import { Node } from "../../src/node/node.ts";

/** A node that runs one of eddy's own strategies, for the broadcast or g-set workload. */
export function strategyNode(
  strategy: StrategyName,
  workload?: ServedWorkload,
): (host: Host) => NodeProgram {
  return (host) => {
    const node = new Node(host);
    new BroadcastServer(node, STRATEGIES[strategy].make, workload);
    return node;
  };
}

/** An incoming message that a test has intercepted. */
export interface Intercepted {
  readonly message: Message;
  readonly node: Node;
  readonly host: Host;
  /** Passes the message on to the node. */
  pass(): void;
}

/**
 * A broadcast node that runs the simple relay strategy, but hands every incoming message to
 * `intercept` first. `intercept` can pass the message on to the node, or misbehave instead.
 */
export function interceptAll(intercept: (call: Intercepted) => void): NodeFactory {
  return (host) => {
    const node = new Node(host);
    new BroadcastServer(node, STRATEGIES.relay.make);
    return {
      receive(line) {
        intercept({ message: parseMessage(line), node, host, pass: () => node.receive(line) });
      },
      wake: () => node.wake(),
    };
  };
}

/** Like `interceptAll`, but intercepts only client requests of the given type. */
export function interceptRequests(
  type: string,
  intercept: (call: Intercepted) => void,
): NodeFactory {
  return interceptAll((call) => {
    const { src, body } = call.message;
    if (src.startsWith("c") && body.type === type) intercept(call);
    else call.pass();
  });
}

/** A broadcast node. On n1 only, it writes these raw lines before it handles each broadcast. */
export function nodeThatWrites(...lines: readonly string[]): NodeFactory {
  return interceptAll(({ message, host, pass }) => {
    if (message.dest === "n1" && message.body.type === "broadcast") {
      for (const line of lines) host.write(line);
    }
    pass();
  });
}

/** Replies with this body plus `in_reply_to`, bypassing the node's own handlers. */
export function reply(
  { message, host }: Pick<Intercepted, "message" | "host">,
  body: Record<string, unknown>,
): void {
  const { src, dest } = message;
  host.write(
    JSON.stringify({ src: dest, dest: src, body: { in_reply_to: message.body.msg_id, ...body } }),
  );
}

/** A node for the echo workload. */
export const echoNode: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("echo", (message) => {
    node.reply(message, { type: "echo_ok", echo: message.body["echo"] });
  });
  return node;
};

/** Makes a node reply to `init` an extra time, just before its own reply. */
export function withRepeatedInit(makeNode: NodeFactory): NodeFactory {
  return beforeInit(makeNode, (call) => reply(call, { type: "init_ok" }));
}

/** Makes a node send `hello` to each peer, just before it replies to `init`. */
export function withGreeting(makeNode: NodeFactory): NodeFactory {
  return beforeInit(makeNode, ({ message: { dest: src, body }, host }) => {
    for (const dest of body["node_ids"] as readonly string[]) {
      if (dest !== src) host.write(JSON.stringify({ src, dest, body: { type: "hello" } }));
    }
  });
}

function beforeInit(
  makeNode: NodeFactory,
  act: (call: Pick<Intercepted, "message" | "host">) => void,
): NodeFactory {
  return (host) => {
    const node = makeNode(host);
    return {
      receive(line) {
        const message = parseMessage(line);
        if (message.body.type === "init") act({ message, host });
        node.receive(line);
      },
      wake: () => node.wake(),
    };
  };
}
