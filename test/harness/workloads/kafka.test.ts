import { describe, expect, test } from "bun:test";
import { isObject } from "../../../src/node/json.ts";
import { validateReply, RequestError } from "../../../src/harness/run/clients.ts";
import { writeEdn, type Edn } from "../../../src/harness/history/edn.ts";
import { type Operation } from "../../../src/harness/history/history.ts";
import { Random } from "../../../src/harness/run/random.ts";
import { withExactNumbers } from "../../../src/harness/run/wire.ts";
import { KafkaClient, makeKafkaGenerator } from "../../../src/harness/workloads/kafka.ts";
import { checkWorkload, anomalyTypes } from "../verdict/histories.ts";
import {
  type SendRequest,
  type Caller,
  type Invocation,
} from "../../../src/harness/run/runnable-workload.ts";
import { DEFAULT_OPTIONS } from "../../../src/harness/workloads/test-options.ts";

function toEntries(value: unknown): [string, unknown][] {
  if (!isObject(value)) throw new Error(`Expected an object, got ${JSON.stringify(value)}`);
  return Object.entries(value);
}

/**
 * An in-memory log server. With `isLossy`, it discards every fifth message of each key, but still
 * acknowledges the discarded message.
 */
function logServer(isLossy: boolean): SendRequest {
  const logs = new Map<string, unknown[]>();
  const committed = new Map<string, unknown>();
  return ({ type, key, msg, keys, offsets }) => {
    switch (type) {
      case "send": {
        const log = logs.get(String(key)) ?? [];
        logs.set(String(key), log);
        log.push(isLossy && log.length % 5 === 4 ? undefined : msg);
        return Promise.resolve({ offset: log.length - 1 });
      }
      case "poll": {
        const msgs = toEntries(offsets).flatMap(([key, from]) => {
          const entries = (logs.get(key) ?? []).map((message, offset) => [offset, message]);
          const read = entries.slice(Number(from)).filter(([, message]) => message !== undefined);
          return read.length > 0 ? [[key, read] as const] : [];
        });
        return Promise.resolve({ msgs: Object.fromEntries(msgs) });
      }
      case "commit_offsets":
        for (const [key, offset] of toEntries(offsets)) committed.set(key, offset);
        return Promise.resolve({});
      case "list_committed_offsets": {
        const known = [...committed].filter(([key]) => Array.isArray(keys) && keys.includes(key));
        return Promise.resolve({ offsets: Object.fromEntries(known) });
      }
      default:
        throw new Error(`Unknown request ${String(type)}`);
    }
  };
}

interface Run {
  readonly operations: Operation[];
  /** The start and end of the final phase, in which each client reads every log in full. */
  readonly finalMs: readonly [number, number];
}

/** Runs the generator with four clients in round-robin order, one operation every 10 ms. */
async function run(seed: number, sendRequest: SendRequest, operationCount = 1500): Promise<Run> {
  const callers = [0, 1, 2, 3].map((index) => ({ index, node: "n0", process: index }));
  const generator = makeKafkaGenerator(new Random(seed, "operations"), {
    ...DEFAULT_OPTIONS,
    concurrency: callers.length,
  });
  const operations: Operation[] = [];
  let nowMs = 0;
  const perform = async (
    caller: Caller & { process: number },
    invocation: Invocation,
  ): Promise<void> => {
    const { f, value } = invocation;
    const { process } = caller;
    const record = (type: Operation["type"], value: Edn): void => {
      operations.push({ index: operations.length, timeNs: nowMs * 1e6, process, f, type, value });
    };
    record("invoke", value);
    nowMs += 5;
    try {
      record("ok", await invocation.perform(sendRequest));
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      record("info", value);
      generator.onIndeterminate(caller);
      caller.process += callers.length;
    }
    nowMs += 5;
  };
  for (let count = 0; count < operationCount; count++) {
    const caller = callers[count % callers.length];
    if (caller) await perform(caller, generator.next(caller, nowMs));
  }
  const startMs = nowMs;
  const active = new Set(callers);
  while (active.size > 0) {
    let wakeMs = Infinity;
    for (const caller of active) {
      const next = generator.final(caller, nowMs);
      if (next === undefined) active.delete(caller);
      else if (typeof next === "number") wakeMs = Math.min(wakeMs, next);
      else {
        await perform(caller, next);
        wakeMs = nowMs;
      }
    }
    if (wakeMs < Infinity) nowMs = Math.max(nowMs, wakeMs);
  }
  return { operations, finalMs: [startMs, nowMs] };
}

