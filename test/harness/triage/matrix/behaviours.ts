/** Misbehaviours, and harmless quirks, that suit any workload. */

import { ErrorCode } from "eddy";
import { type Behaviour, type Envelope, type Hooks, type Wrapper } from "./wrap.ts";

/** A node misbehaves only after this many requests, as it would with a bug that needs some state. */
const HEALTHY_REQUESTS = 2;

const WARM_UP_MS = 3000;

/** Longer than the shrinker's short recovery period, and well within the full one. */
const GOSSIP_INTERVAL_MS = 4000;

const SERVICE_CALLS = 6;

/** Longer than the short recovery period too, so that only the full one shows the hang. */
const IDLE_MS = 4000;

const CLIENT_TIMEOUT_MS = 5000;

/** How long a request is held, before it is served or tried again. */
const HOLD_MS = 50;

type Misbehaviour =
  | "silent"
  | "exits"
  | "answers-replies"
  | "forgets"
  | "invents"
  | "gossips-rarely-and-forgets"
  | "hangs-when-idle"
  | "blocks-writes"
  | "loses-overlapping";
type Quirk =
  | "correct"
  | "slow"
  | "chatty"
  | "refuses-at-first"
  | "ignores-at-first"
  | "gossips-rarely"
  | "calls-services"
  | "withholds-late-replies"
  | "blocks-while-held"
  | "followers-ignore";
export type BehaviourName = Misbehaviour | Quirk;

export const BEHAVIOURS: Readonly<Record<BehaviourName, Behaviour>> = {
  correct: () => ({}),
  silent: ({ requestCount, deliver }) => ({
    onRequest(request) {
      if (requestCount() <= HEALTHY_REQUESTS) deliver(request);
    },
  }),
  exits: ({ requestCount, deliver }) => ({
    onRequest(request) {
      if (requestCount() > HEALTHY_REQUESTS) process.exit(1);
      deliver(request);
    },
  }),
  "answers-replies": ({ requestCount, peers, deliver, send, reply }) => ({
    onRequest(request) {
      if (requestCount() === 1) for (const peer of peers()) send(peer, { type: "hello" });
      deliver(request);
    },
    onPeer(message) {
      if (message.body.type !== "hello" && message.body["text"] !== "what?") deliver(message);
      else reply(message, { type: "error", code: ErrorCode.notSupported, text: "what?" });
    },
  }),
  forgets,
  "gossips-rarely-and-forgets": (wrapper) => ({ ...gossipsRarely(wrapper), ...forgets(wrapper) }),
  invents: ({ subject }) => ({ editReply: (body) => subject.invent(body) ?? body }),
  slow: ({ deliver }) => ({
    onRequest: (request) => void setTimeout(() => deliver(request), 200),
    onPeer: (message) => void setTimeout(() => deliver(message), 20),
  }),
  chatty: ({ requestCount, peers, deliver, send, reply }) => ({
    onRequest(request) {
      for (const peer of requestCount() === 1 ? peers() : []) {
        setInterval(() => send(peer, { type: "ping" }), 100);
      }
      deliver(request);
    },
    onPeer(message) {
      if (message.body.type === "ping") reply(message, { type: "pong" });
      else if (message.body.type !== "pong") deliver(message);
    },
  }),
  "refuses-at-first": unavailable((request, reply) =>
    reply(request, { type: "error", code: ErrorCode.temporarilyUnavailable }),
  ),
  "ignores-at-first": unavailable(() => {}),
  "gossips-rarely": gossipsRarely,
  "calls-services": callsServices,
  "hangs-when-idle": ({ now, deliver }) => {
    let lastMs = Infinity;
    return {
      onRequest(request) {
        if (now() - lastMs > IDLE_MS) return;
        lastMs = now();
        deliver(request);
      },
    };
  },
  "blocks-writes": ({ subject, deliver }) => {
    let writeCount = 0;
    return {
      onRequest(request) {
        const isWrite = subject.acknowledge?.(request.body) !== undefined;
        if (!isWrite || ++writeCount <= HEALTHY_REQUESTS) deliver(request);
      },
    };
  },
  "loses-overlapping": ({ deliver }) => {
    let held: Timer | undefined;
    return {
      onRequest(request) {
        clearTimeout(held);
        held = setTimeout(() => deliver(request), HOLD_MS);
      },
    };
  },
  "withholds-late-replies": withholdsLateReplies,
  "blocks-while-held": blocksWhileHeld,
  "followers-ignore": ({ peers, deliver }) => ({
    onRequest(request) {
      if (peers().every((peer) => peer < request.dest)) deliver(request);
    },
  }),
};

/** Is slow, and does not reply to a client that has timed out, because Maelstrom would mute it. */
function withholdsLateReplies(wrapper: Wrapper): Hooks {
  const slow = callsServices(wrapper);
  const arrivals = new Map<string, number>();
  return {
    ...slow,
    onRequest(request) {
      arrivals.set(`${request.src} ${request.body["msg_id"]}`, wrapper.now());
      slow.onRequest?.(request);
    },
    editReply(body, client) {
      const arrivalMs = arrivals.get(`${client} ${body["in_reply_to"]}`) ?? Infinity;
      return wrapper.now() - arrivalMs < CLIENT_TIMEOUT_MS ? body : null;
    },
  };
}

/** Tries a refused `acquire` again and again, instead of replying. */
function blocksWhileHeld({ deliver }: Wrapper): Hooks {
  const acquires = new Map<string, Envelope>();
  return {
    onRequest(request) {
      const { src, body } = request;
      if (body.type === "acquire") acquires.set(`${src} ${body["msg_id"]}`, request);
      deliver(request);
    },
    editReply(body, client) {
      const request = acquires.get(`${client} ${body["in_reply_to"]}`);
      if (request === undefined || body.type !== "error") return body;
      setTimeout(() => deliver(request), 10 * HOLD_MS);
      return null;
    },
  };
}

function forgets({ subject, requestCount, deliver, reply }: Wrapper): Hooks {
  return {
    onRequest(request) {
      const acknowledgement = requestCount() % 2 === 0 && subject.acknowledge?.(request.body);
      if (acknowledgement) reply(request, acknowledgement);
      else deliver(request);
    },
  };
}

/** Hears from its peers only once per interval. */
function gossipsRarely({ peers, deliver }: Wrapper): Hooks {
  const held: Envelope[] = [];
  setInterval(() => held.splice(0).forEach(deliver), GOSSIP_INTERVAL_MS);
  return {
    onPeer: (message) =>
      void (peers().includes(message.src) ? held.push(message) : deliver(message)),
  };
}

/** Takes one request at a time, and first makes several calls to a service, one after another. */
function callsServices({ deliver, send }: Wrapper): Hooks {
  const queue: Envelope[] = [];
  let replyCount = 0;
  const call = (): void => send("lww-kv", { type: "write", key: 0, value: 0 });
  return {
    onRequest(request) {
      if (queue.push(request) === 1) call();
    },
    onPeer(message) {
      if (message.src !== "lww-kv") return deliver(message);
      if (++replyCount % SERVICE_CALLS === 0) deliver(queue.shift()!);
      if (queue.length > 0) call();
    },
  };
}

function unavailable(turnAway: (request: Envelope, reply: Wrapper["reply"]) => void): Behaviour {
  return ({ now, deliver, reply }) => {
    const readyMs = now() + WARM_UP_MS;
    return {
      onRequest: (request) => (now() < readyMs ? turnAway(request, reply) : deliver(request)),
    };
  };
}
