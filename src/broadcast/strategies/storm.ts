import { type Strategy } from "../strategy.ts";

/**
 * Forwards every value to all neighbours, even if the value is a duplicate. Neighbours therefore
 * bounce each value back and forth forever. Maelstrom's tutorial makes this mistake on purpose.
 */
export const storm: Strategy = ({ node, onValue, send }) => {
  node.log("warn", "The storm strategy forwards every value forever. Expect requests to time out.");
  onValue((value, _isNew, neighbours) => {
    send(neighbours.all, value);
  });
};