describe("the kafka workload", () => {
  test("finds no anomalies in a correct log", async () => {
    for (let seed = 0; seed < 20; seed++) {
      const { operations } = await run(seed, logServer(false), 400);
      expect([seed, ...anomalyTypes(checkWorkload("kafka", operations))]).toEqual([seed]);
    }
  });

  test("generates about as many sends as polls, and occasionally an assign or a client crash", async () => {
    const { operations } = await run(1, logServer(false), 6000);
    const counts = new Map<string, number>();
    for (const { f, type } of operations) {
      if (type === "invoke") counts.set(f, (counts.get(f) ?? 0) + 1);
    }
    // The run lasts one minute. About 1 operation in 64 is an assign, which chooses the keys that a
    // client polls. Some client crashes every 7.5 s on average, and each client crashes once more
    // in the final phase.
    expect(Object.fromEntries(counts)).toEqual({ send: 2813, poll: 3077, assign: 110, crash: 12 });
  });

  test("in the final phase, a client crashes, assigns itself every key, and then polls until it has caught up", async () => {
    const { operations, finalMs } = await run(1, logServer(false));
    const first = operations.findIndex(({ timeNs }) => timeNs >= finalMs[0] * 1e6);
    const firstWorker = operations.slice(first).filter(({ process }) => Number(process) % 4 === 0);
    expect(firstWorker.filter(({ type }) => type === "invoke").map(({ f }) => f)).toEqual([
      "crash",
      "assign",
      "poll",
    ]);
  });

  test("ends the final phase after 10 s if messages were lost, and reports the lost writes", async () => {
    const { operations, finalMs } = await run(1, logServer(true));
    expect(finalMs[1] - finalMs[0]).toBeWithin(9000, 10_100);
    expect(anomalyTypes(checkWorkload("kafka", operations))).toContain("lost-write");
  });
});

test("a send records its offset exactly, even beyond 2^53", async () => {
  const options = { ...DEFAULT_OPTIONS, concurrency: 1 };
  const { next } = makeKafkaGenerator(new Random(1, "operations"), options);
  const caller = { index: 0, node: "n0", process: 0 };
  const operations = Array.from({ length: 20 }, () => next(caller, 0));
  const send = operations.find(({ f }) => f === "send");
  const { sendRequest } = scriptedNode('{"type":"send_ok","offset":1790000000000000001}');
  expect(writeEdn((await send?.perform(sendRequest)) ?? null)).toMatch(
    /^\[\[:send "\d+" \[1790000000000000001 \d+\]\]\]$/u,
  );
});

/** A node that returns these JSON replies in order, and records the requests that it receives. */
function scriptedNode(...replies: string[]): { sendRequest: SendRequest; requests: string[] } {
  const requests: string[] = [];
  const sendRequest: SendRequest = (body, schema = {}) => {
    requests.push(JSON.stringify(body));
    const text = replies.shift() ?? "{}";
    const reply = withExactNumbers(JSON.parse(text), text);
    const result = validateReply(reply, `${body["type"]}_ok`, schema);
    return result instanceof RequestError ? Promise.reject(result) : Promise.resolve(result);
  };
  return { sendRequest, requests };
}

const COMMITTED = '{"type":"commit_offsets_ok"}';

