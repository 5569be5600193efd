/** Backward compatibility with the commands and stored data of every release. See README.md. */

import { afterAll, expect, test } from "bun:test";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { endOfValue, skipWhitespace } from "../../src/node/scan.ts";
import { parseFragment } from "../../src/play/url-fragment.ts";
import { checkFile } from "../../src/harness/store/check.ts";
import { init, line } from "../support/messages.ts";
import { runEddy } from "../support/process.ts";
import { testReruns } from "./reruns.ts";
import {
  find,
  isInherited,
  type StoredValues,
  readLines,
  unpackReleases,
  runLine,
} from "./workspace.ts";

const directory = unpackReleases();
afterAll(() => rmSync(directory, { recursive: true }));

const read = (file: string): string => readFileSync(join(directory, file), "utf8");

/** Reads the file `name` in each release, and returns a [release directory, line] pair per line. */
function linesIn(name: string): readonly (readonly [string, string])[] {
  return find(directory, name).flatMap((file) => {
    return readLines(join(directory, file)).map((text) => [dirname(file), text] as const);
  });
}

/**
 * Recorded commands that are skipped. Each of these commands expects a usage error, but later
 * releases deliberately accept the options in it.
 */
const SKIPPED_COMMANDS = new Set([
  "eddy test --virtual --time-limit 1 --command true; test $? = 64",
]);

const commands = linesIn("commands.txt").filter(([, command]) => !SKIPPED_COMMANDS.has(command));

test.each(commands)("%s: %s", async (release, command) => {
  // Use a fixed seed. With a random one, a one-second workload may contain no broadcast, and such a
  // run has no verdict.
  const seeded = command.replace("eddy test --virtual", "$& --seed 1");
  const { exitCode, errors } = await runLine(join(directory, release), seeded);
  expect([exitCode, errors]).toEqual([0, expect.anything()]);
});

test("no release stores a program that it would inherit", () => {
  const copies = find(import.meta.dir, "programs/*").filter((path) => {
    const [release = "", , name = ""] = path.split("/");
    return isInherited(release, name, readFileSync(join(import.meta.dir, path), "utf8"));
  });
  expect(copies).toEqual([]);
});

test.each([
  ["0.7.5", "0.5.0"],
  ["0.7.6", "0.7.6"],
  ["0.7.7", "0.7.6"],
  ["0.2.0", "common"],
  ["a98ff18", "common"],
])("%s is unpacked with the log.ts that is stored in %s", (release, source) => {
  const stored = readFileSync(join(import.meta.dir, source, "programs/log.ts"), "utf8");
  expect(read(`${release}/programs/log.ts`)).toBe(stored);
});

/** The stored runs that this file reruns. `make soak` reruns all of them, through reruns.slow.ts. */
const QUICK_RERUNS =
  /^0\.2\.0\/store\/(?:broadcast|broadcast-invalid|g-counter|kafka|lin-kv|txn-list-append)$/u;

testReruns(directory, (run) => QUICK_RERUNS.test(run));

test.each(find(directory, "store/*/history.edn").map((file) => dirname(file)))(
  "%s keeps its recorded verdict",
  async (path) => {
    const { summary, run } = await checkFile(join(directory, path));
    expect<unknown>(summary.validity).toBe(run.recorded);
  },
);

test.each(find(directory, "store/*/logs.jsonl"))("%s appears in a new report", async (file) => {
  const report = join(directory, `${file}.html`);
  await runEddy("", ["report", "-o", report, join(directory, dirname(file))]);
  const [, logs = ""] = /id="logs"[^>]*>([^<]*)</u.exec(readFileSync(report, "utf8")) ?? [];
  expect(gunzipSync(Buffer.from(logs, "base64")).toString()).toBe(read(file));
});

const dataDirectories = find(directory, "data/*/n1.{values,sqlite}").flatMap((file) => {
  const { args, ...kept }: StoredValues = JSON.parse(read(join(dirname(file), "kept.json")));
  return args.map((each) => [dirname(file), each, kept] as const);
});

test.each(dataDirectories)(
  "%s: a node with the arguments %s recovers every stored value",
  async (path, args, kept) => {
    const data = mkdtempSync(join(directory, "data-"));
    cpSync(join(directory, path), data, { recursive: true });
    const options = [...args.split(" "), "--data-dir", data, "--run-id", kept.run];
    for (const incarnation of ["first", "second"]) {
      const input = [init(kept.nodes), line("c1", { type: "read", msg_id: 2 })].join("\n");
      const { stdout, stderr } = await runEddy(input, options);
      const list = stdout.split(/"(?:messages|value)":/u)[1] ?? "";
      expect([incarnation, stderr, splitArray(list).toSorted()]).toEqual([
        incarnation,
        "",
        kept.values.toSorted(),
      ]);
    }
  },
);

/**
 * Splits a JSON array into the source text of its elements. JSON.parse is unsuitable here, because
 * it rounds large numbers.
 */
function splitArray(list: string): readonly string[] {
  const elements: string[] = [];
  for (let at = skipWhitespace(list, 1); at < list.length && list[at] !== "]";) {
    const end = endOfValue(list, at);
    elements.push(list.slice(at, end));
    at = list[end] === "," ? end + 1 : end;
  }
  return elements;
}

test.each(linesIn("links.txt"))("%s: eddy play opens %s", (_, url) => {
  expect(parseFragment(url).problems).toEqual([]);
});
