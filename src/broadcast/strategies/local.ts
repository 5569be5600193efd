import { type Strategy } from "../strategy.ts";

/**
 * No gossip. A node stores each value that it receives, but never forwards the value to another
 * node. This is the first step in Maelstrom's tutorial.
 */
export const local: Strategy = () => {};
