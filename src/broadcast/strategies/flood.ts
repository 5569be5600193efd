import { type Strategy } from "../strategy.ts";

/** When a node first sees a value, the node forwards the value to all its neighbours. */
export const flood: Strategy = ({ onValue, send }) => {
  onValue((value, isNew, neighbours) => {
    if (isNew) send(neighbours.all, value);
  });
};
