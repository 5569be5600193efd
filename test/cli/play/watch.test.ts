import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { watchSources } from "../../../src/cli/play/watch.ts";
import { emptyDirectory } from "../../support/directory.ts";

const directory = emptyDirectory();

/**
 * On macOS, watching starts some time after `watch` returns, so a save is repeated until it is seen.
 * The interval must exceed the debounce, which would otherwise never end.
 */
const RESAVE_MS = 500;

test("warns once about directories that cannot be watched, and keeps watching the rest", async () => {
  const saved = Promise.withResolvers<string>();
  const warnings: string[] = [];
  const watcher = watchSources(directory, {
    onSave: saved.resolve,
    onWarning: (text) => warnings.push(text),
  });
  // Fake the errors, because the tests may run as root, and root can read any directory.
  for (const name of ["a", "b"]) watcher.emit("error", new Error(`EACCES: ${name}`));
  let name: string | void;
  do {
    writeFileSync(join(directory, "main.go"), "");
    writeFileSync(join(directory, "notes.txt"), "");
    name = await Promise.race([saved.promise, Bun.sleep(RESAVE_MS)]);
  } while (name === undefined);
  watcher.close();
  expect(name).toBe("main.go");
  expect(warnings).toEqual(["some files cannot be watched (EACCES: a)"]);
});
