import { describe, expect, test } from "bun:test";
import { isClient } from "../../../src/node/message.ts";
import { Node, type Body } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { linkRun } from "../../../src/harness/explain/operations.ts";
import { buildTimeline, MAX_ROWS } from "../../../src/harness/explain/timeline.ts";
import { type Trial } from "../../../src/harness/pool/pool.ts";
import { type NetworkEvent } from "../../../src/harness/run/recording.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { rowCells, type TimelineRow } from "../../../src/harness/verdict/explanation.ts";
import { type Failure } from "../../../src/harness/workloads/failure.ts";
import fc from "../../support/properties.ts";
import { runTrial } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";

function run(args: string, scenario: string, node: NodeFactory): Promise<Trial> {
  const options =
    `--rate 0 --time-limit 1 --recovery 1 --seed 1 --virtual --no-jitter ${args}`.split(" ");
  return runTrial(parseSpec(scenario ? [...options, "--scenario", scenario] : options), node);
}

const NO_FAILURE: Failure = { kind: "hang", title: "", text: "", atFault: [], proof: [] };

function timeline(trial: Trial, maxRows?: number): readonly TimelineRow[] {
  return buildTimeline(linkRun(trial, failuresIn(trial)[0] ?? NO_FAILURE), [], maxRows);
}

/** The rows without their times. */
function lines(trial: Trial): readonly string[] {
  return timeline(trial).map((row) => rowCells(row).toSpliced(1, 1).filter(Boolean).join(" "));
}

/** A broadcast node that tells nobody of its values. */
function loner(setUp: (node: Node) => void = () => {}): NodeFactory {
  return (host) => {
    const node = new Node(host);
    const messages: unknown[] = [];
    node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
    node.on("broadcast", (request) => {
      messages.push(request.body["message"]);
      node.reply(request, { type: "broadcast_ok" });
    });
    node.on("read", (request) => node.reply(request, { type: "read_ok", messages }));
    setUp(node);
    return node;
  };
}

/** The texts of the rows for these bodies, which n0 sends to n1. */
async function rowsFor(...bodies: readonly object[]): Promise<readonly string[]> {
  const makeNode: NodeFactory = (host) => {
    const node = loner()(host);
    return {
      wake: () => node.wake(),
      receive(line) {
        const { src, body } = JSON.parse(line);
        if (isClient(src)) node.receive(line);
        if (body.type !== "broadcast") return;
        for (const sent of bodies)
          host.write(JSON.stringify({ src: "n0", dest: "n1", body: sent }));
      },
    };
  };
  const rows = timeline(await run("--node-count 2", "0s broadcast 0 at n0", makeNode));
  return rows.filter(({ node }) => node === "n0 → n1").map(({ text }) => text.split(" (")[0]!);
}

describe("a message that is paired with no request", () => {
  test.each([
    [{ type: "ping", in_reply_to: 0 }, "ping"],
    [{ type: "ping", in_reply_to: null }, "ping"],
    [{ type: "ping", in_reply_to: 7 }, "reply: ping"],
    [{ type: "ping_ok", in_reply_to: 0 }, "reply: ping_ok"],
    [{ type: "error", code: 11, in_reply_to: null }, "reply: error 11 temporarily-unavailable"],
    [{ type: "ping_ok" }, "ping_ok"],
  ])("with the body %j is shown as %p", async (body, text) => {
    expect(await rowsFor(body)).toEqual([text]);
  });

  test("shares a row only with messages that have the same label", async () => {
    const bodies = [0, 7, null, undefined].map((id) => ({ type: "ping", in_reply_to: id }));
    expect(await rowsFor(...bodies)).toEqual(["ping", "reply: ping"]);
  });
});

/** Echoes "a", whatever it is sent. */
const echo: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("echo", (request) => node.reply(request, { type: "echo_ok", echo: "a" }));
  return node;
};

/** Violates the protocol on its hundredth request. */
const fragile: NodeFactory = (host) => {
  const node = new Node(host);
  let count = 0;
  node.on("generate", (request) => {
    if (++count < 100) node.reply(request, { type: "generate_ok", id: count });
    else host.write("oops");
  });
  return node;
};

