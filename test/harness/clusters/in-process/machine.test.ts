import { expect, test } from "bun:test";
import { VirtualDisk } from "../../../../src/harness/clusters/in-process/machine.ts";
import { Random } from "../../../../src/harness/run/random.ts";

/**
 * Writes three records, syncs the first `synced` of them, and crashes the disk. Returns the records
 * that survive.
 */
function survivors(synced: number, seed: number): readonly string[] {
  const disk = new VirtualDisk(new Random(seed, "disk"));
  for (const [index, record] of ["a", "b", "c"].entries()) {
    if (index === synced) disk.sync();
    disk.records.push(record);
  }
  if (synced === 3) disk.sync();
  disk.crash();
  return disk.records;
}

test("a crash keeps synced records", () => {
  for (let seed = 0; seed < 20; seed++) expect(survivors(3, seed)).toEqual(["a", "b", "c"]);
});

test("a crash keeps an arbitrary prefix of the unsynced records", () => {
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 100; seed++) outcomes.add(survivors(1, seed).join(""));
  expect([...outcomes].toSorted()).toEqual(["a", "ab", "abc"]);
});
