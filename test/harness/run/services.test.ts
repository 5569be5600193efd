import fc from "../../support/properties.ts";
import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { type ServiceName } from "../../../src/node/services.ts";
import { completeOptions, nodeNames } from "../../../src/harness/workloads/test-options.ts";
import {
  type RandomInt,
  type Service,
  addServices,
  SERVICES,
} from "../../../src/harness/run/services.ts";
import { runVirtual } from "../../support/runs.ts";
import { interceptAll } from "../node-programs.ts";
import { testNetwork } from "./test-network.ts";
import {
  summarizeReply,
  explains,
  parseBody,
  SequentialModel,
  type State,
  step,
} from "./service-models.ts";

/** A recorded request to one of Maelstrom's services, and its reply. */
interface Exchange {
  /** The name of the recorded Maelstrom run, such as "svc-lin". */
  readonly run: string;
  /** What the request tests, such as "unknown key". It can be empty. */
  readonly note: string;
  readonly service: ServiceName;
  readonly node: string;
  /**
   * `request` and `answer` are the two bodies, as JSON text. `answer` is null if no reply arrived
   * within 0.7 s.
   */
  readonly request: string;
  readonly answer: string | null;
}

/** The recorded exchanges, in the order in which the service replied. */
const RECORDED: readonly Exchange[] = new TextDecoder()
  .decode(
    Bun.zstdDecompressSync(
      readFileSync(`${import.meta.dir}/../../recorded/maelstrom/services.jsonl.zst`),
    ),
  )
  .trim()
  .split("\n")
  .map((line): Exchange => JSON.parse(line));

function makeService(name: ServiceName, randomInt: RandomInt = () => 0): Service {
  return SERVICES[name](randomInt);
}

/** The service's reply as JSON text, with its keys in Maelstrom's order. */
function replyText(service: Service, { node, request }: Exchange): string | null {
  const body = parseBody(request);
  const reply = service(node, body);
  return reply ? JSON.stringify({ ...reply.body, in_reply_to: body["msg_id"] ?? null }) : null;
}

/**
 * Removes differences in formatting. The exchanges were recorded by a Python program, which puts
 * spaces after separators and writes 1e-7 as 1e-07.
 */
function normalize(text: string | null): string | null {
  return text && JSON.stringify(parseBody(text.replaceAll("e-07", "e-7")));
}

describe("eddy's services give the replies that were recorded from Maelstrom", () => {
  test.each([
    ["svc-lin", "lin-kv"],
    ["svc-seq", "seq-kv"],
    ["svc-tso", "lin-tso"],
  ] as const)("in the run %s", (run, name) => {
    const exchanges = RECORDED.filter((exchange) => exchange.run === run);
    // The replies are deterministic. Of these services, only seq-kv makes a random choice, namely
    // how old a state to serve. The svc-seq run has only one node, and a node always sees its own
    // writes, so seq-kv must serve the newest state.
    const service = makeService(name);
    const replies = exchanges.map((exchange) => [
      exchange.note,
      normalize(replyText(service, exchange)),
    ]);
    expect(replies).toEqual(exchanges.map(({ note, answer }) => [note, normalize(answer)]));
  });

  test("in the run svc-stale-seq, given suitable random choices", () => {
    const exchanges = RECORDED.filter(({ run }) => run === "svc-stale-seq");
    const model = new SequentialModel();
    let choice = 0;
    const service = makeService("seq-kv", () => choice);
    for (const exchange of exchanges) {
      const source = exchange.node;
      const request = parseBody(exchange.request);
      const reply = parseBody(exchange.answer ?? "{}");
      const choices = [...Array(model.choices(source)).keys()];
      // seq-kv never serves a node an older state than the node has already seen. Choosing the
      // oldest state that explains the reply therefore leaves the most choices for later requests.
      choice = choices.find((index) => model.explains(source, request, index, reply)) ?? -1;
      expect(choice).toBeGreaterThanOrEqual(0);
      model.handle(source, request, choice);
      expect(normalize(replyText(service, exchange))).toBe(normalize(exchange.answer));
    }
  });

  test.each(["svc-lww", "svc-stale-lww"])("in the run %s, given suitable random choices", (run) => {
    const exchanges = RECORDED.filter((exchange) => exchange.run === run);
    const choices = findReplicaChoices(exchanges, [new Map(), new Map()], []);
    expect(choices?.length).toBe(exchanges.length);
    const service = makeService("lww-kv", () => choices?.shift() ?? 0);
    const replies = exchanges.map((exchange) => [
      exchange.note,
      normalize(replyText(service, exchange)),
    ]);
    expect(replies).toEqual(exchanges.map(({ note, answer }) => [note, normalize(answer)]));
  });
});

