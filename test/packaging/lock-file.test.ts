/**
 * `bun install` silently leaves an optional dependency out of the lock file if it cannot fetch it.
 * A frozen install on that dependency's platform then lacks a native binding.
 */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { TARGETS } from "../../src/packaging/build.ts";

const ROOT = join(import.meta.dir, "../..");

interface Metadata {
  readonly os?: string;
  readonly cpu?: string;
  readonly libc?: string;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/** `url` is empty for a package that comes from the user's default registry. */
type Entry = readonly [id: string, url: string, metadata: Metadata, hash: string];

function readPackages(file: string): Readonly<Record<string, Entry>> {
  const lock = Bun.JSONC.parse(readFileSync(join(ROOT, file), "utf8"));
  return (lock as { packages: Record<string, Entry> }).packages;
}

test.each([...TARGETS])("bun.lock has every native binding for $name", ({ os, cpu, libc }) => {
  const packages = readPackages("bun.lock");
  const fitsTarget = (name: string): boolean => {
    const binding = packages[name]?.[2];
    return binding?.os === os && binding.cpu === cpu && binding.libc === libc;
  };
  const native = Object.values(packages).filter((entry) => entry[2].optionalDependencies);
  const uncovered = native.filter(
    ([, , { optionalDependencies = {} }]) => !Object.keys(optionalDependencies).some(fitsTarget),
  );
  expect(native).not.toBeEmpty();
  expect(uncovered.map(([id]) => id)).toEqual([]);
});

test.each(["bun.lock", "src/packaging/runtimes/bun.lock"])(
  "%s pins every package by hash, and names no registry",
  (file) => {
    for (const [id, url, , hash] of Object.values(readPackages(file))) {
      expect([id, url, hash]).toEqual([id, "", expect.stringMatching(/^sha512-/u)]);
    }
  },
);
