/** Checks that whatever damage `eddy test` notices, the other commands find it and show it. */

import { expect } from "bun:test";
import { dirname, join } from "node:path";
import { type Body } from "eddy";
import { type StoredRun } from "../../../../src/harness/verdict/checked-run.ts";
import { show } from "../../../../src/harness/workloads/requests.ts";
import { runEddy } from "../../../support/process.ts";
import { DAMAGED_ID, DAMAGES, mapResults, type Damage } from "./damage.ts";
import { SUBJECTS } from "./subjects.ts";

export type DamageCell = readonly [workload: string, damage: Damage];

export const DAMAGE_CELLS: readonly DamageCell[] = Object.keys(SUBJECTS).flatMap((workload) =>
  DAMAGES.map((damage) => [workload, damage] as const),
);

/**
 * The damage that `eddy test` rightly does not notice. It also notices nothing where there is
 * nothing to damage, such as the order of a result that is not a list.
 */
const UNNOTICED: Readonly<Record<string, readonly Damage[]>> = {
  // Any JSON value can be an ID.
  "unique-ids": ["stringifies"],
  // A set has no order.
  broadcast: ["reorders"],
  "g-set": ["reorders"],
  // As in Maelstrom, a read of null is consistent with any state.
  "lin-kv": ["nulls"],
  // This workload's check treats a result as a set.
  "or-set": ["repeats", "reorders"],
};

export async function checkDamageCell(
  [workload, damage]: DamageCell,
  directory: string,
): Promise<void> {
  const { file, options = [] } = SUBJECTS[workload]!;
  const named = file ? ["-w", join(import.meta.dir, "../../../../src/examples", file)] : [];
  const node = [
    "--virtual",
    "--bin",
    join(import.meta.dir, "damage-node.ts"),
    "--",
    workload,
    damage,
  ];
  const eddy = async (...args: readonly string[]) => {
    const { exitCode, stdout, stderr } = await runEddy("", args, { cwd: directory });
    const text = stdout + stderr;
    const pathAfter = (label: string): string =>
      new RegExp(`^${label}: +(.+)`, "mu").exec(text)?.[1] ?? "";
    return {
      exitCode,
      text,
      saved: pathAfter("Saved"),
      store: join(directory, dirname(pathAfter("Report"))),
    };
  };
  const base = [
    ...(file ? named : ["-w", workload]),
    ...options,
    "--node-count",
    "3",
    "--seed",
    "1",
  ];

  const test = await eddy("test", ...base, "--rate", "20", "--time-limit", "5", ...node);
  const isNoticed = !/^Valid: /mu.test(test.text);
  const isDamaged = (await readDamaged(join(directory, "store/latest"))).length > 0;
  expect(isNoticed, test.text).toBe(isDamaged && !UNNOTICED[workload]?.includes(damage));
  if (!isNoticed) return;
  const [shrink, fuzz] = await Promise.all([
    eddy("shrink", ...named),
    eddy("fuzz", ...base, "--test-count", "30", "--store", "fuzzed", "--no-save", ...node),
  ]);
  expect([shrink.exitCode, shrink.saved], shrink.text).toEqual([
    0,
    expect.stringContaining(".txt"),
  ]);
  const replay = await eddy("test", "--replay", shrink.saved, ...named, ...node);
  for (const { exitCode, text } of [fuzz, replay]) {
    // A failure of the harness also exits with 3, but has no such heading.
    const [, word] = /^(Invalid|Failed): .* \(run \d/mu.exec(text) ?? [];
    expect(exitCode, text).toBe(word === "Failed" ? 3 : 1);
  }
  for (const { store, text } of [shrink, fuzz, replay]) {
    expect(await marksDamage(store), text).toBe(true);
  }
}

/** True if a marked row has a damaged reply, and shows every result in it. */
async function marksDamage(store: string): Promise<boolean> {
  const { explanation }: StoredRun = await Bun.file(join(store, "run.json")).json();
  const damaged = await readDamaged(store);
  return (explanation?.rows ?? []).some(({ isAtFault, text, messageIds }) => {
    const reply = damaged.find(({ id }) => messageIds.includes(id))?.body;
    const results: unknown[] = [];
    if (reply !== undefined) mapResults(reply, (result) => results.push(result));
    return (
      isAtFault && reply !== undefined && results.every((result) => text.includes(show(result)))
    );
  });
}

interface JournalEntry {
  readonly id: number;
  readonly body?: Body;
}

async function readDamaged(store: string): Promise<readonly JournalEntry[]> {
  const text = await Bun.file(join(store, "journal.jsonl")).text();
  return (Bun.JSONL.parse(text) as JournalEntry[]).filter(
    ({ body }) => body?.["msg_id"] === DAMAGED_ID,
  );
}
