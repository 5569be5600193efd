/**
 * eddy's own nodes send nothing to a peer that may not have started. That is only a warning, so a
 * test of the verdict would not notice.
 */

import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { type Host, type NodeProgram } from "eddy";
import { STRATEGIES, type StrategyName } from "../src/broadcast/strategies/index.ts";
import { MemoryHost } from "../src/testing/memory-host.ts";
import { strategyNode } from "./harness/node-programs.ts";
import { FIVE_NODES, init } from "./support/messages.ts";

const EXAMPLES = join(import.meta.dir, "../src/examples");
const EXAMPLE_NODES = readdirSync(EXAMPLES).filter((name) => /(?<!-workload)\.ts$/u.test(name));

function expectSilence(makeNode: (host: Host) => NodeProgram): void {
  for (const name of FIVE_NODES) {
    const host = new MemoryHost();
    const node = makeNode(host);
    node.receive(init(FIVE_NODES, name));
    // The slowest peer may take the whole init timeout.
    host.pass(10_000, node);
    expect(host.take()).toMatchObject([{ body: { type: "init_ok" } }]);
  }
}

test.each(Object.keys(STRATEGIES) as StrategyName[])(
  "the %s strategy sends only init_ok until it gets another message",
  (strategy) => expectSilence(strategyNode(strategy)),
);

test.each(EXAMPLE_NODES)("%s sends only init_ok until it gets another message", async (name) =>
  expectSilence((await import(join(EXAMPLES, name))).makeNode),
);
