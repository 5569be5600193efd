import { describe, expect, test } from "bun:test";
import { ErrorCode, Node } from "eddy";
import { type NodeFactory } from "../../../src/harness/clusters/in-process/cluster.ts";
import { type Trial } from "../../../src/harness/pool/pool.ts";
import { explain } from "../../../src/harness/explain/explain.ts";
import { linkRun } from "../../../src/harness/explain/operations.ts";
import { buildTimeline } from "../../../src/harness/explain/timeline.ts";
import { failuresIn } from "../../../src/harness/triage/classify.ts";
import { planFromHistory } from "../../../src/harness/plan/recorded-plan.ts";
import { type Explanation } from "../../../src/harness/verdict/explanation.ts";
import { checkRun } from "../../../src/harness/verdict/checked-run.ts";
import { runTrial } from "../../support/runs.ts";
import { parseSpec, scriptedSpec } from "../../support/spec.ts";
import { interceptRequests, reply } from "../node-programs.ts";
import { backgroundCounter, TWO_ADDS } from "../shrink/background-counter.ts";

function run(args: string, scenario: string, node: NodeFactory): Promise<Trial> {
  const options =
    `${args} --rate 0 --time-limit 1 --recovery 1 --seed 1 --virtual --no-jitter`.split(" ");
  return runTrial(parseSpec([...options, "--scenario", scenario]), node);
}

/** Explains a run as if it were the result of shrinking. */
function explainTrial(trial: Trial): Explanation | undefined {
  const failures = failuresIn(trial);
  const [failure] = failures;
  if (failure === undefined) throw new Error("The run did not fail");
  const plan = planFromHistory(trial.history, trial.spec);
  const shown = { plan, run: trial, failures, failure };
  const counts = { rerunCount: 1, failedCount: 1 };
  return explain({ shown, ...counts, probes: [], isDeterministic: true }).shown.run.run.explanation;
}

const NO_FAILURE = { kind: "hang", title: "", text: "", atFault: [], proof: [] } as const;

/** A node that answers every request of these types with an error. */
function failing(code: number, ...types: readonly string[]): NodeFactory {
  return (host) => {
    const node = new Node(host);
    for (const type of types)
      node.on(type, (request) => node.reply(request, { type: "error", code }));
    return node;
  };
}

/** Never answers an add, and always reads 2. */
const stuckCounter: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("add", () => {});
  node.on("read", (request) => node.reply(request, { type: "read_ok", value: 2 }));
  return node;
};

function runCounter(): Promise<Trial> {
  return run("-w g-counter --node-count 2", TWO_ADDS, backgroundCounter);
}

describe("a counter that updates its total from a timer", () => {
  test("is shown with both cas requests, and the rejected one is the cause", async () => {
    const explanation = explainTrial(await runCounter());
    expect(
      explanation?.rows.map(({ text }) => text).filter((text) => text.startsWith("cas")),
    ).toEqual([
      "cas sum from 0 to 1 → ok (0 ms)",
      "cas sum from 0 to 2 → error 22 precondition-failed (0 ms)",
    ]);
    expect(explanation?.cause).toStartWith(
      `lin-kv rejected n1's cas of "sum" from 0 to 2, and n1 did not retry it in the 1.7 s before`,
    );
  });

  test("gets no cause if the recording is truncated, because it could lack a retry", async () => {
    const trial = await runCounter();
    const explanation = explainTrial({
      ...trial,
      recording: { ...trial.recording, omittedEvents: 4 },
    });
    expect(explanation?.cause).toBe("");
    expect(explanation?.rows.at(-1)?.text).toStartWith("Not recorded: 4 network events");
  });
});

test("the timeline names the error replies to operations and to final reads", async () => {
  const node = failing(ErrorCode.timeout, "add", "read");
  const trial = await run(
    "-w g-counter --node-count 1",
    '0s ask n0 {"type":"add","delta":1}',
    node,
  );
  expect(buildTimeline(linkRun(trial, NO_FAILURE)).map(({ text }) => text)).toEqual([
    "add 1 → error 0 timeout (0 ms)",
    "final read → error 0 timeout (0 ms)",
  ]);
});

test("a wrong total is compared with every total that indeterminate adds allow", async () => {
  const trial = await run(
    "-w g-counter --node-count 1",
    '0s ask n0 {"type":"add","delta":1}',
    stuckCounter,
  );
  expect(explainTrial(trial)).toMatchObject({
    rows: [{ text: "add 1 → timeout" }, { text: "final read → 2 (0 ms)", isAtFault: true }],
    symptom: "n0 read 2, expected 0 or 1.",
  });
});

