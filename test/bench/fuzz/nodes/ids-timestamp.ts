/**
 * Unique ids made of the node's name, a timestamp and a sequence number.
 *
 * Bug: the sequence number is omitted, so two requests that a node handles in the same millisecond
 * get the same id.
 */

import { cluster, handle, hasBug, serve } from "./runtime.ts";

let sequence = 0;

handle("generate", () => {
  const prefix = `${cluster.id}-${Date.now()}`;
  return { type: "generate_ok", id: hasBug ? prefix : `${prefix}-${sequence++}` };
});

await serve();
