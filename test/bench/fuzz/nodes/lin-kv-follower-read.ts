/**
 * A key-value store with a fixed leader, which replicates to its followers asynchronously.
 *
 * Bug: followers serve reads from their own replica, which may lack an acknowledged write.
 */

import {
  type Body,
  cluster,
  handle,
  hasBug,
  KEY_DOES_NOT_EXIST,
  PRECONDITION_FAILED,
  rpc,
  send,
  serve,
} from "./runtime.ts";

interface Register {
  readonly key: unknown;
  readonly value: unknown;
  readonly version: number;
}

const NOT_FOUND: Body = { type: "error", code: KEY_DOES_NOT_EXIST, text: "key does not exist" };
const MISMATCH: Body = { type: "error", code: PRECONDITION_FAILED, text: "unexpected value" };

const registers = new Map<unknown, Register>();
let version = 0;

function handleOnLeader<Request>(type: string, apply: (request: Request) => Body): void {
  handle<Request>(type, (request) => {
    const leader = cluster.nodeIds[0]!;
    return cluster.id === leader ? apply(request) : rpc(leader, { ...request, type });
  });
}

function read({ key }: { key: unknown }): Body {
  const register = registers.get(key);
  return register === undefined ? NOT_FOUND : { type: "read_ok", value: register.value };
}

function write(key: unknown, value: unknown): void {
  const register = { key, value, version: ++version };
  registers.set(key, register);
  for (const peer of cluster.peers) send(peer, { type: "replicate", register });
}

if (hasBug) handle("read", read);
else handleOnLeader("read", read);

handleOnLeader<{ key: unknown; value: unknown }>("write", ({ key, value }) => {
  write(key, value);
  return { type: "write_ok" };
});

handleOnLeader<{ key: unknown; from: unknown; to: unknown }>("cas", ({ key, from, to }) => {
  const register = registers.get(key);
  if (register === undefined) return NOT_FOUND;
  if (register.value !== from) return MISMATCH;
  write(key, to);
  return { type: "cas_ok" };
});

handle<{ register: Register }>("replicate", ({ register }) => {
  const current = registers.get(register.key)?.version ?? 0;
  if (register.version > current) registers.set(register.key, register);
});

await serve();
