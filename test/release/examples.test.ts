import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { tarGz } from "../../src/release/archive.ts";
import { examples, vendoredLibrary } from "../../src/release/npm.ts";
import { emptyFolder } from "../support/folder.ts";
import { INIT_OK, init } from "../support/messages.ts";

const folder = emptyFolder();

test("an example of an archive runs under Bun, and no registry is asked for eddy", async () => {
  const asked: string[] = [];
  const registry = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch({ url }) {
      asked.push(url);
      return new Response("{}", { status: 404 });
    },
  });
  writeFileSync(`${folder}/archive`, tarGz([...examples(), ...(await vendoredLibrary())]));
  Bun.spawnSync(["tar", "-xzf", "archive"], { cwd: folder });
  const url = `http://127.0.0.1:${registry.port}`;
  const child = Bun.spawn([process.execPath, "examples/g-set.ts"], {
    cwd: folder,
    env: { ...process.env, BUN_CONFIG_REGISTRY: url, BUN_INSTALL_CACHE_DIR: `${folder}/cache` },
    stdin: Buffer.from(init(["n1"])),
  });
  const output = await child.stdout.text();
  await registry.stop(true);
  expect(asked).toEqual([]);
  expect(JSON.parse(output)).toEqual(INIT_OK);
});
