/** Converts a verdict to Maelstrom's results map. eddy's additions go under the `:eddy` key. */

import {
  EdnMap,
  ednMap,
  Float,
  prettyEdn,
  toJsonObject,
  writeEdn,
  type Json,
} from "../history/edn.ts";
import { paceToEdn } from "../run/pace.ts";
import { availabilityToEdn, netToEdn, statsToEdn } from "../verdict/stats.ts";
import { challengeToEdn } from "../verdict/challenge.ts";
import { unresponsiveNodesToEdn } from "../verdict/final-reads.ts";
import { faultTotalsToEdn } from "../run/faults/fault-records.ts";
import { extrasToEdn } from "../checkers/sets/extras.ts";
import { validityToEdn } from "../checkers/validity.ts";
import { type Verdict } from "../verdict/verdict.ts";

export interface Results {
  /** The contents of results.edn. */
  readonly edn: string;
  /** The verdict and its metrics as one line of EDN, for scripts that grep for `:valid? true`. */
  readonly line: string;
  /** The contents of results.json. */
  readonly json: { readonly [key: string]: Json };
}

export function formatResults(verdict: Verdict): Results {
  const results = verdictToEdn(verdict);
  return { edn: prettyEdn(results), line: formatLine(results), json: toJsonObject(results) };
}

function formatLine(results: EdnMap): string {
  const stats = results.mapAt("stats");
  const workload = results.mapAt("workload");
  const leading = ednMap({
    "valid?": results.get("valid?"),
    "ok-count": stats?.get("ok-count"),
    "fail-count": stats?.get("fail-count"),
    "info-count": stats?.get("info-count"),
    "lost-count": workload?.get("lost-count"),
    "msgs-per-op": results.mapAt("net")?.mapAt("servers")?.get("msgs-per-op"),
  });
  const metrics = [stats, results.mapAt("availability"), workload]
    .flatMap((section) => section?.entries ?? [])
    .filter(([, value]) => typeof value === "number" || value instanceof Float);
  // Passing the entries through a Map removes duplicate keys.
  return writeEdn(new EdnMap([...new Map([...leading.entries, ...metrics])]));
}

export function verdictToEdn(verdict: Verdict): EdnMap {
  const { exceptions, stats, availability, net, operationCount, challenge } = verdict;
  return ednMap({
    ...PLOT_CHECKERS,
    exceptions,
    stats: statsToEdn(stats),
    availability: availabilityToEdn(availability),
    net: net && netToEdn(net, operationCount),
    workload: verdict.workloadVerdict.toEdn(),
    eddy: extensionsToEdn(verdict),
    challenge: challenge && challengeToEdn(challenge),
    "valid?": validityToEdn(verdict.validity),
  });
}

const VALID = ednMap({ "valid?": true });

/**
 * The results of Maelstrom's plotting checkers. These checkers always pass, and are included so
 * that the results map has the same keys as Maelstrom's.
 */
const PLOT_CHECKERS = {
  perf: ednMap({ "latency-graph": VALID, "rate-graph": VALID, "valid?": true }),
  timeline: VALID,
};

/** The `:eddy` section, or undefined if it would be empty. */
function extensionsToEdn(verdict: Verdict): EdnMap | undefined {
  const { values, pace, faultTotals, faultCounts, isDurable, unresponsiveNodes } = verdict;
  const valueEntries = values ? extrasToEdn(values, isDurable).entries : [];
  const common = ednMap({
    load: pace && paceToEdn(pace),
    nemesis: faultTotals && faultTotalsToEdn(faultTotals, faultCounts),
    unresponsive:
      unresponsiveNodes.length === 0 ? undefined : unresponsiveNodesToEdn(unresponsiveNodes),
  });
  const entries = [...valueEntries, ...common.entries];
  return entries.length === 0 ? undefined : new EdnMap(entries);
}
