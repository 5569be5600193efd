/** Kafka offsets above 2^53 are legal. Those in these tests all round to the same double. */

import { expect, test } from "bun:test";
import { type Host, Node } from "eddy";
import { commitCause } from "../../../src/harness/explain/commit-cause.ts";
import { linkRun } from "../../../src/harness/explain/operations.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { memberText } from "../../../src/node/json.ts";
import { formatLabel } from "../../../src/view/run/labels.ts";
import { type Message } from "../../../src/view/run/messages.ts";
import { runTrial } from "../../support/runs.ts";
import { scriptedSpec } from "../../support/spec.ts";
import { send } from "../triage/log-node.ts";

const BASE = 2n ** 60n;
const SPEC = scriptedSpec("-w kafka --node-count 1", send("a", 1), send("a", 2));

const offsetOf = (index: number): object => JSON.rawJSON(`${BASE + BigInt(index)}`);

/** Serves key "a", one message per poll, and rejects the first commit. */
function makeNode(host: Host): Node {
  const node = new Node(host);
  const log: unknown[] = [];
  let commitCount = 0;
  node.on("send", (request) => {
    node.reply(request, { type: "send_ok", offset: offsetOf(log.push(request.body["msg"]) - 1) });
  });
  node.on("poll", (request) => {
    const start = BigInt(memberText(request.line, ["body", "offsets", "a"])!);
    const index = Math.max(0, Number(start - BASE));
    node.reply(request, { type: "poll_ok", msgs: { a: [[offsetOf(index), log[index]]] } });
  });
  node.on("commit_offsets", (request) => {
    const isFirst = commitCount++ === 0;
    node.reply(request, isFirst ? { type: "error", code: 11 } : { type: "commit_offsets_ok" });
  });
  return node;
}

test("a journal has the exact offsets, and can be sent to another process", async () => {
  const { events } = structuredClone((await runTrial(SPEC, makeNode)).recording);
  const commit = events.findLast(({ content }) => content["type"] === "commit_offsets");
  expect(commit?.body).toContain(`{"a":${BASE + 1n}}`);
});

test("a rejected commit is found to be the cause of a loss", async () => {
  const trial = await runTrial(SPEC, makeNode);
  const loss = failuresIn(trial).find(({ type }) => type === "lost-write")!;
  expect(commitCause(linkRun(trial, loss))?.text).toContain("returned message 1 ");
});

test("the report labels a reply with its exact offset", () => {
  const reply = { type: "send_ok", body: JSON.stringify({ offset: offsetOf(1) }) };
  expect(formatLabel(reply as Message)).toBe(`send_ok ${BASE + 1n}`);
});
