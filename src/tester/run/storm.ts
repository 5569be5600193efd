/**
 * Detects a message storm, in which nodes keep sending messages to each other forever. Causing a
 * storm is the most common mistake that beginners make. A test with a storm is stopped early, while
 * the test's journal of messages is still small enough to inspect.
 *
 * The nodes have a budget of messages, which is measured in rounds of flooding. In one round, every
 * node sends every value to every neighbour.
 */

import { isClient } from "../../node/message.ts";
import { isService } from "../../node/services.ts";
import { excerpt, formatList } from "../history/text.ts";
import { type Clock } from "./time.ts";

/** The number of messages that are tolerated on top of the budget. */
export const STORM_MESSAGES = 10_000;

/** The initial budget, in rounds of flooding. */
const INITIAL_ROUNDS = 25;

/**
 * The budget grows by `ROUNDS_PER_REFILL` rounds at this interval, so that periodic resends are not
 * mistaken for a storm.
 */
const REFILL_INTERVAL_MS = 50;
const ROUNDS_PER_REFILL = 2;

/**
 * Returns a function to call for each server message. That function returns true once the nodes
 * have exceeded the budget by more than `tolerance` messages. `messagesPerRound` returns the
 * current number of messages in one round of flooding.
 *
 * The budget is deliberately refilled by a timer, and not in proportion to the elapsed time. A
 * storm starves the harness's timers, so the budget barely grows and is soon used up. Unrelated
 * load on the machine hardly delays the timer, so such load does not cause a false alarm.
 */
export function makeStormDetector(
  clock: Clock,
  tolerance: number,
  messagesPerRound: () => number,
): () => boolean {
  let budget = tolerance;
  let isRefillPending = false;
  return () => {
    if (!isRefillPending) {
      isRefillPending = true;
      clock.at(clock.now() + REFILL_INTERVAL_MS, () => {
        isRefillPending = false;
        budget += ROUNDS_PER_REFILL * messagesPerRound();
      });
    }
    budget--;
    return budget + INITIAL_ROUNDS * messagesPerRound() < 0;
  };
}

/** One node's requests to one service. */
interface ServiceTraffic {
  readonly node: string;
  readonly service: string;
  count: number;
  /** The number of requests of each type since the node last replied to a client. */
  readonly sinceReply: Map<string, number>;
}

/**
 * The maximum number of request types that are counted separately. Services support only a few
 * types, but a broken node could send any number of different ones.
 */
const MAX_REQUEST_TYPES = 8;

/**
 * Tallies the nodes' messages, to distinguish a gossip storm from a retry loop against a service.
 */
export class StormDiagnosis {
  /** Keyed by node, then by service. */
  readonly #traffic = new Map<string, Map<string, ServiceTraffic>>();
  #peerMessages = 0;

  record(node: string, dest: string, type: unknown): void {
    if (isClient(dest)) {
      this.#traffic.get(node)?.forEach(({ sinceReply }) => sinceReply.clear());
    } else if (isService(dest)) {
      const traffic = this.#traffic
        .getOrInsertComputed(node, () => new Map())
        .getOrInsertComputed(dest, () => ({
          node,
          service: dest,
          count: 0,
          sinceReply: new Map(),
        }));
      const { sinceReply } = traffic;
      traffic.count++;
      if (
        typeof type === "string" &&
        (sinceReply.has(type) || sinceReply.size < MAX_REQUEST_TYPES)
      ) {
        sinceReply.set(type, (sinceReply.get(type) ?? 0) + 1);
      }
    } else {
      this.#peerMessages++;
    }
  }

  /**
   * Explains the storm and how to fix it. `messageCount` is the number of messages between servers.
   */
  describe(messageCount: number): string {
    const all = [...this.#traffic.values()].flatMap((byService) => [...byService.values()]);
    const [busiest] = all.toSorted((a, b) => b.count - a.count);
    if (busiest === undefined || sum(all.map(({ count }) => count)) < this.#peerMessages) {
      return (
        `Message storm: ${messageCount} messages and still growing. Forward a value only ` +
        "the first time you see it, do not reply to replies, and wait before retrying."
      );
    }
    return (
      `Message storm: ${describeLoop(busiest)}. Wait for the service's reply before sending the ` +
      "next request, back off between retries, and limit their number."
    );
  }
}

function describeLoop({ node, service, count, sinceReply }: ServiceTraffic): string {
  const isStuck = sum([...sinceReply.values()]) >= count / 2;
  if (!isStuck) return `${node} sent ${count} requests to ${service}`;
  const counts = [...sinceReply].map(([type, amount]) => `${amount} ${excerpt(type)}`);
  return `${node} sent ${formatList(counts)} requests to ${service} without replying to any client`;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