describe("faults", () => {
  test.each([
    ["0s cut n0 from n1", ["0 cut n0 from n1", "1000 heal"]],
    ["0s cut n0 to n1; 5ms lose 20%; 9ms heal", ["0 cut n0 to n1", "5 lose 20%", "9 heal"]],
    [
      "0s isolate n2; 0s heal; 0s duplicate 50%",
      ["0 cut n2 from n0,n1", "0 heal", "0 duplicate 50%", "1000 heal"],
    ],
    [
      "0s pause n0; 5ms pause n1; 9ms kill n0",
      ["0 pause n0", "5 pause n1", "9 kill n0", "1000 resume n1", "1000 restart n0"],
    ],
  ])("have rows for their start and their end: %s", async (scenario, expected) => {
    const rows = timeline(await run("--node-count 3", scenario, loner()));
    const faults = rows.filter(({ node }) => node === "");
    expect(faults.map(({ atMs, text }) => `${atMs} ${text}`)).toEqual(expected);
  });

  test("keep their place among the operations of the same instant", async () => {
    const scenario = "0s broadcast 1 at n0; 0s cut n0 from n1; 0s broadcast 2 at n0";
    const rows = timeline(await run("--node-count 2", scenario, loner()));
    expect(rows.slice(0, 3).map(({ text }) => text)).toEqual([
      "broadcast 1 → ok (0 ms)",
      "cut n0 from n1",
      "broadcast 2 → ok (0 ms)",
    ]);
  });
});

test("marks only the wrong one of several simultaneous operations", async () => {
  const scenario = ["a", "b"].map((text) => `0s ask n0 {"type":"echo","echo":"${text}"}`).join(";");
  expect(lines(await run("-w echo --node-count 1", scenario, echo))).toEqual([
    "c2 → n0 echo a → a (0 ms)",
    "✗ c3 → n0 echo b → a (0 ms)",
  ]);
});

/** Answers each type of request with a fixed reply, which is given as JSON text. */
function canned(replies: Readonly<Record<string, string>>, delayMs = 0): NodeFactory {
  return (host) => {
    const node = new Node(host);
    for (const [type, fields] of Object.entries({ topology: "", ...replies })) {
      node.on(type, ({ src, body }) => {
        const reply = `{"type":"${type}_ok",${fields}"in_reply_to":${body["msg_id"]}}`;
        const send = (): void => host.write(`{"src":"n0","dest":"${src}","body":${reply}}`);
        if (delayMs > 0) node.after(delayMs, send);
        else send();
      });
    }
    return node;
  };
}

test.each([
  ["broadcast", '{"type":"read"}', "messages", '[1,0,"1",0,1.0,"null"]'],
  ["g-counter", '{"type":"read"}', "value", "9007199254740993"],
  ["g-counter", '{"type":"read"}', "value", "3.0"],
  ["lin-kv", '{"type":"read","key":0}', "value", "1.0"],
  ["lin-kv", '{"type":"read","key":0}', "value", '"null"'],
])(
  "a row of %s shows the result of %s as the node sent it: %s %s",
  async (workload, request, key, value) => {
    const node = canned({ read: `"${key}":${value},` });
    const [row] = timeline(
      await run(`-w ${workload} --node-count 1`, `0s ask n0 ${request}`, node),
    );
    expect(row?.text).toEndWith(` → ${value} (0 ms)`);
  },
);

test("a reply that came after its client had left is shown as late", async () => {
  const scenario = '0s ask n0 {"type":"generate"}; 7s ask n0 {"type":"generate"}';
  const node = canned({ generate: '"id":1,' }, 6000);
  const trial = await run("-w unique-ids --node-count 1 --time-limit 8", scenario, node);
  expect(timeline(trial).map(({ text }) => text)).toEqual([
    "generate → 1 (6000 ms, after the timeout)",
    "generate → timeout",
  ]);
});

/** Sends each reply again 10 ms later. */
const repeater: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("echo", ({ src, body }) => {
    const reply = { type: "echo_ok", echo: "a", in_reply_to: body["msg_id"] };
    const send = (): void => host.write(JSON.stringify({ src: "n0", dest: src, body: reply }));
    send();
    node.after(10, send);
  });
  return node;
};

test("a second reply is shown as dropped because its client had left", async () => {
  const trial = await run(
    "-w echo --node-count 1",
    '0s ask n0 {"type":"echo","echo":"a"}',
    repeater,
  );
  expect(lines(trial).at(-1)).toEndWith("echo_ok a (dropped: the client had disconnected)");
});

test("marks the final read of every node that lacks a value", async () => {
  const marked = lines(await run("--node-count 12", "0s broadcast 7 at n0", loner())).filter(
    (line) => line.startsWith("✗"),
  );
  expect(marked).toHaveLength(11);
});