/**
 * lww-kv sends each request to one of two replicas at random. Searches for a sequence of such
 * choices that explains every recorded reply.
 */
function findReplicaChoices(
  exchanges: readonly Exchange[],
  replicas: readonly [State, State],
  choices: number[],
): number[] | undefined {
  const [exchange, ...others] = exchanges;
  if (exchange === undefined) return choices;
  const request = parseBody(exchange.request);
  if (exchange.answer === null) return findReplicaChoices(others, replicas, [...choices, 0]);
  for (const choice of [0, 1] as const) {
    if (!explains(replicas[choice], request, false, parseBody(exchange.answer))) continue;
    const { after } = step(replicas[choice], request, false);
    const next: [State, State] = choice === 0 ? [after, replicas[1]] : [replicas[0], after];
    const found = findReplicaChoices(others, next, [...choices, choice]);
    if (found !== undefined) return found;
  }
  return undefined;
}

describe("services called directly", () => {
  const key = fc.constantFrom<unknown>(0, "0", null);
  const value = fc.constantFrom<unknown>(1, JSON.rawJSON("1.0"), "1", null, { a: 1, b: [] });
  const requests = fc.array(
    fc.record({
      node: fc.constantFrom("n0", "n1", "n2"),
      request: fc.oneof(
        fc.record({ type: fc.constant("read"), key }),
        fc.record({ type: fc.constant("write"), key, value }),
        fc.record({
          type: fc.constant("cas"),
          key,
          from: value,
          to: value,
          create_if_not_exists: fc.boolean(),
        }),
      ),
      choice: fc.integer({ min: 0, max: 999 }),
    }),
    { maxLength: 120 },
  );

  test("seq-kv agrees with its model", () => {
    fc.assert(
      fc.property(requests, (steps) => {
        const model = new SequentialModel();
        let next = 0;
        const service = makeService("seq-kv", (limit) => next % limit);
        for (const { node, request, choice } of steps) {
          next = choice;
          const expected = model.handle(node, request, choice % model.choices(node));
          expect(summarizeReply(service(node, request)?.body ?? {})).toEqual(expected);
        }
      }),
    );
  });

  test.each([
    ["lin-kv", 1, true],
    ["lww-kv", 2, false],
  ] as const)("%s agrees with its model", (name, count, canCreate) => {
    fc.assert(
      fc.property(requests, (steps) => {
        const states: State[] = Array.from({ length: count }, () => new Map());
        let next = 0;
        const service = makeService(name, (limit) => next % limit);
        for (const { node, request, choice } of steps) {
          next = choice;
          const { after, reply } = step(states[choice % count] ?? new Map(), request, canCreate);
          states[choice % count] = after;
          expect(summarizeReply(service(node, request)?.body ?? {})).toEqual(reply);
        }
      }),
    );
  });

  test("seq-kv reports how many writes a stale read missed", () => {
    const service = makeService("seq-kv", () => 0);
    for (const value of [1, 2]) service("n1", { type: "write", key: "a", value });
    service("n1", { type: "write", key: "b", value: 1 });
    const read = { type: "read", key: "a" };
    expect(service("n2", read)).toEqual({
      body: { type: "error", code: 20, text: "key does not exist" },
      writesBehind: 2,
    });
    expect(service("n1", read)).toEqual({ body: { type: "read_ok", value: 2 }, writesBehind: 0 });
  });

  test("seq-kv discards a write that is applied to an older state in which the key has the same value", () => {
    let choice = 0;
    const service = makeService("seq-kv", () => choice);
    for (const value of [1, 2]) service("n1", { type: "write", key: "a", value });
    choice = 1;
    expect(service("n2", { type: "write", key: "a", value: 1 })?.body).toEqual({
      type: "write_ok",
    });
    choice = 0;
    const read = service("n1", { type: "read", key: "a" });
    expect(read?.body).toEqual({ type: "read_ok", value: 2 });
  });

  test("lin-kv prints a huge integer in an error message without Clojure's N suffix", () => {
    const service = makeService("lin-kv");
    service("n1", parseBody('{"type": "write", "key": 1, "value": 12345678901234567890123}'));
    const reply = service("n1", parseBody('{"type": "cas", "key": 1, "from": 9007199254740993}'));
    expect(reply?.body["text"]).toBe(
      "current value 12345678901234567890123 is not 9007199254740993",
    );
  });
});

