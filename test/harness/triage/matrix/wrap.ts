/** Puts a behaviour between a node and the network. */

import { type Body, type Host, isClient, type NodeProgram } from "eddy";
import { type Subject } from "./subjects.ts";

export interface Envelope {
  readonly src: string;
  readonly dest: string;
  readonly body: Body;
}

export interface Wrapper {
  readonly subject: Subject;
  now(): number;
  /** The other nodes. */
  peers(): readonly string[];
  /** How many of the workload's requests have arrived, including the current one. */
  requestCount(): number;
  /** Passes a message to the wrapped node. */
  deliver(message: Envelope): void;
  send(dest: string, body: Body): void;
  reply(request: Envelope, body: Body): void;
}

export type Behaviour = (wrapper: Wrapper) => Hooks;

/** A hook that is omitted passes its messages on. */
export interface Hooks {
  onRequest?(request: Envelope): void;
  /** Receives what other nodes and services send. */
  onPeer?(message: Envelope): void;
  /** Returns the reply to send a client instead, or null to send none. */
  editReply?(body: Body, client: string): Body | null;
}

export function wrap(host: Host, subject: Subject, behaviour: Behaviour): NodeProgram {
  let id = "";
  let peers: readonly string[] = [];
  let requestCount = 0;
  let lastMsgId = 0;
  const send = (dest: string, body: Body): void =>
    host.write(JSON.stringify({ src: id, dest, body: { msg_id: --lastMsgId, ...body } }));
  const deliver = (message: Envelope): void => node.receive(JSON.stringify(message));
  const hooks = behaviour({
    subject,
    now: () => host.now(),
    peers: () => peers,
    requestCount: () => requestCount,
    deliver,
    send,
    reply: ({ src, body }, reply) => send(src, { ...reply, in_reply_to: body["msg_id"] }),
  });
  const write = (lines: string): void => {
    for (const line of lines.split("\n")) {
      const message: Envelope = JSON.parse(line);
      const { dest, body } = message;
      const edited = isClient(dest) && hooks.editReply ? hooks.editReply(body, dest) : body;
      if (edited !== null) host.write(JSON.stringify({ ...message, body: edited }));
    }
  };
  const node = subject.makeNode({
    logLevel: host.logLevel,
    now: () => host.now(),
    random: () => host.random(),
    log: (level, text) => host.log(level, text),
    wakeAt: (timeMs) => host.wakeAt(timeMs),
    write,
    writeAround: (head, bytes, tail) => write(head + new TextDecoder().decode(bytes) + tail),
  });
  return {
    wake: () => node.wake(),
    receive(line) {
      const message: Envelope = JSON.parse(line);
      const { src, dest, body } = message;
      if (body.type === "init") {
        id = dest;
        peers = (body["node_ids"] as string[]).filter((other) => other !== id);
      }
      if (body.type === "init" || body.type === "topology") return deliver(message);
      if (!isClient(src)) return (hooks.onPeer ?? deliver)(message);
      requestCount++;
      (hooks.onRequest ?? deliver)(message);
    },
  };
}
