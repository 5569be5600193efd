import { type Strategy } from "../strategy.ts";

/**
 * Like `flood`, but skips the sender, which already has the value. That saves messages, but a lost
 * message is still never resent.
 */
export const relay: Strategy = ({ onValue, send }) => {
  onValue((value, isNew, neighbours, source) => {
    if (isNew) send(neighbours.except(source), value);
  });
};
