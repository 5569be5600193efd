import { type Strategy } from "../strategy.ts";

/** The tutorial's interval: well above an RTT (200 ms), and well below a partition (10 s). */
export const RETRY_MS = 1000;

/** Like `relay`, but retries until each neighbour acknowledges, so values survive partitions. */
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
