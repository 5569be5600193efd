import { describe, expect, test } from "bun:test";
import { Node } from "../../../src/node/node.ts";
import { toEdnLine } from "../../../src/harness/history/history.ts";
import { checkFile } from "../../../src/harness/store/check.ts";
import { formatRun } from "../../../src/harness/store/run-json.ts";
import { summarizeVerdict, type Summary } from "../../../src/harness/verdict/summary.ts";
import { checkHistory, type CheckOptions } from "../../../src/harness/verdict/verdict.ts";
import { completeOptions } from "../../../src/harness/workloads/test-options.ts";
import { runTrial, runVirtual } from "../../support/runs.ts";
import { parseSpec } from "../../support/spec.ts";
import { directoryFactory } from "../store/runs.ts";
import { checkBroadcast, resultField } from "./histories.ts";

const makeDirectory = directoryFactory();

const TWO_NODES = { nodes: ["n0", "n1"], concurrency: 2, isFaithful: false };
const TIMEOUT = "|:final? true :error :net-timeout";

/** The history before the final reads. */
const BEFORE = `
  @0 0 invoke broadcast 0
  @1000 0 ok broadcast 0
  @1100 0 invoke read nil
  @1200 0 ok read [0]
  @1900 1 invoke read nil
  @2000 1 ok read [0]`;

const N1_TIMES_OUT = `
  @9000 0 invoke read nil |:final? true
  @9000 1 invoke read nil |:final? true
  @9001 0 ok read [0] |:final? true
  @14000 1 fail read nil ${TIMEOUT}`;

const N1_STOPPED =
  "n1 no longer replied in time after 2.0 s, so its final read timed out and its final state is unknown";

function summarize(lines: string, options: Partial<CheckOptions> = {}): Summary {
  return summarizeVerdict(checkBroadcast(lines, { ...TWO_NODES, ...options }));
}

