/** A kafka node that keeps its logs in memory, and whose replies a test can delay or change. */

import { type Body, ErrorCode, Node } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";

/** A reply that the node is about to send. The request has already taken effect. */
export interface Turn {
  readonly node: string;
  readonly type: string;
  /** The position of the request among the node's requests of its type, from 1. */
  readonly count: number;
  /** The number of messages that the reply to a poll has. */
  readonly polled: number;
  /** The highest offset in the request, or 0. */
  readonly offset: number;
}

export interface LogQuirks {
  /** Infinity means no reply. */
  delayMs?(turn: Turn): number;
  /** True for a message that no poll returns. */
  loses?(key: string, offset: number): boolean;
  /** True if the reply is an error instead. */
  rejects?(turn: Turn): boolean;
  readonly errorCode?: number;
  /** True if the reply has an extra key. */
  garbles?(turn: Turn): boolean;
  /** The most messages of one key that a poll returns. */
  readonly pageSize?: number;
}

type Offsets = Readonly<Record<string, number>>;

export function logNode({
  delayMs,
  loses,
  rejects,
  errorCode = ErrorCode.temporarilyUnavailable,
  garbles,
  pageSize,
}: LogQuirks = {}): NodeFactory {
  return (host) => {
    const node = new Node(host);
    const logs = new Map<string, [offset: number, message: unknown][]>();
    const committed: Record<string, number> = {};
    const handlers: Record<string, (body: Body) => Record<string, unknown>> = {
      send({ key, msg }) {
        const log = logs.getOrInsert(`${key}`, []);
        return { offset: log.push([log.length, msg]) - 1 };
      },
      poll({ offsets }) {
        const pages = Object.entries(offsets as Offsets).map(([key, start]) => {
          const page = logs.get(key)?.filter(([at]) => at >= start && !loses?.(key, at)) ?? [];
          return [key, page.slice(0, pageSize)] as const;
        });
        return { msgs: Object.fromEntries(pages.filter(([, page]) => page.length > 0)) };
      },
      commit_offsets({ offsets }) {
        for (const [key, at] of Object.entries(offsets as Offsets))
          committed[key] = Math.max(at, committed[key] ?? 0);
        return {};
      },
      list_committed_offsets: () => ({ offsets: { ...committed } }),
    };
    for (const [type, handle] of Object.entries(handlers)) {
      let count = 0;
      node.on(type, (request) => {
        const result = handle(request.body);
        const polled = Object.values(result["msgs"] ?? {}).flat().length;
        const offset = Math.max(0, ...Object.values((request.body["offsets"] ?? {}) as Offsets));
        const turn = { node: node.id, type, count: ++count, polled, offset };
        const waitMs = delayMs?.(turn) ?? 0;
        if (garbles?.(turn)) result["extra"] = 1;
        const body = rejects?.(turn)
          ? { type: "error", code: errorCode }
          : { type: `${type}_ok`, ...result };
        const reply = (): void => node.reply(request, body);
        if (waitMs === 0) reply();
        else if (waitMs < Infinity) node.after(waitMs, reply);
      });
    }
    return node;
  };
}

/** A scenario step in which n0's client `a` sends this request. */
export function ask(body: object, time = "0s"): string {
  return `${time} ask n0 as a ${JSON.stringify(body)}`;
}

export function send(key: string, msg: number): string {
  return ask({ type: "send", key, msg });
}
