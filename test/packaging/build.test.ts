import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import packageJson from "../../package.json";
import { makeNotices } from "../../src/packaging/notices.ts";
import { bundledPackages } from "../../src/view/bundle.ts";
import { TARGETS } from "../../src/packaging/build.ts";

const RUNTIMES = join(import.meta.dir, "../../src/packaging/runtimes");

test("each release target's runtime matches the Bun version in package.json, and is pinned by hash", () => {
  const version = packageJson.packageManager.replace("bun@", "");
  const names = TARGETS.map(({ runtime }) => `@oven/${runtime}`).toSorted();
  const { dependencies }: { dependencies: Record<string, string> } = JSON.parse(
    readFileSync(join(RUNTIMES, "package.json"), "utf8"),
  );
  expect(dependencies).toEqual(Object.fromEntries(names.map((name) => [name, version])));
  const lock = readFileSync(join(RUNTIMES, "bun.lock"), "utf8");
  for (const name of names) {
    expect(lock).toMatch(new RegExp(`"${name}@${version}", .*"sha512-[\\w+/=]{88}"`));
  }
});

test("NOTICES covers Bun, JavaScriptCore and every bundled package", async () => {
  const notices = await makeNotices();
  const packages = bundledPackages();
  expect(packages).toContain("uplot");
  expect(packages).toContain("d3-interpolate");
  for (const name of packages)
    expect(notices).toMatch(new RegExp(`^${name} \\d+\\.\\d+\\.\\d+$`, "m"));
  expect(notices).toContain("Bun statically links JavaScriptCore");
  expect(notices).toContain("GNU LESSER GENERAL PUBLIC LICENSE");
  expect(notices).not.toMatch(/^title: /m);
});

test("the playground bundles no package whose licence the pages lack", () => {
  const playground = bundledPackages(`${import.meta.dir}/../../src/play/page/app.ts`);
  expect(bundledPackages()).toEqual(expect.arrayContaining([...playground]));
});