describe("a final read that times out", () => {
  test("turns a valid verdict into unknown, and the verdict names the node and the time of its last reply", () => {
    const verdict = checkBroadcast(BEFORE + N1_TIMES_OUT, TWO_NODES);
    expect(verdict).toMatchObject({ validity: "unknown", maelstromValidity: true });
    expect(summarizeVerdict(verdict)).toMatchObject({
      headline: `Unknown: ${N1_STOPPED}.`,
      caveats: [],
    });
    expect(resultField(verdict, "eddy", "unresponsive")).toBe(
      '({:node "n1", :timed-out-at 9, :last-reply-ms 2000})',
    );
  });

  test("is reported for each node if the final reads on all nodes time out", () => {
    const reads = N1_TIMES_OUT.replace("0 ok read [0] |:final? true", `0 fail read nil ${TIMEOUT}`);
    expect(summarize(BEFORE + reads).headline).toStartWith(
      "Unknown: 2 nodes no longer replied in time (n0 after 1.2 s, n1 after 2.0 s), so",
    );
  });

  test('is reported as "never replied" if the node never replied to any request', () => {
    const onlyN0 = "@0 0 invoke broadcast 0\n@1000 0 ok broadcast 0";
    expect(summarize(onlyN0 + N1_TIMES_OUT).headline).toStartWith(
      "Unknown: n1 never replied in time, so",
    );
  });

  // `isFaithful` is true with --faithful, and undefined for a run stored by Maelstrom or by an
  // older release of eddy.
  test.each([true, undefined])("is a mere caveat if isFaithful is %p", (isFaithful) => {
    expect(summarize(BEFORE + N1_TIMES_OUT, { isFaithful })).toMatchObject({
      validity: true,
      caveats: [N1_STOPPED],
    });
  });

  test("leaves an invalid run invalid", () => {
    const summary = summarize(BEFORE + N1_TIMES_OUT.replace("ok read [0]", "ok read []"));
    expect(summary.validity).toBe(false);
    expect(summary.caveats).toContain(N1_STOPPED);
  });

  test.each([
    ["kill", "killed", "start", "started"],
    ["pause", "paused", "resume", "resumed"],
  ])(
    "leaves the run valid only if a %s is still in effect on the node whose read timed out",
    (start, started, stop, stopped) => {
      const fault = `\n@3000 n info ${start} ["n1"]\n@3000 n info ${start} {"n1" :${started}}`;
      const end = `\n@4000 n info ${stop} ["n1"]\n@4000 n info ${stop} {"n1" :${stopped}}`;
      expect(summarize(BEFORE + fault + N1_TIMES_OUT)).toMatchObject({
        validity: true,
        caveats: ["no final read completed on n1, so the final state there is unknown"],
      });
      expect(summarize(BEFORE + fault + end + N1_TIMES_OUT).validity).toBe("unknown");
      expect(summarize(BEFORE + fault.replaceAll("n1", "n0") + N1_TIMES_OUT).validity).toBe(
        "unknown",
      );
    },
  );

  test('is not reported as "no longer replied in time" if the node replied to another client', () => {
    expect(summarize(BEFORE + N1_TIMES_OUT, { nodes: ["n0"] }).headline).toBe(
      "Unknown: a final read timed out on n0, despite replies to other requests.",
    );
  });

  test('is not reported as "no longer replied in time" if the node answers everything except reads', () => {
    const lines = `
      @0 1 invoke read nil
      @5000 1 fail read nil |:error :net-timeout
      @6000 1 invoke broadcast 0
      @6001 1 ok broadcast 0`;
    expect(summarize(lines + N1_TIMES_OUT).headline).toBe(
      "Unknown: a final read timed out on n1, despite replies to other requests.",
    );
  });

  test("is recognised in a counter history recorded by Maelstrom", () => {
    const lines = `
      0 does add 1
      0 invoke read nil |:final? true
      0 info read nil |:final? true :error "indeterminate: Client read timeout"`;
    const { unresponsiveNodes } = checkBroadcast(lines, { workload: "g-counter", nodes: ["n0"] });
    expect(unresponsiveNodes).toMatchObject([{ node: "n0", lastReplyMs: 1 }]);
  });

  // A Kafka client completes its final assign without sending a request to the node.
  test("can be a Kafka poll, in which case the preceding final assign does not count as a reply", () => {
    const lines = `
      0 invoke send [[:send "k" 1]]
      0 ok send [[:send "k" [0 1]]]
      0 invoke assign ["k"] |:final? true
      0 ok assign ["k"] |:final? true
      0 invoke poll [[:poll]] |:final? true
      0 info poll [[:poll]] ${TIMEOUT}`;
    const { unresponsiveNodes } = checkBroadcast(lines, { workload: "kafka", nodes: ["n0"] });
    expect(unresponsiveNodes).toMatchObject([{ node: "n0", lastReplyMs: 1 }]);
  });
});

/** The caveats of a run of a workload that has no final reads. */
function caveats(lines: string, options?: Partial<CheckOptions>): readonly string[] {
  return summarize(lines, { workload: "unique-ids", ...options }).caveats;
}