/** Never acknowledges a write of 4, and always reads 4. */
const stuckRegister: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("write", (request) => {
    if (request.body["value"] !== 4) node.reply(request, { type: "write_ok" });
  });
  node.on("read", (request) => node.reply(request, { type: "read_ok", value: 4 }));
  return node;
};

test("a run that a search checked quickly is explained with its whole proof", async () => {
  const steps = [4, undefined, 2, undefined].map((value, index) => {
    const body = value ? { type: "write", key: 0, value } : { type: "read", key: 0 };
    return `${100 * index}ms ask n0 ${JSON.stringify(body)}`;
  });
  const trial = await run("-w lin-kv --node-count 1", steps.join(";"), stuckRegister);
  const judgedWith = { ...trial.run.judgedWith, isQuick: true };
  const quick = {
    ...trial,
    verdict: checkRun(trial.history, { ...trial.run, judgedWith }).verdict,
  };
  expect(failuresIn(quick)[0]?.text).not.toContain("taken effect");
  expect(explainTrial(quick)?.symptom).toEndWith(
    "must already have taken effect when n0 read 4 (at 0.100 s).",
  );
});

/** Answers an add after its client has given up. */
const lateCounter: NodeFactory = (host) => {
  const node = new Node(host);
  node.on("add", ({ src, body }) => {
    const reply = { src: "n0", dest: src, body: { type: "add_ok", in_reply_to: body["msg_id"] } };
    node.after(5500, () => host.write(JSON.stringify(reply)));
  });
  node.on("read", (request) => node.reply(request, { type: "read_ok", value: 0 }));
  return node;
};

test("a timeout is explained by the late reply, if there was one", async () => {
  const args = "-w g-counter --node-count 1 --availability total";
  const trial = await run(args, '0s ask n0 {"type":"add","delta":1}', lateCounter);
  expect(explainTrial(trial)).toMatchObject({
    symptom: "n0's add timed out, although the test requires availability.",
    cause: "n0 replied after 5.5 s, when the client had already timed out.",
  });
});

/** Answers a poll at once, but never the commit that follows it. */
const uncommittingLog: NodeFactory = (host) => {
  const node = new Node(host);
  const replies = {
    send: { offset: 0 },
    poll: { msgs: { a: [[0, 7]] } },
    list_committed_offsets: { offsets: {} },
  };
  for (const [type, fields] of Object.entries(replies)) {
    node.on(type, (request) => node.reply(request, { type: `${type}_ok`, ...fields }));
  }
  node.on("commit_offsets", () => {});
  return node;
};

test("a prompt reply is not called late if the operation's next request timed out", async () => {
  const scenario =
    '0s ask n0 {"type":"send","key":"a","msg":7}; 100ms ask n0 {"type":"poll","offsets":{"a":0}}';
  const args = "-w kafka --node-count 1 --availability total";
  const { rows = [], cause } = explainTrial(await run(args, scenario, uncommittingLog)) ?? {};
  expect(rows.find(({ isAtFault }) => isAtFault)?.text).toEndWith("(0 ms)");
  expect(cause).toBe("");
});

/** A reply to the client. Its `in_reply_to` is the request's `msg_id` plus `idOffset`. */
interface Reply {
  readonly delayMs: number;
  readonly idOffset?: number;
  readonly body?: object;
}

/** Explains an add that n0 forwards to n1, which sends the client these replies. */
async function explainAdd(...replies: readonly Reply[]): Promise<Explanation | undefined> {
  const makeNode: NodeFactory = (host) => {
    const node = new Node(host);
    node.on("add", ({ src, body }) => {
      node.send("n1", JSON.stringify({ type: "forward", client: src, id: body["msg_id"] }));
    });
    node.on("forward", ({ body: { client, id } }) => {
      for (const { delayMs, idOffset = 0, body = { type: "add_ok" } } of replies) {
        const sent = { ...body, in_reply_to: Number(id) + idOffset };
        node.after(delayMs, () =>
          host.write(JSON.stringify({ src: "n1", dest: client, body: sent })),
        );
      }
    });
    node.on("read", (request) => node.reply(request, { type: "read_ok", value: 0 }));
    return node;
  };
  const args = "-w g-counter --node-count 2 --availability total";
  return explainTrial(await run(args, '0s ask n0 {"type":"add","delta":0}', makeNode));
}

