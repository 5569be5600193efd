/** Keeps a run going after its last operation, for as long as a node may still reply to a client. */

import { OpenRequests } from "./client-requests.ts";
import { type NetworkEventType, type Packet } from "./network.ts";
import { sleepUntil, type Clock } from "./time.ts";

const POLL_INTERVAL_MS = 250;

export class Overtime {
  readonly #clock: Clock;
  readonly #seconds: number;
  readonly #unanswered = new OpenRequests<void>();

  constructor(clock: Clock, seconds: number) {
    this.#clock = clock;
    this.#seconds = seconds;
  }

  observe(type: NetworkEventType, packet: Packet): void {
    if (type === "send" && !this.#unanswered.open(packet)) this.#unanswered.close(packet);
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
