/** What a workload declares about its request bodies, and helpers for declaring it. */

import { type EdnEntry, type Json } from "../history/edn.ts";
import { excerpt } from "../history/text.ts";
import { type PacketContent } from "../run/network.ts";

export type Role =
  /** Has no effect. */
  | "read"
  /** Reads from the client's position, and advances that position. */
  | "poll"
  /** Only replaces the client, so the node sees no request. */
  | "local";

/**
 * The shrinker and the fuzzer treat a body as opaque, except for what is declared here. Omitting an
 * optional member only makes them less effective.
 */
export interface Requests {
  /**
   * Returns the body that repeats an invocation, as the inverse of `invocationFor`. `type` is the
   * invocation's `:f`, which is also the type of the body.
   */
  toBody(type: string, value: Json, extraEntries?: readonly EdnEntry[]): PacketContent;
  /** Roles by request type. A request with no role may have any effect. */
  readonly roles?: Readonly<Record<string, Role>>;
  /** The types of the messages that a request sends, in order, unless it sends only itself. */
  readonly messageTypes?: Readonly<Record<string, readonly string[]>>;
  /** Returns the request that a client must send before its first poll in this script. */
  beforeFirstPoll?(script: readonly PacketContent[]): PacketContent;
  /** For requests that act on independent keys. The shrinker removes whole keys at a time. */
  readonly keys?: Keys;
  /** A field that holds a list of steps, any of which the shrinker may remove. */
  readonly stepsField?: string;
  readonly samples?: Samples;
  /** Describes each field of a scenario's request that has no effect on its operation. */
  ignoredFields?(body: PacketContent): readonly string[];
  /**
   * Formats a request for a timeline. `result` is the completion's `:value`, or undefined unless
   * the operation succeeded. Defaults to `describeRequest`.
   */
  describe?(body: PacketContent, result: unknown): string;
}

interface Keys {
  of(body: PacketContent): readonly unknown[];
  /** Removes the other keys from a request that has several. By default it is kept whole. */
  restrict?(body: PacketContent, isKept: (key: unknown) => boolean): PacketContent;
}

/** Typical requests, from which the shrinker builds tiny runs that may show a failure. */
export interface Samples {
  /** Writes a different value for each `index`, always to the same key. */
  write(index: number): PacketContent;
  /** A single request that performs the first two writes. */
  readonly batch?: PacketContent;
  /** Observes the writes. Omitted if the workload's final reads already do. */
  readonly read?: PacketContent;
}

/**
 * Names the requests of operation `f`, as in "poll or commit_offsets". A node has handlers for
 * these, and a history does not record which of them failed.
 */
export function nameRequests({ messageTypes }: Requests, f: string): string {
  return messageTypes?.[f]?.join(" or ") ?? f;
}

/** Formats a request as its type, the values of its other fields, and its result if given. */
export function describeRequest({ type, ...fields }: PacketContent, result?: unknown): string {
  return withResult([type, ...Object.values(fields).map(show)].join(" "), result);
}

/** Like `describeRequest`, for workloads in which only a `read` has a result worth showing. */
export function describeReadOrUpdate(body: PacketContent, result: unknown): string {
  return describeRequest(body, body["type"] === "read" ? result : undefined);
}

/** Formats a request in the protocol of Maelstrom's key-value services. */
export function describeKeyRequest({ type, key, value, from, to }: PacketContent): string {
  const target = `${show(type)} ${show(key)}`;
  if (type === "write") return `${target} = ${show(value)}`;
  return type === "cas" ? `${target} from ${show(from)} to ${show(to)}` : target;
}

export function withResult(request: string, result: unknown): string {
  return result === undefined ? request : `${request} → ${show(result)}`;
}

const MAX_VALUE_LENGTH = 40;

/** Formats a value as JSON, but leaves out the quotes around a string that can only be a name. */
export function show(value: unknown): string {
  const isName =
    typeof value === "string" && /^(?!(?:null|true|false)$)[a-z][\w.:/-]*$/iu.test(value);
  return excerpt(isName ? value : JSON.stringify(value ?? null), MAX_VALUE_LENGTH);
}

export function asArray(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : [];
}