describe("KafkaClient", () => {
  test("starts from 0 whatever was committed, commits the last offset it polled and resumes after it", async () => {
    const { sendRequest, requests } = scriptedNode(
      '{"type":"list_committed_offsets_ok","offsets":{"a":3}}',
      '{"type":"poll_ok","msgs":{"a":[[3,"x"],[5,"y"]],"b":[]}}',
      COMMITTED,
      '{"type":"poll_ok","msgs":{}}',
    );
    const client = new KafkaClient();
    await client.assign(sendRequest, ["a", "b"], "plain");
    const { messages, highest } = await client.poll(sendRequest);
    await client.poll(sendRequest);
    expect(writeEdn(messages)).toBe('{"a" [[3 "x"] [5 "y"]], "b" []}');
    expect(highest).toEqual(new Map([["a", 5]]));
    expect(requests).toEqual([
      '{"type":"list_committed_offsets","keys":["a","b"]}',
      '{"type":"poll","offsets":{"a":0,"b":0}}',
      '{"type":"commit_offsets","offsets":{"a":5}}',
      '{"type":"poll","offsets":{"a":6,"b":0}}',
    ]);
  });

  test("keeps its position when a key is assigned again, unless told to seek to the beginning", async () => {
    const { sendRequest, requests } = scriptedNode(
      '{"type":"poll_ok","msgs":{"a":[[7,1]]}}',
      COMMITTED,
      '{"type":"list_committed_offsets_ok","offsets":{"a":2,"b":4}}',
      '{"type":"poll_ok","msgs":{}}',
      '{"type":"poll_ok","msgs":{}}',
    );
    const client = new KafkaClient();
    await client.assign(sendRequest, ["a"], "seek");
    await client.poll(sendRequest);
    await client.assign(sendRequest, ["b", "a"], "plain");
    await client.poll(sendRequest);
    await client.assign(sendRequest, ["a"], "seek");
    await client.poll(sendRequest);
    expect(requests.filter((body) => body.includes('"poll"'))).toEqual([
      '{"type":"poll","offsets":{"a":0}}',
      '{"type":"poll","offsets":{"b":0,"a":8}}',
      '{"type":"poll","offsets":{"a":0}}',
    ]);
  });

  test("rejects malformed committed offsets, although it does not use them", async () => {
    const { sendRequest } = scriptedNode(
      '{"type":"list_committed_offsets_ok","offsets":{"a":null}}',
    );
    const assigned = new KafkaClient().assign(sendRequest, ["a"], "plain");
    await expect(assigned).rejects.toMatchObject({ kind: "malformed" });
  });

  test("handles offsets beyond 2^53 exactly", async () => {
    const { sendRequest, requests } = scriptedNode(
      '{"type":"poll_ok","msgs":{"a":[[1790000000000000001,1]]}}',
      COMMITTED,
      '{"type":"poll_ok","msgs":{}}',
    );
    const client = new KafkaClient();
    await client.assign(sendRequest, ["a"], "seek");
    await client.poll(sendRequest);
    await client.poll(sendRequest);
    expect(requests.slice(1)).toEqual([
      '{"type":"commit_offsets","offsets":{"a":1790000000000000001}}',
      '{"type":"poll","offsets":{"a":1790000000000000002}}',
    ]);
  });

  test.each([
    [
      '{"type":"poll_ok","msgs":[]}',
      '"msgs" must be an object that maps keys to lists of [offset, message]',
    ],
    ['{"type":"poll_ok","msgs":{"a":[[1]]}}', '"msgs" must be'],
    ['{"type":"poll_ok","msgs":{"a":[[1.0,2]]}}', '"msgs" must be'],
    ['{"type":"poll_ok","msgs":{"a":{}}}', '"msgs" must be'],
    ['{"type":"poll_ok"}', 'missing key "msgs"'],
  ])("rejects the malformed reply %s", async (reply, reason) => {
    const polled = new KafkaClient().poll(scriptedNode(reply).sendRequest);
    await expect(polled).rejects.toMatchObject({
      kind: "malformed",
      message: expect.stringContaining(reason),
    });
  });

  test("treats null in a poll reply as an empty list of messages, as Maelstrom does", async () => {
    const { messages, highest } = await new KafkaClient().poll(
      scriptedNode('{"type":"poll_ok","msgs":{"a":null}}').sendRequest,
    );
    expect([writeEdn(messages), highest.size]).toEqual(['{"a" nil}', 0]);
  });
});
