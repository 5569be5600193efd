/** Temporary directories for tests. */

import { afterAll, afterEach, beforeAll, beforeEach } from "bun:test";
import { mkdirSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Returns a directory that is created before each test of this scope and removed after it. */
export function emptyDirectory(): string {
  return temporaryDirectory(beforeEach, afterEach);
}

/** Returns a directory that all tests of this scope share. */
export function sharedDirectory(): string {
  return temporaryDirectory(beforeAll, afterAll);
}

type Hook = (call: () => void) => void;

function temporaryDirectory(before: Hook, after: Hook): string {
  const path = join(realpathSync(tmpdir()), `eddy-test-${crypto.randomUUID()}`);
  before(() => mkdirSync(path));
  after(() => rmSync(path, { recursive: true }));
  return path;
}
