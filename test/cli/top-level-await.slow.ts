/** The limit on a top-level await, with the real wait that top-level-await.test.ts skips. */

import { beforeAll, expect, test } from "bun:test";
import { sharedDirectory, writeFiles } from "../support/directory.ts";
import { runEddy } from "../support/process.ts";
import { STUCK_IMPORT } from "./stuck-import.ts";

const cwd = sharedDirectory();

const SLOW_NODE = STUCK_IMPORT["node.ts"].replace('import "./delay.ts"', "await Bun.sleep(11_000)");

beforeAll(() => writeFiles(cwd, { ...STUCK_IMPORT, "slow.ts": SLOW_NODE }));

test.concurrent.each([
  "test --virtual --bin node.ts",
  "fuzz --time 3 --bin node.ts",
  "test --virtual --bin slow.ts",
])("eddy %s gives up on a top-level await", async (line) => {
  const { exitCode, stderr } = await runEddy("", `${line} -w echo`.split(" "), { cwd });
  expect(stderr).toContain("still waiting at a top-level await after 10 s");
  expect(exitCode).toBe(64);
});

test.concurrent("a longer --init-timeout lets a slow top-level await finish", async () => {
  const line = "test --virtual -w echo --init-timeout 30 --bin slow.ts";
  expect((await runEddy("", line.split(" "), { cwd })).exitCode).toBe(0);
});
