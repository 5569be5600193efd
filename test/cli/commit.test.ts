import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { currentCommit } from "../../src/cli/commit.ts";
import { emptyFolder } from "../support/folder.ts";

const folder = emptyFolder();

function git(...args: readonly string[]): string {
  const author = ["-c", "user.name=a", "-c", "user.email=a@example.org"];
  return Bun.spawnSync(["git", ...author, ...args], { cwd: folder })
    .stdout.toString()
    .trim();
}

test("the commit of a repository is its ten digits, and dirty when a file differs", () => {
  git("init", "--quiet");
  writeFileSync(`${folder}/file`, "one");
  git("add", "file");
  git("commit", "--quiet", "--message", "one");
  const digits = git("rev-parse", "--short=10", "HEAD");
  expect(digits).toMatch(/^[0-9a-f]{10}$/);
  git("tag", "v1.2.3");
  expect(currentCommit(folder)).toBe(digits);
  writeFileSync(`${folder}/file`, "two");
  expect(currentCommit(folder)).toBe(`${digits}-dirty`);
});

test("there is none outside of a repository, nor in a folder of somebody else's", () => {
  expect(currentCommit(folder)).toBeUndefined();
  git("init", "--quiet");
  expect(currentCommit(folder)).toBeUndefined();
  mkdirSync(`${folder}/inner`);
  expect(currentCommit(`${folder}/inner`)).toBeUndefined();
});
