import { type Strategy } from "../strategy.ts";

/**
 * Forwards each new value to every neighbour except the sender, which already has the value.
 * Skipping the sender saves messages compared with `flood`. As in `flood`, a lost message is never
 * resent.
 */
export const relay: Strategy = ({ onValue, send }) => {
  onValue((value, isNew, neighbours, source) => {
    if (isNew) send(neighbours.except(source), value);
  });
};