describe("a node that never answers", () => {
  const N1_SILENT = `
    @0 0 invoke generate nil
    @1 0 ok generate 1
    @1000 1 invoke generate nil
    @6000 1 info generate nil |:error :net-timeout`;

  test("is named in a caveat, even if the workload has no final reads", () => {
    expect(caveats(N1_SILENT)).toEqual(["n1 never answered a request in time (1 timeout)"]);
  });

  test("is not named if it was paused or had exited", () => {
    const pause = '@0 n info pause ["n1"]\n@0 n info pause {"n1" :paused}';
    expect(caveats(pause + N1_SILENT)).toEqual([]);
    expect(caveats(N1_SILENT, { failedNodes: ["n1"] })).toEqual([]);
  });

  test("is not confused with a node that answers with an error", () => {
    const error = '\n@7000 3 invoke generate nil\n@7001 3 fail generate nil |:error [:abort "no"]';
    expect(caveats(N1_SILENT + error)).toEqual([]);
  });

  test("is not named if it was muted under --faithful", async () => {
    const options = completeOptions({ workload: "echo", nodes: ["n0"], isFaithful: true, seed: 1 });
    const outcome = await runVirtual(options, (host) => {
      const node = new Node(host);
      node.on("echo", () => host.write("not JSON"));
      return node;
    });
    const verdict = checkHistory(outcome.history, { ...options, ...outcome });
    expect(verdict.timeoutCount).toBeGreaterThan(0);
    expect(verdict.silentNodes).toEqual([]);
  });

  test("is named by eddy test, and again by eddy check", async () => {
    const spec = parseSpec("-w echo --node-count 3 --seed 1");
    const { run, history, summary } = await runTrial(spec, (host) => {
      const node = new Node(host);
      node.on("echo", (request) => {
        if (node.id === "n0") node.reply(request, { type: "echo_ok", echo: request.body["echo"] });
      });
      return node;
    });
    expect(summary).toMatchObject({
      validity: true,
      caveats: [expect.stringMatching(/^n1 and n2 never answered a request/u)],
    });
    const files = {
      "history.edn": history.map(toEdnLine).join("\n"),
      "run.json": formatRun({ ...run, exitCode: 0, repeat: "" }),
    };
    expect((await checkFile(makeDirectory(files))).summary.caveats).toEqual(summary.caveats);
  });
});

describe("a node that hangs after five reads", () => {
  test.each([
    { flags: [], validity: "unknown" },
    { flags: ["--faithful"], validity: true },
  ])("gets the same verdict from eddy test and eddy check: %j", async ({ flags, validity }) => {
    const spec = parseSpec(["--challenge", "3a", "--seed", "1", ...flags]);
    const result = await runTrial(spec, (host) => {
      const node = new Node(host);
      const messages: unknown[] = [];
      let readCount = 0;
      node.on("topology", (request) => node.reply(request, { type: "topology_ok" }));
      node.on("broadcast", (request) => {
        messages.push(request.body["message"]);
        if (readCount < 5) node.reply(request, { type: "broadcast_ok" });
      });
      node.on("read", (request) => {
        if (readCount++ < 5) node.reply(request, { type: "read_ok", messages });
      });
      return node;
    });
    const { history, summary } = result;
    const run = { ...result.run, exitCode: 0, repeat: "eddy test" };
    expect(summary.validity).toBe(validity);
    const files = { "history.edn": history.map(toEdnLine).join("\n"), "run.json": formatRun(run) };
    const stored = await checkFile(makeDirectory(files));
    expect(stored.summary.headline).toBe(summary.headline);

    // Older releases of eddy did not store `isFaithful`. Their runs keep their original verdict.
    const older = formatRun({ ...run, judgedWith: { ...run.judgedWith, isFaithful: undefined } });
    const storedByOlder = await checkFile(makeDirectory({ ...files, "run.json": older }));
    expect(storedByOlder.summary.validity).toBe(true);
    expect(storedByOlder.summary.caveats).toEqual([
      expect.stringContaining("n0 no longer replied in time"),
    ]);
  });
});

describe("the headline of a valid run with values missing from a final read", () => {
  const THREE_NODES = { nodes: ["n0", "n1", "n2"], concurrency: 3 };

  function headline(n1: string, n2: string, faults = ""): string {
    const reads = [n2, n1, "0 1"].map((values, index) => {
      return `${2 - index} invoke read nil |:final? true\n${2 - index} ok read [${values}] |:final? true`;
    });
    const lines = ["0 does broadcast 0", "0 does broadcast 1", faults, ...reads].join("\n");
    return summarize(lines, THREE_NODES).headline;
  }

  test.each([
    ["1", "0 1", "n1 ended without value 0"],
    ["", "", "n1, n2 ended without values 0–1"],
    ["0", "1", "n1, n2 ended without some of the values 0–1"],
  ])(
    "names the nodes and the missing values when n1 reads [%s] and n2 reads [%s]",
    (n1, n2, text) => {
      expect(headline(n1, n2)).toBe(`Valid by Maelstrom's rules: ${text}.`);
    },
  );
});
