/**
 * Named locks, whose holders are stored in lin-kv.
 *
 * Bug: `acquire` checks that the lock is free and then takes it with a plain write instead of a
 * cas, so two clients can hold it at once.
 */

import { handle, hasBug, KeyValueStore, PRECONDITION_FAILED, serve } from "./runtime.ts";

interface Request {
  readonly lock: string;
  readonly owner: number;
}

const FREE = "free";
const REFUSED = { type: "error", code: PRECONDITION_FAILED };

const holders = new KeyValueStore("lin-kv");

handle<Request>("acquire", async ({ lock, owner }) => {
  if (((await holders.read(lock)) ?? FREE) !== FREE) return REFUSED;
  if (hasBug) await holders.write(lock, owner);
  else if (!(await holders.cas(lock, FREE, owner))) return REFUSED;
  return { type: "acquire_ok" };
});

handle<Request>("release", async ({ lock, owner }) => {
  // A cas would create a missing key, so read it first.
  const isReleased = (await holders.read(lock)) === owner && (await holders.cas(lock, owner, FREE));
  return isReleased ? { type: "release_ok" } : REFUSED;
});

await serve();
