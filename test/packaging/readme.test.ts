import { expect, test } from "bun:test";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type ArchiveFile } from "../../src/packaging/archive.ts";
import { TARGETS } from "../../src/packaging/build.ts";
import { examples } from "../../src/packaging/npm.ts";
import { archiveReadme, npmReadme } from "../../src/packaging/readme.ts";
import { emptyDirectory } from "../support/directory.ts";
import { executable } from "../support/executable.ts";

const directory = emptyDirectory();

function decode({ bytes }: ArchiveFile): string {
  return Buffer.from(bytes).toString();
}

test("every relative link in a shipped Markdown file points to a shipped file", () => {
  const files = [npmReadme(), ...TARGETS.map(archiveReadme), ...examples()];
  const linked = files
    .filter(({ path }) => path.endsWith(".md"))
    .flatMap((page) => {
      const links = decode(page).match(/(?<=\]\()(?!https?:)[^)#]+/gu) ?? [];
      return links.map((link) => join(dirname(page.path), link));
    });
  expect(linked).toContain("examples/echo.ts");
  expect(linked.filter((link) => !files.some(({ path }) => path === link))).toEqual([]);
});

test("every source path that a shipped Markdown file names exists", () => {
  const pages = [npmReadme(), ...examples().filter(({ path }) => path.endsWith(".md"))];
  const paths = pages.flatMap((page) => decode(page).match(/(?<=`)src\/[^`]+/gu) ?? []);
  expect(paths).toContain("src/docs/tutorial.md");
  expect(paths.filter((path) => !existsSync(join(import.meta.dir, "../..", path)))).toEqual([]);
});

test("only the READMEs of the macOS archives explain how to remove the quarantine attribute", () => {
  const explained = TARGETS.filter((target) =>
    decode(archiveReadme(target)).includes("xattr -d com.apple.quarantine eddy"),
  );
  expect(explained.map(({ name }) => name)).toEqual(["darwin-arm64", "darwin-x64"]);
});

test("the quick-start commands in an archive's README succeed in the unpacked directory", () => {
  mkdirSync(`${directory}/examples`);
  for (const { path, bytes } of examples()) writeFileSync(join(directory, path), bytes);
  symlinkSync(executable(), `${directory}/eddy`);
  const [text = ""] = TARGETS.map((target) => decode(archiveReadme(target)));
  const commands = text.match(/(?<=^ {4})\.\/eddy test --virtual .*$/gmu) ?? [];
  expect(commands).toHaveLength(2);
  for (const command of commands) {
    const { exitCode } = Bun.spawnSync(["sh", "-c", `${command} --seed 1 --time-limit 5`], {
      cwd: directory,
    });
    expect([command, exitCode]).toEqual([command, 0]);
  }
});
