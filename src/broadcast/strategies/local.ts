import { type Strategy } from "../strategy.ts";

/**
 * No gossip. The server stores each value and nothing forwards it, so it stays on the node that
 * received it. This is the first step in Maelstrom's tutorial.
 */
export const local: Strategy = () => {};
