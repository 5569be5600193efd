/** Finds lost updates: read-modify-write cycles on a key-value service that overwrite another node's write. */

import { type Body } from "./carried-values.ts";
import { formatTime, truncate } from "./format.ts";
import { type Message } from "./messages.ts";

export interface LostUpdate {
  /** The read that the overwriting node based its write on. */
  readonly read: Access;
  /** The other node's write or cas, which that read did not see. */
  readonly overwritten: Access;
  readonly write: Access;
}

/** A request to a service, and its reply. */
interface Access {
  readonly request: Message;
  readonly reply: Message;
  /** The key, as JSON text. */
  readonly key: string;
  /** The value read or written, as JSON text; undefined if the key did not exist. */
  readonly value: string | undefined;
}

/** The accesses to one key of one service so far. */
interface KeyHistory {
  /** The write that produced the current value; undefined if that is unknown. */
  latest: Access | undefined;
  /** Each node's reads, in order. */
  readonly reads: Map<string, Access[]>;
}

/** lww-kv is left out: it has two independent replicas, so one write need not replace another. */
const ORDERED_SERVICES: ReadonlySet<string> = new Set(["lin-kv", "seq-kv"]);

const KEY_DOES_NOT_EXIST = 20;

/**
 * The first plain write that replaced another node's value, although the writer's last read of the key had returned
 * a different one. Writes to keys that the writer never read are deliberate, and are ignored.
 */
export function findLostUpdate(messages: readonly Message[]): LostUpdate | undefined {
  const histories = new Map<string, KeyHistory>();
  // A service replies as it handles each request, so the replies are in the order of execution.
  for (const reply of messages) {
    if (!ORDERED_SERVICES.has(reply.src)) continue;
    const request = messages[reply.request];
    // Without a body or a message ID, the service's state is unknown from here on.
    if (request?.body === undefined || reply.body === undefined) return undefined;
    const access = toAccess(request, reply, JSON.parse(request.body), JSON.parse(reply.body));
    if (access === undefined) continue;
    const id = `${reply.src} ${access.key}`;
    const history = histories.get(id) ?? { latest: undefined, reads: new Map<string, Access[]>() };
    histories.set(id, history);
    const lostUpdate = apply(history, access);
    if (lostUpdate !== undefined) return lostUpdate;
  }
  return undefined;
}

/** Returns undefined if the request failed, and so neither read nor changed the key. */
function toAccess(
  request: Message,
  reply: Message,
  { key = null, value = null, to = null }: Body,
  result: Body,
): Access | undefined {
  const access = { request, reply, key: JSON.stringify(key) };
  if (reply.type === "read_ok") return { ...access, value: JSON.stringify(result["value"]) };
  if (reply.type === "write_ok") return { ...access, value: JSON.stringify(value) };
  if (reply.type === "cas_ok") return { ...access, value: JSON.stringify(to) };
  const isAbsent = request.type === "read" && result["code"] === KEY_DOES_NOT_EXIST;
  return isAbsent ? { ...access, value: undefined } : undefined;
}

/** Adds an access to a key's history, and returns the lost update if it causes one. */
function apply(history: KeyHistory, access: Access): LostUpdate | undefined {
  const { src: node, dest: service, type, sendIndex } = access.request;
  const reads = history.reads.get(node) ?? [];
  if (type === "read") {
    reads.push(access);
    history.reads.set(node, reads);
    return undefined;
  }
  const overwritten = history.latest;
  const read = reads.findLast(({ reply }) => reply.end === "recv" && reply.endIndex < sendIndex);
  // seq-kv may apply a write to an older state, if it changes nothing there.
  const mayBeNoOp = service === "seq-kv" && read?.value === access.value;
  history.latest = mayBeNoOp ? undefined : access;
  if (type !== "write" || mayBeNoOp || read === undefined || overwritten === undefined)
    return undefined;
  const isSeen = overwritten.request.src === node || overwritten.value === read.value;
  if (isSeen || overwritten.value === access.value) return undefined;
  return { read, overwritten, write: access };
}

/** The requests and replies involved, in send order. */
export function lostUpdateMessages({ read, overwritten, write }: LostUpdate): readonly Message[] {
  return [read, overwritten, write]
    .flatMap(({ request, reply }) => [request, reply])
    .toSorted((a, b) => a.index - b.index);
}

export function describeLostUpdate({ read, overwritten, write }: LostUpdate): string {
  const { src: node, dest: service, endMs } = write.request;
  const [seen, lost, written] = [read, overwritten, write].map(({ value }) =>
    truncate(value ?? "nothing"),
  );
  return (
    `First lost update, at ${formatTime(endMs)}: ${node} read ${seen} from key ${truncate(write.key)} of ${service} ` +
    `and wrote ${written}, overwriting the ${lost} that ${overwritten.request.src} had written. ` +
    "Use cas instead of write, and retry if it fails."
  );
}