test("a timeline that fits keeps every row, however many are alike", async () => {
  const counting = loner((node) => {
    node.on("beat", () => {});
    let beat = 0;
    node.every(250, () => {
      if (node.id === "n0" && beat < 6) node.send("n1", { type: "beat", beat: ++beat });
    });
  });
  const trial = await run("--node-count 2", "0s broadcast 7 at n0", counting);
  expect(lines(trial).filter((line) => line.startsWith("n0 → n1 beat"))).toHaveLength(6);
});

test("heartbeats do not bury the rest, whether or not they are identical", async () => {
  const chatty = loner((node) => {
    let beat = 0;
    node.on("ping", () => {});
    node.on("beat", () => {});
    node.every(50, () => {
      if (node.id === "n1") node.send("n0", { type: "ping" });
      else node.send("n1", { type: "beat", beat: ++beat });
    });
  });
  const shown = lines(await run("--node-count 2", "500ms broadcast 700 at n0", chatty));
  expect(shown.filter((line) => line.includes("ping"))).toEqual([
    expect.stringMatching(/^n1 → n0 ping \(delivered in 0 ms\) ×\d\d, until /u),
  ]);
  expect(shown.filter((line) => line.includes("beat"))).toHaveLength(3);
  expect(shown).toContainEqual(expect.stringMatching(/^✗ c\d → n1 final read → \[\]/u));
  expect(shown.at(-1)).toMatch(/^Not shown: \d\d other messages\.$/u);
});

function writes(key: number, atMs: number, count: number): string[] {
  return Array.from(
    { length: count },
    (_, index) => `${atMs + index}ms ask n0 {"type":"write","key":${key},"value":1}`,
  );
}

/** Stores its sum, and overwrites it in the middle of many other writes. */
const forgetful: NodeFactory = (host) => {
  const node = new Node(host);
  const ask = (body: Body) => node.rpc("lin-kv", body);
  const write = (key: string, value: number) => ask({ type: "write", key, value });
  node.on("add", async (request) => {
    await write("sum", 5);
    for (let value = 0; value < 60; value++)
      await write(value === 40 ? "sum" : `key${value}`, value === 40 ? 2 : value);
    node.reply(request, { type: "add_ok" });
  });
  node.on("read", async (request) => {
    const { value } = await ask({ type: "read", key: "sum" });
    node.reply(request, { type: "read_ok", value });
  });
  return node;
};