/** A test network with the services connected. */
function withServices(latencyMs = 0) {
  const network = testNetwork({ latencyMs });
  const services = addServices(network, 1);
  const send = (timeMs: number, source: string, service: string, body: string): void =>
    network.sendAt(timeMs, source, service, body, JSON.parse(body));
  return { network, services, send };
}

describe("a service on the network", () => {
  test("has the same latency as a node, and its messages count as messages between servers", () => {
    const { network, send } = withServices(100);
    send(0, "n1", "lin-kv", '{"type":"write","key":"a","value":1.0,"msg_id":7}');
    send(50, "n2", "lin-kv", '{"type":"read","key":"a","msg_id":8}');
    expect(network.run()).toEqual([
      '100 recv n1>lin-kv {"type":"write","key":"a","value":1.0,"msg_id":7}',
      '150 recv n2>lin-kv {"type":"read","key":"a","msg_id":8}',
      '200 recv lin-kv>n1 {"type":"write_ok","in_reply_to":7}',
      '250 recv lin-kv>n2 {"type":"read_ok","value":1.0,"in_reply_to":8}',
    ]);
    expect(network.counts.servers).toEqual({ sent: 4, received: 4, messages: 4 });
    expect(network.counts.clients.sent).toBe(0);
  });

  test("ignores unknown request types, and replies with a null in_reply_to if there is no msg_id", () => {
    const { network, send } = withServices();
    send(0, "n1", "lin-tso", '{"type":"read","key":1,"msg_id":1}');
    send(1, "n1", "lin-tso", '{"type":"ts"}');
    expect(network.run()).toEqual([
      '0 recv n1>lin-tso {"type":"read","key":1,"msg_id":1}',
      '1 recv n1>lin-tso {"type":"ts"}',
      '1 recv lin-tso>n1 {"type":"ts_ok","ts":0,"in_reply_to":null}',
    ]);
  });

  test("executes a duplicated request twice", () => {
    const { network, send } = withServices();
    network.injectFault("duplicate", { duplicateProbability: 1, link: "n1>lin-tso" });
    send(0, "n1", "lin-tso", '{"type":"ts","msg_id":1}');
    expect(network.run().filter((event) => event.includes("lin-tso>n1"))).toEqual([
      '0 recv lin-tso>n1 {"type":"ts_ok","ts":0,"in_reply_to":1}',
      '0 recv lin-tso>n1 {"type":"ts_ok","ts":1,"in_reply_to":1}',
    ]);
  });

  test("counts failed cas requests", () => {
    const { network, services, send } = withServices();
    send(1, "n1", "lin-kv", '{"type":"write","key":"a","value":1}');
    for (const [from, to] of [
      [1, 2],
      [1, 3],
      [2, 4],
    ]) {
      send(2, "n1", "lin-kv", `{"type":"cas","key":"a","from":${from},"to":${to}}`);
    }
    network.run();
    expect(services.casCounts).toEqual([{ service: "lin-kv", count: 3, failedCount: 1 }]);
  });

  test("reports the nodes whose last read was stale", () => {
    const { network, services, send } = withServices();
    for (let value = 1; value <= 30; value++) {
      send(value, "n1", "seq-kv", `{"type":"write","key":"a","value":${value}}`);
    }
    send(40, "n1", "seq-kv", '{"type":"read","key":"a","msg_id":40}');
    send(41, "n2", "seq-kv", '{"type":"read","key":"a","msg_id":41}');
    const value = Number(/"value":(\d+),"in_reply_to":41/u.exec(network.run().at(-1) ?? "")?.[1]);
    expect(services.staleReads).toEqual([
      { service: "seq-kv", node: "n2", key: '"a"', writesBehind: 30 - value },
    ]);
  });

  test("keeps reporting a stale read until the node reads the same key again", () => {
    const { network, services, send } = withServices();
    for (let value = 1; value <= 30; value++) {
      send(value, "n1", "seq-kv", `{"type":"write","key":"a","value":${value}}`);
    }
    send(40, "n2", "seq-kv", '{"type":"read","key":"a"}');
    send(41, "n2", "seq-kv", '{"type":"write","key":"b","value":1}');
    send(42, "n2", "seq-kv", '{"type":"read","key":"b"}');
    network.run();
    expect(services.staleReads).toMatchObject([{ node: "n2", key: '"a"' }]);
    send(1000, "n2", "seq-kv", '{"type":"read","key":"a"}');
    network.run();
    expect(services.staleReads).toEqual([]);
  });

  test("echoes a 64-bit msg_id exactly", () => {
    const { network, send } = withServices();
    send(1, "n1", "lin-tso", '{"type":"ts","msg_id":8150787197934788991}');
    expect(network.run().at(-1)).toContain('"in_reply_to":8150787197934788991');
  });
});

