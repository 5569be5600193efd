import { expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Builder } from "../../../src/cli/play/builder.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { isAlive, until } from "../../support/waiting.ts";

const directory = emptyDirectory();

/**
 * The first build starts `sleep`, which stands in for a compiler that never finishes. Later builds
 * print a message and fail.
 */
const BUILD_SCRIPT = `
if [ -e pid ]; then echo "second build"; exit 1; fi
sleep 600 &
echo $! > pid.tmp && mv pid.tmp pid
wait
`;

test.each([
  ["exits on SIGTERM", ""],
  ["ignores SIGTERM", "trap '' TERM;"],
])("a new build stops the previous build's compiler, if the compiler %s", async (_, prefix) => {
  writeFileSync(join(directory, "build.sh"), BUILD_SCRIPT);
  const builder = new Builder(`${prefix} cd '${directory}' && sh build.sh`);
  builder.rebuild();
  const result = builder.finished().catch((error: Error) => error.message);
  await until(() => existsSync(join(directory, "pid")));
  const compiler = Number(readFileSync(join(directory, "pid"), "utf8"));
  builder.rebuild();
  expect(await result).toEndWith("\nsecond build");
  await until(() => !isAlive(compiler));
});
