import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type Message, Node } from "eddy";
import { storeTrial } from "../../../src/cli/run/store.ts";
import { storedJournal } from "../../../src/cli/shrink/journal.ts";
import { DEFAULT_STORE } from "../../../src/cli/spec/settings.ts";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { checkFile } from "../../../src/harness/store/check.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { logNode, send } from "../../harness/triage/log-node.ts";
import { emptyDirectory } from "../../support/directory.ts";
import { runTrial } from "../../support/runs.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";

const directory = emptyDirectory();

/** Stores a run whose final poll of this key takes `delayMs`. */
async function store(key: string, delayMs: number): Promise<string> {
  const spec = scriptedSpec("-w kafka --node-count 1", send(key, 1));
  const node = logNode({ delayMs: ({ polled }) => (polled > 0 ? delayMs : 0) });
  const trial = await runTrial(spec, node);
  // A process starts at some fraction of a microsecond, which the journal rounds away.
  const outcome = { ...trial.outcome, originMs: trial.outcome.originMs + 0.0004 };
  const run = { ...trial.run, originMs: outcome.originMs };
  return storeTrial({ ...trial, outcome, run }, { ...DEFAULT_STORE, directory });
}

async function isLate(path: string): Promise<boolean | undefined> {
  const check = await checkFile(path);
  return failuresIn(check, storedJournal(check))[0]?.isLate;
}

test.each([
  ["are stored", "a"],
  ["are too long to be stored", "a".repeat(2000)],
])("tells a slow final read from a hang if the bodies %s", async (_, key) => {
  expect(await isLate(await store(key, 5500))).toBe(true);
  expect(await isLate(await store(key, Infinity))).toBe(false);
});

/** Answers each read only when the next one arrives. */
const holdsReplies: NodeFactory = (host) => {
  const node = new Node(host);
  let held: Message | undefined;
  node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
  node.on("broadcast", (request) => node.reply(request, { type: "broadcast_ok" }));
  node.on("read", (request) => {
    if (held) node.reply(held, { type: "read_ok", messages: ["a".repeat(2000)] });
    held = request;
  });
  return node;
};

test("does not credit a final read with a long reply to an earlier read", async () => {
  const spec = parseSpec("--virtual --node-count 1 --rate 20 --time-limit 2 --seed 1");
  const trial = await runTrial(spec, holdsReplies);
  expect(trial.verdict?.timeoutCount).toBe(2);
  expect(await isLate(storeTrial(trial, { ...DEFAULT_STORE, directory }))).toBe(false);
});

test("cannot tell without the journal", async () => {
  const path = await store("a", 5500);
  rmSync(join(path, "journal.jsonl"));
  expect(await isLate(path)).toBeUndefined();
});
