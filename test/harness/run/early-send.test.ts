/** A message to a peer that has not started gets a warning, and waits until the peer has its ID. */

import { expect, test } from "bun:test";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { type Outcome } from "../../../src/harness/run/outcome.ts";
import { completeOptions, type TestOptions } from "../../../src/harness/workloads/test-options.ts";
import { runVirtual } from "../../support/runs.ts";
import {
  interceptAll,
  interceptRequests,
  strategyNode,
  withGreeting,
  type Intercepted,
} from "../node-programs.ts";

/** With this seed, n1 reads `init` before n5 has started. */
const SEED = 11;

interface StartUp extends Outcome {
  /** What n5 sent and received before `topology`, such as `recv hello`. */
  readonly events: readonly string[];
  /** The time from n5's `init` until its first `hello`. */
  readonly heldMs: number;
}

async function start(node: NodeFactory, options: Partial<TestOptions> = {}): Promise<StartUp> {
  const timesMs = new Map<string, number>();
  const events: string[] = [];
  const complete = completeOptions({ seed: SEED, rate: 0, timeLimitSeconds: 0, ...options });
  const outcome = await runVirtual(complete, node, {
    observer: {
      network(type, { src, dest, content }, timeMs) {
        if ((type === "send" ? src : dest) !== "n5" || timesMs.has("recv topology")) return;
        const event = `${type} ${content["type"]}`;
        timesMs.getOrInsert(event, timeMs);
        if (event !== "recv topology") events.push(event);
      },
    },
  });
  return { ...outcome, events, heldMs: timesMs.get("recv hello")! - timesMs.get("recv init")! };
}

function send({ message, host }: Intercepted, dest: string, body: object): void {
  host.write(JSON.stringify({ src: message.dest, dest, body }));
}

/** n1 greets n5 from `init`, and `onMessage` intercepts n5's input. */
function greeting(onMessage: (call: Intercepted) => void): NodeFactory {
  return interceptAll((call) => {
    const { dest, body } = call.message;
    if (dest === "n1" && body.type === "init") send(call, "n5", { type: "hello" });
    if (dest === "n5") onMessage(call);
    else call.pass();
  });
}

const READ = { type: "read", key: 0, msg_id: 1 };

test.each([false, true])("the test goes on when faithful mode is %p", async (isFaithful) => {
  const node = withGreeting(strategyNode("relay"));
  const { end, violations, warnings, net } = await start(node, { isFaithful });
  expect([end, violations]).toEqual(["complete", []]);
  expect(warnings).toMatchObject([{ kind: "too-early" }]);
  expect(net.servers).toMatchObject({ sent: 20, received: 20 });
});

test("the message waits for the peer's reply to init", async () => {
  const { events } = await start(greeting(({ node, pass }) => void node.after(100, pass)));
  expect(events).toEqual(["recv init", "send init_ok", "recv hello"]);
});

test.each([10, 2])(
  "a peer that waits for the message in init gets it after half of a %d s timeout",
  async (initTimeoutSeconds) => {
    let passInit: (() => void) | undefined;
    const waiting = greeting(({ message, pass }) => {
      if (message.body.type === "init") passInit = pass;
      else if (message.body.type === "hello") passInit?.();
      else pass();
    });
    const { end, events, heldMs } = await start(waiting, { initTimeoutSeconds });
    expect([end, events]).toEqual(["complete", ["recv init", "recv hello", "send init_ok"]]);
    expect(heldMs).toBeCloseTo(initTimeoutSeconds * 500);
  },
);

test("a service call in init ends the hold, so its reply is not delayed", async () => {
  let passInit: (() => void) | undefined;
  const calling = greeting((call) => {
    const { src, body } = call.message;
    if (body.type === "init") {
      passInit = call.pass;
      send(call, "lin-kv", READ);
    } else if (src === "lin-kv") passInit?.();
    else if (body.type !== "hello") call.pass();
  });
  const { end, events, heldMs } = await start(calling, { latencyMs: 10 });
  expect(end).toBe("complete");
  expect(events).toEqual(["recv init", "send read", "recv hello", "recv error", "send init_ok"]);
  expect(heldMs).toBeLessThan(20);
});

test("a service call in init gets no warning", async () => {
  const { end, warnings, net } = await start(
    interceptRequests("init", (call) => {
      send(call, "lin-kv", READ);
      call.pass();
    }),
  );
  expect([end, warnings, net.servers.received]).toEqual(["complete", [], 10]);
});

test("a peer that has started but is still handling init is not put on hold", async () => {
  const { events, warnings } = await start(
    interceptRequests("init", (call) => {
      const { message, node, pass } = call;
      if (message.dest === "n1") node.after(50, () => send(call, "n5", { type: "hello" }));
      node.after(100, pass);
    }),
  );
  expect([events, warnings]).toEqual([["recv init", "recv hello", "send init_ok"], []]);
});

test.each([null, ""])("a message from %p is a violation, and gets no warning", async (src) => {
  const { violations, warnings } = await start(
    interceptRequests("init", ({ message, host }) => {
      const line = JSON.stringify({ src, dest: "n5", body: { type: "hello" } });
      if (message.dest === "n1") host.write(line);
    }),
  );
  expect([violations, warnings]).toMatchObject([[{ kind: "too-early", node: "n1" }], []]);
});
