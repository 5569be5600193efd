/**
 * Dependency analysis for txn-rw-register, following elle.rw-register. Each value is written only
 * once, but a read does not reveal earlier values, so the version order is partial: nil precedes
 * everything, and the version that a transaction read precedes the one it wrote ("writes follow
 * reads", which Maelstrom enables).
 */

import { EdnSet, Keyword, ednMap } from "../../history/edn.ts";
import { valueText } from "../../history/text.ts";
import { type Anomaly } from "../checker.ts";
import { Graph, REASONS, cyclesAmong } from "./graph.ts";
import { internalRead, lostUpdates, readOfOthers, type Analysis } from "./reads.ts";
import { keyText } from "./story.ts";
import {
  Versions,
  addDependencies,
  isTrueInClojure,
  writtenTwice,
  type KeyUse,
  type Transaction,
} from "./transactions.ts";

/** Throws AmbiguousHistoryError if a value that was read was written by several transactions. */
export function analyzeRegisters(
  transactions: readonly Transaction[],
  uses: Iterable<KeyUse>,
  graph: Graph,
): Analysis {
  const all = [...uses];
  const cyclic = all.flatMap((use) => cyclicVersions(versionsOf(use, true)));
  // A cyclic version order disproves "writes follow reads", so drop that assumption for all keys.
  const doWritesFollowReads = cyclic.length === 0;
  const committed = transactions.filter(({ type }) => type === "ok");
  const ofKeys = all.flatMap((use) => {
    const versions = versionsOf(use, doWritesFollowReads);
    addDependencies(versions, graph, true);
    return [...wrongReads(versions), ...lostUpdates(versions)];
  });
  return {
    anomalies: [...cyclic, ...committed.values().flatMap(internalRead), ...ofKeys],
    versionsOf: (use) => versionsOf(use, doWritesFollowReads),
  };
}

function versionsOf(use: KeyUse, doWritesFollowReads: boolean): Versions {
  const versions = new Versions(use);
  for (const accesses of versions.committed) {
    // Only external accesses matter: a read that precedes any write, and the last write.
    const [first] = accesses;
    const before = first?.isRead ? versions.of(first.value) : undefined;
    const write = accesses.findLast(({ isRead }) => !isRead);
    const after = write && versions.of(write.value);
    if (write !== undefined) after?.writers.push(write);
    if (first === undefined || before === undefined) continue;
    before.readers.push(first);
    if (doWritesFollowReads && isTrueInClojure(after?.value)) before.later.push(after);
  }
  for (const version of versions.all) {
    if (version.writers.length > 1 && version.readers.length > 0) {
      throw writtenTwice(use.key, version);
    }
  }
  const initial = versions.all.find(({ value }) => value === null);
  if (initial !== undefined) initial.later = versions.all.filter((version) => version !== initial);
  return versions;
}

function* wrongReads(versions: Versions): Generator<Anomaly> {
  for (const access of versions.committed.flat()) {
    if (!access.isRead || access.value === null) continue;
    yield* readOfOthers(access, versions.key, [versions.of(access.value)], false);
  }
}

/** Finds cycles in a register's version order. */
function cyclicVersions({ key, all }: Versions): Anomaly[] {
  const indices = new Map(all.map((version, index) => [version, index]));
  const order = new Graph(all.length);
  for (const [index, { later }] of all.entries()) {
    for (const next of later) {
      // Writing back the value that was read is not a cycle.
      if (next !== all[index]) order.add(index, indices.get(next) ?? 0, REASONS.ww);
    }
  }
  return cyclesAmong(order, REASONS.ww).map((component): Anomaly => {
    const values = component.map((index) => all[index]?.value ?? null);
    const sources = ["initial-state", "wfr-keys"].map((name) => Keyword.of(name));
    return {
      type: "cyclic-versions",
      toEdn: () => ednMap({ key, scc: new EdnSet(values), sources }),
      tell: () =>
        `the version order of ${keyText(key)} has a cycle through ${values.map(valueText).join(", ")}, ` +
        "so writes are not assumed to follow reads",
    };
  });
}
