/** Maelstrom stops reading from a node that replies to a client that has left. No example does. */

import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import { sharedDirectory } from "../support/directory.ts";
import { runCommand } from "../support/process.ts";

const EXAMPLES = join(import.meta.dir, "../../src/examples");

const WORKLOADS: Readonly<Record<string, string>> = {
  "counter-gossip.ts": "pn-counter",
  "counter-seq-kv.ts": "g-counter",
  "echo.ts": "echo",
  "fencing.ts": join(EXAMPLES, "fencing-workload.ts"),
  "g-set.ts": "g-set",
  "lin-kv-proxy.ts": "lin-kv",
  "lists.ts": "txn-list-append",
  "lock.ts": join(EXAMPLES, "lock-workload.ts"),
  "log.ts": "kafka",
  "or-set.ts": join(EXAMPLES, "or-set-workload.ts"),
  "registers.ts": "txn-rw-register",
  "unique-ids.ts": "unique-ids",
};

const LOAD =
  "--virtual --faithful --json --node-count 3 --concurrency 2n --rate 20 --latency 10 " +
  "--time-limit 30 --nemesis-interval 6";

const store = sharedDirectory();
const files = [...new Bun.Glob("*.ts").scanSync(EXAMPLES)];

describe.each(files.filter((file) => !file.endsWith("-workload.ts")))("%s", (file) => {
  test.each(["partition", "loss"])(
    "replies to no client that has left, under %s",
    async (fault) => {
      const node = ["-w", WORKLOADS[file]!, "--bin", join(EXAMPLES, file), "--store", store];
      for (const seed of [1, 2, 3]) {
        const args = `${LOAD} --nemesis ${fault} --seed ${seed}`.split(" ");
        const { output, errors } = await runCommand("test", ...args, ...node);
        expect(JSON.parse(output).run, errors).toMatchObject({ end: "complete", violations: [] });
      }
    },
  );
});
