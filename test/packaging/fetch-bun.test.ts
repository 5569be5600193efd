/** Tests the Makefile's rule that fetches the pinned Bun, with fakes of npm, Node.js and Bun. */

import { beforeEach, expect, test } from "bun:test";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { emptyDirectory, writeFiles } from "../support/directory.ts";

const directory = emptyDirectory();
const project = join(directory, "my project");
const tools = join(directory, "my tools");
const log = join(directory, "log");

const PINNED = "9.9.9";
const FETCHED = `.bun/${PINNED}/node_modules`;

/** As on npm, the package's `bun` fails until install.js has replaced it. */
const FETCH = `mkdir -p ${FETCHED}/bun ${FETCHED}/.bin; cp ../placeholder ${FETCHED}/.bin/bun`;
const INSTALL = `cp '${directory}/pinned' ../.bin/bun`;

/** Writes a program that logs its name and arguments, and then runs `script`. */
function fake(path: string, name: string, script = ""): void {
  const text = `#!/bin/sh\necho "${name} $*" >>'${log}'\n${script}\n`;
  writeFileSync(path, text, { mode: 0o755 });
}

function installNpm(fetch = FETCH): void {
  fake(`${tools}/npm`, "npm", `case $1 in install) ${fetch};; esac`);
  fake(`${tools}/node`, "node", `case $1 in install.js) ${INSTALL};; esac`);
}

/** Set-ups in which npm cannot fetch Bun. Under WSL, PATH often has Windows' npm but no `node`. */
const WITHOUT_NPM: [string, () => unknown][] = [
  ["neither npm nor node", () => {}],
  ["npm but no node", () => [installNpm(), rmSync(`${tools}/node`)]],
  ["node but no npm", () => [installNpm(), rmSync(`${tools}/npm`)]],
  ["an npm that does not run", () => [installNpm(), fake(`${tools}/npm`, "npm", "exit 1")]],
  ["a node that does not run", () => [installNpm(), fake(`${tools}/node`, "node", "exit 1")]],
];

function installBun(version: string, fetch = FETCH): void {
  const script = `case $1 in --version) echo ${version};; add) ${fetch};; install.js) ${INSTALL};; esac`;
  fake(`${tools}/bun`, "bun", script);
}

beforeEach(() => {
  writeFiles(project, {
    "package.json": `{ "packageManager": "bun@${PINNED}" }\n`,
    "src/main.ts": "",
    "node_modules/.keep": "",
  });
  cpSync(join(import.meta.dir, "../../Makefile"), `${project}/Makefile`);
  mkdirSync(tools);
  for (const name of ["make", "sed", "find", "mkdir", "touch", "cp", "echo"]) {
    symlinkSync(Bun.which(name)!, join(tools, name));
  }
  fake(`${directory}/placeholder`, "placeholder", "exit 1");
  fake(`${directory}/pinned`, "pinned");
});

/** Installs the dependencies with only `tools` on PATH. `calls` omits the version checks. */
function make() {
  const command = [`${tools}/make`, "node_modules/.installed"];
  const { success, stderr } = Bun.spawnSync(command, { cwd: project, env: { PATH: tools } });
  const lines = existsSync(log) ? readFileSync(log, "utf8").trimEnd().split("\n") : [];
  const calls = lines.filter((line) => !line.endsWith(" --version"));
  return { success, calls, errors: stderr.toString() };
}

test.each([
  ["npm", installNpm],
  ["npm and another Bun", () => [installNpm(), installBun("1.5.0")]],
])("with %s, npm fetches the pinned Bun", (_, install) => {
  install();
  const options =
    `--prefix .bun/${PINNED} --cache .bun/cache --no-save --no-package-lock ` +
    "--no-audit --no-fund --ignore-scripts";
  expect(make()).toMatchObject({
    success: true,
    calls: [`npm install ${options} bun@${PINNED}`, "node install.js", "pinned install"],
  });
});

test.each(WITHOUT_NPM)(
  "with %s, another Bun fetches the pinned one into the project",
  (_, install) => {
    install();
    installBun("1.5.0");
    const options = `--cwd .bun/${PINNED} --cache-dir ${project}/.bun/cache --no-save --ignore-scripts`;
    expect(make()).toMatchObject({
      success: true,
      calls: [`bun add ${options} bun@${PINNED}`, "bun install.js", "pinned install"],
    });
    // Otherwise `bun add` would go up to eddy's own package.json.
    expect(existsSync(`${project}/.bun/${PINNED}/package.json`)).toBe(true);
  },
);

test.each(WITHOUT_NPM)("with %s, and no Bun, make says what it needs", (_, install) => {
  install();
  expect(make()).toEqual({
    success: false,
    calls: [],
    errors: expect.stringContaining("Building eddy needs Bun, or Node.js with npm."),
  });
});

test("with the pinned Bun on PATH, nothing is fetched", () => {
  installBun(PINNED);
  expect(make()).toEqual({ success: true, calls: ["bun install"], errors: "" });
});

test.each([
  ["npm", () => installNpm(`${FETCH}; exit 1`)],
  ["Bun", () => installBun("1.5.0", `${FETCH}; exit 1`)],
])("if %s fails, the build stops and leaves no placeholder behind", (_, install) => {
  install();
  expect(make()).toMatchObject({ success: false, calls: [expect.stringContaining("bun@")] });
  expect(existsSync(`${project}/${FETCHED}/.bin/bun`)).toBe(false);
});
