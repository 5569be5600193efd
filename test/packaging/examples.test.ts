import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { tarGz } from "../../src/packaging/archive.ts";
import { examples, vendoredLibrary } from "../../src/packaging/npm.ts";
import { emptyDirectory } from "../support/directory.ts";
import { INIT_OK, init } from "../support/messages.ts";

const directory = emptyDirectory();

test("an example from a release archive runs under Bun without contacting a package registry", async () => {
  const requests: string[] = [];
  const registry = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch({ url }) {
      requests.push(url);
      return new Response("{}", { status: 404 });
    },
  });
  writeFileSync(`${directory}/archive`, tarGz([...examples(), ...(await vendoredLibrary())]));
  Bun.spawnSync(["tar", "-xzf", "archive"], { cwd: directory });
  const url = `http://127.0.0.1:${registry.port}`;
  const child = Bun.spawn([process.execPath, "examples/g-set.ts"], {
    cwd: directory,
    env: { ...process.env, BUN_CONFIG_REGISTRY: url, BUN_INSTALL_CACHE_DIR: `${directory}/cache` },
    stdin: Buffer.from(init(["n1"])),
  });
  const output = await child.stdout.text();
  await registry.stop(true);
  expect(requests).toEqual([]);
  expect(JSON.parse(output)).toEqual(INIT_OK);
});