describe("a long run", () => {
  const LOAD = "--node-count 2 --rate 200 --time-limit 3";

  test("keeps its faults, the add of the lost value and the read that lacks it", async () => {
    const trial = await run(LOAD, "1s cut n0 from n1; 2s heal", loner());
    const [{ value, node } = NO_FAILURE] = failuresIn(trial);
    const shown = lines(trial);
    expect(shown).toHaveLength(MAX_ROWS + 1);
    expect(shown).toEqual(expect.arrayContaining(["cut n0 from n1", "heal"]));
    expect(shown).toContainEqual(expect.stringContaining(`broadcast ${value} → ok`));
    expect(shown.filter((line) => line.startsWith("✗"))).toEqual([
      expect.stringContaining(`${node} final read`),
    ]);
  });

  test("that crashes keeps its last operation", async () => {
    const trial = await run("-w unique-ids --node-count 1 --rate 200", "", fragile);
    expect(lines(trial).slice(-4)).toEqual([
      "c2 → n0 generate → 99 (0 ms)",
      "✗ c2 → n0 generate → no reply",
      "✗ n0 protocol violation, which ended the run",
      `Not shown: ${100 - MAX_ROWS} operations.`,
    ]);
  });

  test("that crashes keeps its last operations even if all have the same time", async () => {
    const scenario = Array.from({ length: 100 }, () => '0s ask n0 {"type":"generate"}').join(";");
    const ids = lines(await run("-w unique-ids --node-count 1", scenario, fragile)).flatMap(
      (line) => /generate → (\d+|no reply)/u.exec(line)?.[1] ?? [],
    );
    expect([ids[0], ...ids.slice(-2)]).toEqual([`${101 - MAX_ROWS}`, "99", "no reply"]);
  });

  test("says how much of a proof does not fit", async () => {
    const scenario = Array.from({ length: 40 }, () => '0s ask n0 {"type":"add","delta":1}').join(
      ";",
    );
    const shown = lines(
      await run("-w g-counter --node-count 1", scenario, canned({ add: "", read: '"value":0,' })),
    );
    expect(shown.slice(-3)).toEqual([
      expect.stringMatching(/^✗ c\d+ → n0 final read → 0 /u),
      `Not shown: ${41 - MAX_ROWS} operations.`,
      `That includes ${41 - MAX_ROWS} rows of the proof.`,
    ]);
  });

  test("keeps the operations on the failing key before nearer ones on other keys", async () => {
    const scenario = [
      ...writes(0, 0, 10),
      ...writes(1, 500, 40),
      ...writes(0, 590, 1),
      '600ms ask n0 {"type":"read","key":0}',
    ];
    const node = canned({ write: "", read: '"value":2,' });
    const shown = lines(await run("-w lin-kv --node-count 1", scenario.join(";"), node));
    expect(shown.filter((line) => line.includes("write 0"))).toHaveLength(11);
  });

  test.each([
    ["all of them among many faults", 10, 200, [10, 14]],
    ["all that fit, if the faults are distant", 25, 0, [25, 0]],
    ["room for the closest faults", 25, 300, [19, 6]],
  ])("with operations on the failing key keeps %s", async (_, count, faultsMs, expected) => {
    const faults = Array.from({ length: 15 }, (__, index) => faultsMs + 10 * index).map(
      (atMs) => `${atMs}ms cut n0 from n1; ${atMs + 5}ms heal`,
    );
    const scenario = [...faults, ...writes(0, 200, count), '600ms ask n0 {"type":"read","key":0}'];
    const node = canned({ write: "", read: '"value":2,' });
    const shown = lines(await run("-w lin-kv --node-count 2", scenario.join(";"), node));
    const counts = [/write 0/u, /^cut|^heal/u].map(
      (row) => shown.filter((line) => row.test(line)).length,
    );
    expect(counts).toEqual(expected);
  });

  test("keeps the faults that precede the failure before the operations that follow it", async () => {
    const faults = [100, 200, 300, 400, 500].map(
      (atMs) => `${atMs}ms cut n0 from n1; ${atMs + 5}ms heal`,
    );
    const scenario = [
      ...writes(0, 0, 1),
      ...faults,
      '600ms ask n0 {"type":"read","key":0}',
      ...writes(0, 601, 24),
    ];
    const node = canned({ write: "", read: '"value":2,' });
    const shown = lines(await run("-w lin-kv --node-count 2", scenario.join(";"), node));
    expect(shown.filter((line) => line === "heal")).toHaveLength(5);
  });

  test("keeps the write that stored a value which the wrong read used, and the one before", async () => {
    const shown = lines(
      await run("-w g-counter --node-count 1", '0s ask n0 {"type":"add","delta":5}', forgetful),
    );
    expect(shown.flatMap((line) => /\w+ sum.*(?= \()/u.exec(line)?.[0] ?? [])).toEqual([
      "write sum = 5 → ok",
      "write sum = 2 → ok",
      "read sum → 2",
    ]);
  });

  test("with a truncated journal takes the wrong read from the history, and says so", async () => {
    const trial = await run(LOAD, "", loner());
    const { events } = trial.recording;
    const recording = { logs: [], events: events.slice(0, 100), omittedEvents: 7 };
    const shown = lines({ ...trial, recording });
    expect(shown).toContainEqual(expect.stringMatching(/^✗ client → n\d final read → \[\d/u));
    expect(shown.at(-1)).toStartWith("Not recorded: 7 network events from ");
  });
});

/**
 * Pings a peer for each broadcast, with IDs that repeat after `idCount` pings. The peer's reply
 * repeats the ping's value after a delay that depends on that value.
 */
function pinger(idCount: number, delaysMs: readonly number[]): NodeFactory {
  return (host) => {
    const node = new Node(host);
    let pingCount = 0;
    node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
    node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [] }));
    node.on("broadcast", (request) => {
      const ping = {
        type: "ping",
        n: request.body["message"],
        msg_id: 1 + (pingCount++ % idCount),
      };
      node.send(node.id === "n0" ? "n1" : "n0", ping);
      node.reply(request, { type: "broadcast_ok" });
    });
    node.on("ping", ({ src, body: { n, msg_id: id } }) => {
      const reply = JSON.stringify({ type: "ping_ok", n, in_reply_to: id });
      node.after(delaysMs[Number(n) % delaysMs.length] ?? 0, () => node.send(src, reply));
    });
    return node;
  };
}

