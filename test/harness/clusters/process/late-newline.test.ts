/** Tests how the end of a real-time run cuts short the wait for a late newline. */

import { expect, test } from "bun:test";
import { processBackend } from "../../../../src/harness/clusters/process/backend.ts";
import { sharedDirectory } from "../../../support/directory.ts";
import { fixedLaunch } from "../../../support/launch.ts";
import { runTrial } from "../../../support/runs.ts";
import { parseSpec } from "../../../support/spec.ts";

const directory = sharedDirectory();

const INIT_OK = '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}';
const PING = '{"src":"n0","dest":"n0","body":{"type":"ping"}}';

// Each run would end after the newline is late, but before the grace period is over.
test.concurrent.each([
  ["is complete", "--time-limit 2", [INIT_OK, PING]],
  ["gives up on a reply", "--init-timeout 3.9", [INIT_OK]],
])("a late newline is reported when the run %s", async (_, args, lines) => {
  const script = 'read -r init; printf %s "$0"; sleep 60';
  const launch = fixedLaunch({
    command: ["sh", "-c", script, lines.join("\n")],
    logDir: directory,
  });
  const spec = parseSpec(`-w echo --node-count 1 --rate 0 ${args}`);
  const { outcome } = await runTrial(spec, processBackend(launch));
  expect(outcome.end).toBe("violation");
  expect(outcome.violations.map(({ message }) => message)).toEqual([
    `Node n0 wrote a message without a trailing newline:\n    ${lines.at(-1)}`,
  ]);
});

test.concurrent("a late newline does not hide another node's error reply", async () => {
  const script = String.raw`read -r init
    client=$(echo "$init" | sed 's/.*"src":"\([^"]*\)".*/\1/')
    case $init in
      *'"node_id":"n0"'*) printf %s "$0" ;;
      *) sleep 1.5; printf "$1\n" "$client" ;;
    esac
    sleep 60`;
  const error = '{"src":"n1","dest":"%s","body":{"type":"error","code":10,"in_reply_to":1}}';
  const launch = fixedLaunch({ command: ["sh", "-c", script, PING, error], logDir: directory });
  const spec = parseSpec("-w echo --node-count 2");
  const { outcome } = await runTrial(spec, processBackend(launch));
  expect(outcome.violations).toMatchObject([{ kind: "no-answer", node: "n1", reply: "error" }]);
});
