/**
 * `bun test/releases/add.ts` records compatibility fixtures for the current version: stored runs, a
 * node's data directory, and the example programs. The fixtures go in a directory named after the
 * version. It leaves out the programs that have not changed, and the files that are in common/.
 */

import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import packageJson from "../../package.json";
import { init, line } from "../support/messages.ts";
import { runEddy } from "../support/process.ts";
import kept from "./common/data/odd/kept.json";
import { isInherited, runLine } from "./workspace.ts";

const LOAD = "--virtual --json --seed 1 --node-count 3 --rate 20 --time-limit 1";
const FAULTS = "--nemesis partition,kill --kill-groups one --nemesis-interval 0.3 --time-limit 2";

/** The options of each stored run, keyed by the name of the run's directory. */
const TESTS: Readonly<Record<string, string>> = {
  broadcast: FAULTS,
  "broadcast-invalid": "--scenario '0s cut n0 from rest; 1s heal' -- --strategy relay",
  "challenge-3d": "--challenge 3d --latency 500 --node-count 9 --rate 20 -- --strategy flood",
  durable: `-w g-set --durable ${FAULTS}`,
  compact: "--history compact",
  echo: "-w echo",
  "g-set": "-w g-set --bin programs/g-set.ts",
  "g-counter": "-w g-counter --bin programs/counter-gossip.ts",
  "pn-counter": "-w pn-counter --bin programs/counter-seq-kv.ts",
  "unique-ids": "-w unique-ids --bin programs/unique-ids.ts",
  "lin-kv": "-w lin-kv --bin programs/lin-kv-proxy.ts",
  kafka: "-w kafka --bin programs/log.ts",
  "txn-list-append": "-w txn-list-append --bin programs/lists.ts",
  "txn-rw-register": "-w txn-rw-register --bin programs/registers.ts",
};

const release = join(import.meta.dir, packageJson.version);
const work = mkdtempSync(join(tmpdir(), "eddy-release-"));
try {
  cpSync(join(import.meta.dir, "../../src/examples"), join(work, "programs"), { recursive: true });
  for (const name of new Bun.Glob("*.ts").scanSync(join(work, "programs"))) {
    const text = readFileSync(join(work, "programs", name), "utf8");
    if (!isInherited(packageJson.version, name, text)) record(`programs/${name}`, text);
  }
  const runs: string[] = [];
  for (const [name, options] of Object.entries(TESTS)) runs.push(await storeTest(name, options));
  await recordValues();
  writeFileSync(join(release, "runs.jsonl"), runs.join(""));
} finally {
  rmSync(work, { recursive: true });
}

/** Runs a test, records its files, and returns its line of runs.jsonl. */
async function storeTest(name: string, options: string): Promise<string> {
  const { output } = await runLine(work, `eddy test ${LOAD} ${options}`);
  const latest = (file: string): string => readFileSync(join(work, "store/latest", file), "utf8");
  const files = ["history.edn", "results.edn"];
  // One journal is enough to test `eddy report`. This run's journal is chosen because the run uses
  // the `relay` strategy, whose messages do not change between releases.
  if (name === "broadcast-invalid") files.push("journal.jsonl");
  for (const file of files) {
    const path = `store/${name}/${file}`;
    if (!isCommon(path, latest(file))) record(path, latest(file));
  }
  const run: Record<string, unknown> = { name, "run.json": JSON.parse(latest("run.json")) };
  if (!isCommon(`store/${name}/output.json`, output)) run["output.json"] = JSON.parse(output);
  return `${JSON.stringify(run)}\n`;
}

/** Writes a file to the release's directory. */
function record(path: string, text: string): void {
  mkdirSync(dirname(join(release, path)), { recursive: true });
  writeFileSync(join(release, path), text);
}

/**
 * True if common/ has a file at `path` with the same text. The comparison ignores numbers, because
 * some numbers vary between runs.
 */
function isCommon(path: string, text: string): boolean {
  const common = join(import.meta.dir, "common", path);
  return (
    existsSync(common) && withoutNumbers(readFileSync(common, "utf8")) === withoutNumbers(text)
  );
}

function withoutNumbers(text: string): string {
  return text.replaceAll(/[\d\s.-]+/gu, "");
}

/** Sends a node a broadcast for each value in kept.json, and records the node's data directory. */
async function recordValues(): Promise<void> {
  const requests = kept.values.map((value, index) => {
    // Each value is JSON text, and parsing it could round a number. So the text is spliced into the
    // line in place of a placeholder.
    const body = { type: "broadcast", msg_id: index + 2, message: "?" };
    return line("c1", body).replace('"?"', () => value);
  });
  const input = [init(kept.nodes), ...requests].join("\n");
  await runEddy(input, ["--data-dir", join(release, "data/odd"), "--run-id", kept.run]);
}
