/**
 * The broadcast strategies, by name. The first six in STRATEGIES are based on the broadcast chapter
 * of Maelstrom's tutorial.
 */

import { type StrategyContext } from "../strategy.ts";
import { direct } from "./direct.ts";
import { flood } from "./flood.ts";
import { local } from "./local.ts";
import { relay } from "./relay.ts";
import { resend } from "./resend.ts";
import { retry } from "./retry.ts";
import { storm } from "./storm.ts";
import { tree, type TreeOptions } from "./tree.ts";

export type StrategyName =
  "local" | "storm" | "flood" | "relay" | "retry" | "resend" | "direct" | "tree";

interface StrategyEntry {
  /** Starts the strategy. Only `tree` uses the options. */
  readonly make: (context: StrategyContext, options?: TreeOptions) => void;
  /** One-line description, for `--help` and the web UI. */
  readonly summary: string;
}

export const STRATEGIES: Readonly<Record<StrategyName, StrategyEntry>> = {
  local: { make: local, summary: "store values locally, without gossip" },
  storm: { make: storm, summary: "forward everything, even duplicates; never stops" },
  flood: { make: flood, summary: "forward new values to all neighbours" },
  relay: { make: relay, summary: "like flood, but skip the sender" },
  retry: { make: retry, summary: "like relay, but retry until acknowledged" },
  resend: { make: resend, summary: "like retry, in the Clojure tutorial's wire format" },
  direct: { make: direct, summary: "send straight to every node, with anti-entropy" },
  tree: { make: tree, summary: "send batches down a self-healing tree" },
};

export const DEFAULT_STRATEGY: StrategyName = "tree";

export const STRATEGY_NAMES: readonly StrategyName[] =
  Object.keys(STRATEGIES).filter(isStrategyName);

export function isStrategyName(name: string): name is StrategyName {
  return Object.hasOwn(STRATEGIES, name);
}