describe("when n0 forwards an add, and n1 replies to the client", () => {
  test("a late reply is attributed to n1", async () => {
    expect(await explainAdd({ delayMs: 5500 })).toMatchObject({
      symptom: expect.stringMatching(/^n0's add timed out/u),
      cause: "n1 replied after 5.5 s, when the client had already timed out.",
    });
  });

  test("a reply with a higher in_reply_to is attributed to n1", async () => {
    expect(await explainAdd({ delayMs: 10, idOffset: 1 })).toMatchObject({
      symptom: expect.stringMatching(/^n0's add timed out/u),
      cause: expect.stringMatching(
        /^n1 sent (c\d) a reply with in_reply_to 2, but \1's request had msg_id 1,/u,
      ),
    });
  });

  test("neither cause is given if the add failed with an error", async () => {
    const error = { type: "error", code: ErrorCode.temporarilyUnavailable };
    expect(
      await explainAdd({ delayMs: 10, idOffset: 1 }, { delayMs: 20, body: error }),
    ).toMatchObject({
      symptom: expect.stringMatching(/^n0 failed add with /u),
      cause: "",
    });
  });
});

describe("a reply with the wrong in_reply_to", () => {
  test("is the cause of a hang", async () => {
    const node = interceptRequests("read", (call) =>
      reply(call, { type: "read_ok", messages: [], in_reply_to: 7 }),
    );
    const trial = await run("-w broadcast --node-count 1", "0s broadcast 0 at n0", node);
    expect(explainTrial(trial)).toMatchObject({
      title: "hang",
      cause:
        "n0 sent c3 a reply with in_reply_to 7, but c3's request had msg_id 1, so c3 ignored it.",
    });
  });

  /** What the node sends. The client is the one that timed out, unless `isToOther` is set. */
  interface Stray {
    /** As JSON text. */
    readonly id: string;
    readonly type?: string;
    readonly isToOther?: boolean;
    /** Counted from client a's first request, which comes 1 s before its second. */
    readonly atMs?: number;
  }

  const ADD = '{"type":"add","delta":0}';
  const SCENARIO = `0s ask n0 as a ${ADD}; 100ms ask n0 as b ${ADD}; 1s ask n0 as a ${ADD}`;

  /** Explains the timeout of client a's second add, which has `msg_id` 2 and is not answered. */
  async function causeAfter(stray: Stray): Promise<string | undefined> {
    const { id, type = "add_ok", isToOther = false, atMs = 1100 } = stray;
    const makeNode: NodeFactory = (host) => {
      const node = new Node(host);
      const clients: string[] = [];
      function send(): void {
        const dest = clients[isToOther ? 1 : 0];
        host.write(`{"src":"n0","dest":"${dest}","body":{"type":"${type}","in_reply_to":${id}}}`);
      }
      node.on("add", (request) => {
        if (clients.push(request.src) === 1) node.after(atMs, send);
        if (request.body["msg_id"] === 1) node.reply(request, { type: "add_ok" });
      });
      node.on("read", (request) => node.reply(request, { type: "read_ok", value: 0 }));
      return node;
    };
    const options = "-w g-counter --node-count 1 --availability total";
    const trial = await runTrial(scriptedSpec(options, SCENARIO), makeNode);
    expect(trial.recording.events.at(-1)?.timeMs).toBeGreaterThan(atMs);
    const explanation = explainTrial(trial);
    expect(explanation?.symptom).toStartWith("n0's add timed out");
    return explanation?.cause;
  }

  test.each(["3", "18446744073709551615"])("is quoted as written if it is %s", async (id) => {
    expect(await causeAfter({ id })).toBe(
      `n0 sent c2 a reply with in_reply_to ${id}, but c2's request had msg_id 2, so c2 ignored it.`,
    );
  });

  test.each<[string, Stray]>([
    ["went to another client", { id: "3", isToOther: true }],
    ["is a duplicate reply to an earlier request", { id: "1" }],
    ["is of another type", { id: "3", type: "read_ok" }],
    ["came before the request", { id: "3", atMs: 500 }],
    ["came after the timeout", { id: "3", atMs: 6500 }],
    ["has an ID that is not a number", { id: "[3]" }],
  ])("is not the cause of a timeout if it %s", async (_, stray) => {
    expect(await causeAfter(stray)).toBe("");
  });
});
