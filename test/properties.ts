/**
 * The property-based tests normally use one fixed seed. This script runs them with other seeds:
 * `bun test/properties.ts --seed 17`.
 */

import { Glob } from "bun";
import { parseSeedArgs, runSeeds } from "./support/seeds.ts";

const files: string[] = [];
for (const path of new Glob("**/*.test.ts").scanSync(import.meta.dir)) {
  const file = `${import.meta.dir}/${path}`;
  if ((await Bun.file(file).text()).includes("/support/properties.ts")) files.push(file);
}

await runSeeds("property seeds", parseSeedArgs(), (seed) => {
  const { exitCode, stderr } = Bun.spawnSync([process.execPath, "test", ...files], {
    env: { ...process.env, PROPERTIES_SEED: String(seed) },
  });
  const failed = stderr.toString().match(/^\(fail\) .*/gmu) ?? [stderr.toString().slice(-1000)];
  return { text: `${files.length} files`, failures: exitCode === 0 ? [] : failed };
});
