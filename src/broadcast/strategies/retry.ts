import { type Strategy } from "../strategy.ts";

/**
 * The retry interval used in Maelstrom's tutorial. In a typical test, this interval is much longer
 * than a round trip (200 ms) and much shorter than a partition (10 s).
 */
export const RETRY_MS = 1000;

/**
 * Like the `relay` strategy, forwards a new value to every neighbour except the sender. It also
 * resends the value until each of those neighbours acknowledges it, so values survive partitions.
 */
export const retry: Strategy = ({ onValue, rpc, sleep }) => {
  onValue(async (value, isNew, neighbours, source) => {
    if (!isNew) return;
    const unacked = new Set(neighbours.except(source));
    while (unacked.size > 0) {
      for (const neighbour of unacked) {
        rpc(neighbour, value).then(
          () => unacked.delete(neighbour),
          () => {}, // After an error or a timeout, the next round tries again.
        );
      }
      await sleep(RETRY_MS);
    }
  });
};
