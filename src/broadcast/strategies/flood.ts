import { type Strategy } from "../strategy.ts";

/** Forwards a value to all neighbours the first time it is seen. */
export const flood: Strategy = ({ onValue, send }) => {
  onValue((value, isNew, neighbours) => {
    if (isNew) send(neighbours.all, value);
  });
};