test("partitions never affect services", async () => {
  const poller = interceptAll(({ message, host, pass }) => {
    if (message.body.type === "topology") {
      const body = { type: "ts", msg_id: 1 };
      host.write(JSON.stringify({ src: message.dest, dest: "lin-tso", body }));
    }
    if (message.src !== "lin-tso") {
      pass();
      return;
    }
    const body = { type: "ts", msg_id: Number(message.body.in_reply_to) + 1 };
    host.write(JSON.stringify({ src: message.dest, dest: "lin-tso", body }));
  });
  const dropped: string[] = [];
  const counts = new Map<string, number>();
  const options = completeOptions({
    nodes: nodeNames(3),
    faults: ["partition", "one-way"],
    scenario: [],
    nemesisIntervalSeconds: 1,
    timeLimitSeconds: 10,
    latencyMs: 50,
    rate: 10,
    seed: 5,
  });
  const outcome = await runVirtual(options, poller, {
    observer: {
      network(event, { src, dest }) {
        if (src === "lin-tso" && event === "recv") counts.set(dest, (counts.get(dest) ?? 0) + 1);
        if (event === "drop") dropped.push(`${src}>${dest}`);
      },
    },
  });
  expect(outcome.end).toBe("complete");
  expect(dropped.length).toBeGreaterThan(0);
  expect(dropped.filter((link) => link.includes("lin-tso"))).toEqual([]);
  // A round trip takes just over 100 ms, so a node that is never cut off completes more than 170
  // round trips during the workload and the recovery period (10 s each).
  expect([...counts.values()].every((count) => count > 170)).toBeTrue();
});
