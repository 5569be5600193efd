/** The built-in services on Maelstrom's network. See Maelstrom's doc/services.md. */

import { isClient } from "./message.ts";

/** Three key-value stores and a timestamp oracle. */
export const SERVICE_NAMES = ["seq-kv", "lin-kv", "lww-kv", "lin-tso"] as const;
export type ServiceName = (typeof SERVICE_NAMES)[number];

/** True if `name` belongs to neither a service nor a client. */
export function isServer(name: string): boolean {
  return !isService(name) && !isClient(name);
}

export function isService(name: string): boolean {
  return SERVICE_NAMES.some((service) => service === name);
}