const step = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.tuple(fc.nat(5), fc.nat(1)).map(([n, at]) => `broadcast ${n} at n${at}`),
  },
  fc.constantFrom("lose 40%", "duplicate 60%", "cut n0 to n1", "heal"),
);
const runs = fc.record({
  steps: fc.array(fc.tuple(fc.nat(30), step), { minLength: 1, maxLength: 30, size: "max" }),
  idCount: fc.constantFrom(1, 2, 1000),
  delaysMs: fc.array(fc.constantFrom(0, 30, 400, 1900), { minLength: 1, maxLength: 3 }),
  latency: fc.constantFrom("0", "20", "50 --latency-dist exponential"),
  maxRows: fc.constantFrom(8, MAX_ROWS, 1000),
});

/** What a row must say about a message that was not simply delivered once. */
function fateIn(events: readonly NetworkEvent[], id: number): string | undefined {
  const count = (type: string): number =>
    events.filter((event) => event.id === id && event.type === type).length;
  if (count("recv") === 2) return "delivered twice";
  if (count("recv") === 1) return count("drop") > 0 ? "duplicate dropped" : undefined;
  return count("drop") > 0 ? "dropped" : "still in flight";
}

/** Checks a row of messages against the journal. Returns how many messages it stands for. */
function checkRow({ recording: { events }, outcome }: Trial, row: TimelineRow): number {
  const sends = row.messageIds.flatMap((id) => events.find((event) => event.id === id) ?? []);
  const [, text = "", notes = "", count = "1"] = /^(.*) \((.*)\)(?: ×(\d+))?/u.exec(row.text) ?? [];
  const size = text.includes("→") ? 2 : 1;
  expect(sends).toHaveLength(size * Math.min(4, Number(count)));
  expect(row.atMs).toBe(Math.round((sends[0]?.timeMs ?? NaN) - outcome.originMs));
  for (const [position, request] of sends.entries()) {
    if (position % size > 0) continue;
    const reply = size === 2 ? sends[position + 1] : undefined;
    const { type, n, message, msg_id: id } = request.content;
    expect(row.node).toBe(`${request.src} → ${request.dest}`);
    // The value proves that a reply answers this ping, and not another with the same ID.
    if (reply) expect([reply.content["in_reply_to"], reply.content["n"]]).toEqual([id, n]);
    const texts: Record<string, string> = {
      broadcast: `broadcast ${message} → ok`,
      read: "final read → []",
      ping: reply ? `ping ${n} → ${n}` : `ping ${n}`,
      ping_ok: `reply: ping_ok ${n}`,
    };
    expect(text).toBe(`${texts[`${type}`]}`);
    const fates = [request, ...(reply ? [reply] : [])].flatMap((sent) => {
      const subject = reply === undefined ? "" : sent === reply ? "reply " : "request ";
      const fate = fateIn(events, sent.id);
      return fate === undefined ? [] : subject + fate;
    });
    expect(notes.split(", ").filter((note) => !/\d/u.test(note))).toEqual(fates);
    const end = events.find((event) => event.id === (reply ?? request).id && event.type === "recv");
    const delay = end && `${Math.round(end.timeMs - request.timeMs)} ms`;
    if (count === "1") expect(/\d+ ms/u.exec(notes)?.[0]).toBe(delay);
  }
  return size * Number(count);
}

test("in generated runs, every row agrees with the journal, and the counts add up", async () => {
  const property = fc.asyncProperty(
    runs,
    async ({ steps, idCount, delaysMs, latency, maxRows }) => {
      const scenario = steps.map(([tick, action]) => `${tick * 10}ms ${action}`).join("; ");
      const trial = await run(
        `--node-count 2 --latency ${latency}`,
        scenario,
        pinger(idCount, delaysMs),
      );
      const rows = timeline(trial, maxRows);
      const times = rows.flatMap(({ atMs }) => atMs ?? []);
      expect(times).toEqual(times.toSorted((a, b) => a - b));
      expect(times.length).toBeLessThanOrEqual(maxRows);
      const ids = rows.flatMap(({ messageIds }) => messageIds);
      expect(new Set(ids).size).toBe(ids.length);

      const omitted = (noun: string): number =>
        Number(
          new RegExp(`(\\d+) ${noun}`, "u").exec(
            rows.find(({ isNote }) => isNote)?.text ?? "",
          )?.[1] ?? 0,
        );
      const shown = (isOperation: boolean): number =>
        rows
          .filter(({ node }) => node !== "" && isClient(node) === isOperation)
          .reduce((sum, row) => sum + checkRow(trial, row), 0);
      const invocations = trial.history.filter(({ type }) => type === "invoke");
      expect(shown(true) / 2 + omitted("operation")).toBe(invocations.length);
      expect(shown(false) + omitted("other message")).toBe(trial.outcome.net.servers.sent);
    },
  );
  await fc.assert(property, { numRuns: 60 });
});
