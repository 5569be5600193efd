/** Keeps a run going after its last operation, for as long as a node may still reply to a client. */

import { isClient } from "../../node/message.ts";
import { type NetworkEventType, type Packet } from "./network.ts";
import { sleepUntil, type Clock } from "./time.ts";

const POLL_INTERVAL_MS = 250;

export class Overtime {
  readonly #clock: Clock;
  readonly #seconds: number;
  /** The client and `msg_id` of each request that has had no reply. */
  readonly #unanswered = new Set<string>();

  constructor(clock: Clock, seconds: number) {
    this.#clock = clock;
    this.#seconds = seconds;
  }

  observe(type: NetworkEventType, { src, dest, content }: Packet): void {
    if (type !== "send") return;
    if (isClient(src)) this.#unanswered.add(`${src} ${content["msg_id"]}`);
    else if (isClient(dest))
      this.#unanswered.delete(`${dest} ${JSON.stringify(content["in_reply_to"])}`);
  }

  /** Resolves when every request has had a reply, or the time is up. */
  async wait(): Promise<void> {
    const clock = this.#clock;
    const endMs = clock.now() + this.#seconds * 1000;
    while (this.#unanswered.size > 0 && clock.now() < endMs) {
      await sleepUntil(clock, clock.now() + POLL_INTERVAL_MS);
    }
  }
}
