/** Builds network events from a list of messages. */

import { type Body } from "../../src/view/run/carried-values.ts";
import { type NetworkEvent } from "../../src/view/run/messages.ts";

export type Sent = readonly [src: string, dest: string, body: Body];

/** Sends one message every 200 ms, and delivers each after 10 ms. */
export function exchange(messages: readonly Sent[]): readonly NetworkEvent[] {
  return messages.flatMap(([src, dest, body], id): NetworkEvent[] => {
    const type = body["type"];
    return [
      { timeMs: id * 200, event: "send", id, src, dest, type, body, text: JSON.stringify(body) },
      { timeMs: id * 200 + 10, event: "recv", id, src, dest, type },
    ];
  });
}
