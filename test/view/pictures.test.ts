import { describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { makeRunView } from "../../src/view/run/run.ts";
import { latencySvg } from "../../src/view/pictures/latency.ts";
import { messagesSvg } from "../../src/view/pictures/messages.ts";
import { PICTURED_STRATEGIES, renderPicture } from "../bench/images/pictures.ts";
import { runEddy } from "../support/process.ts";
import { readEvents, recordRun } from "../support/view-run.ts";
import { sharedDirectory } from "../support/directory.ts";

const ROOT = join(import.meta.dir, "../..");
const OPTIONS = { latencyMs: 50, rate: 20, timeLimitSeconds: 3, seed: 1 };
const MARKUP = '</text><script>alert("1")</script>\u0000\ud800&';

function countOccurrences(svg: string, part: string): number {
  return svg.split(part).length - 1;
}

function countCrosses(svg: string): number {
  return countOccurrences(svg, 'class="s-bad" stroke-width="2"');
}

describe("messages.svg", () => {
  test("draws an arrow per message and a dot per node when tracing a value", async () => {
    const svg = await renderPicture("flood");
    // There are 11 `broadcast` messages: the client's request, and one in each direction on the
    // links n1-n2, n2-n3, n1-n4, n2-n5 and n4-n5. Only the client's request gets a reply.
    expect(countOccurrences(svg, ">broadcast 0</text></g>")).toBe(11);
    expect(countOccurrences(svg, ">broadcast_ok</text></g>")).toBe(1);
    expect(countOccurrences(svg, 'class="f-good"')).toBe(5);
    for (const name of ["n1", "n2", "n3", "n4", "n5"]) expect(svg).toContain(`>${name}</text>`);
  });

  test("omits init messages, and says when it shows only the first events", async () => {
    const { run } = await recordRun(OPTIONS, "relay");
    const svg = messagesSvg(run, { maxEvents: 50 });
    expect(svg).not.toContain(">init</text>");
    expect(svg).toContain(">topology</text>");
    expect(svg).toMatch(/>The first 50 of [\d,]+ events\.<\/text>/u);
  });

  test("shows only the messages in the requested time range", async () => {
    const { run } = await recordRun(OPTIONS, "relay");
    const svg = messagesSvg(run, { fromMs: 1000, toMs: 1200 });
    const sent = [...svg.matchAll(/, sent at ([\d.]+) (m?s)/gu)].map(
      ([, time, unit]) => Number(time) * (unit === "s" ? 1000 : 1),
    );
    expect(sent.length).toBeGreaterThan(10);
    for (const ms of sent) {
      expect(ms).toBeGreaterThan(1000 - 60);
      expect(ms).toBeLessThanOrEqual(1200);
    }
  });

  test("marks dropped messages, partitions and killed nodes", async () => {
    const faults = ["partition", "kill", "pause"] as const;
    const { run } = await recordRun(
      { ...OPTIONS, timeLimitSeconds: 8, faults, nemesisIntervalSeconds: 1 },
      "relay",
    );
    const svg = messagesSvg(run);
    expect(svg).toContain(">✕ dropped</text>");
    expect(svg).toContain(" cannot receive from ");
    expect(svg).toContain('class="s-bad"');
  });

  test("draws a dashed arrow for each duplicate", async () => {
    const { run } = await recordRun({ ...OPTIONS, faults: ["duplicate"] }, "relay");
    const copies = run.messages.flatMap((message) => message.copies);
    expect(copies.length).toBeGreaterThan(0);
    expect(countOccurrences(messagesSvg(run), 'stroke-dasharray="4 3"')).toBe(copies.length);
  });

  test("marks a kill only if the requested time range contains it", async () => {
    const killGroups = ["all"] as const;
    const options = { ...OPTIONS, timeLimitSeconds: 8, killGroups, faults: ["kill"] as const };
    const { run } = await recordRun({ ...options, nemesisIntervalSeconds: 1 }, "relay");
    const [kill] = run.faults;
    expect(kill?.nodes).toHaveLength(5);
    const { startMs = 0, endMs = 0 } = kill ?? {};
    const nextFaultMs = run.faults[1]?.startMs ?? Infinity;
    expect(countCrosses(messagesSvg(run, { fromMs: startMs - 1, toMs: startMs + 1 }))).toBe(5);
    expect(nextFaultMs).toBeGreaterThan(endMs + 200);
    const isAnyDropped = run.messages.some(
      (message) =>
        message.end === "drop" && message.endMs > endMs + 100 && message.endMs < nextFaultMs,
    );
    expect(isAnyDropped).toBeFalse();
    expect(countCrosses(messagesSvg(run, { fromMs: endMs + 100, toMs: nextFaultMs - 1 }))).toBe(0);
  });

  test("shows a total that includes the events missing from a truncated journal", async () => {
    const { record, events, run } = await recordRun(OPTIONS, "relay");
    expect(messagesSvg(run, { maxEvents: 10_000 })).not.toContain("The first ");
    const reader = readEvents(events.slice(0, 100));
    reader.addMissingEvents(1_000);
    const truncated = makeRunView(record, reader);
    const shown = /The first (\d+) of ([\d,]+) events\./u.exec(messagesSvg(truncated));
    expect(Number(shown?.[2]?.replace(",", "")) - Number(shown?.[1])).toBe(1_000);
  });

  test("escapes markup in node output", async () => {
    const { record, events } = await recordRun(OPTIONS, "relay");
    const withMarkup = events.map((event) => ({
      ...event,
      type: MARKUP,
      text: JSON.stringify({ type: MARKUP }),
    }));
    const run = makeRunView(record, readEvents(withMarkup));
    const svg = messagesSvg(run, { maxEvents: 20 });
    expect(svg).not.toContain("<script");
    expect(svg).toContain(
      "&lt;/text&gt;&lt;script&gt;alert(&quot;1&quot;)&lt;/script&gt;\\u0000\\ud800&amp;",
    );
  });
});

test("latency.svg plots each stable value and lists the percentiles", async () => {
  const { run } = await recordRun(OPTIONS, "relay");
  const svg = latencySvg(run);
  const stable = run.record.values.latencyMs.filter((latencyMs) => latencyMs !== null);
  expect(countOccurrences(svg, "h0")).toBe(stable.length);
  expect(svg).toMatch(/>p50 \d+ ms, p95 \d+ ms, p99 \d+ ms, max \d+ ms, measured from /u);
});

test("latency.svg marks lost values", async () => {
  const { run } = await recordRun(OPTIONS, "local");
  expect(latencySvg(run)).toContain(">✕ lost</text>");
});

test("every strategy diagram exists and is linked from the strategies page", () => {
  const page = readFileSync(join(ROOT, "src/docs/strategies.md"), "utf8");
  for (const strategy of PICTURED_STRATEGIES) {
    expect(page).toContain(`.github/strategies/${strategy}.svg`);
    expect(existsSync(join(ROOT, `.github/strategies/${strategy}.svg`))).toBeTrue();
  }
});

describe("eddy report --svg", () => {
  const directory = sharedDirectory();

  test("writes both SVG files for a stored run, and traces the value given by --value", async () => {
    await runEddy("", [
      "test",
      "--virtual",
      "--seed",
      "1",
      "--time-limit",
      "2",
      "--store",
      directory,
    ]);
    const latest = join(directory, "latest");
    const { exitCode, stdout } = await runEddy("", ["report", "--svg", "--value", "0", latest]);
    expect([exitCode, stdout]).toEqual([0, `${latest}/messages-0.svg\n${latest}/latency.svg\n`]);
    const svg = readFileSync(join(latest, "messages-0.svg"), "utf8");
    expect(svg).toContain("<title>Messages that carried value 0, and their replies</title>");
  });

  test("traces a value in the g-set workload", async () => {
    const store = join(directory, "g-set");
    const testArgs = ["--virtual", "-w", "g-set", "--seed", "1", "--time-limit", "2"];
    await runEddy("", ["test", ...testArgs, "--store", store]);
    const args = ["report", "--svg", "--value=0", join(store, "latest")];
    expect((await runEddy("", args)).exitCode).toBe(0);
    const svg = readFileSync(join(store, "latest/messages-0.svg"), "utf8");
    expect([
      countOccurrences(svg, ">add 0</text></g>"),
      countOccurrences(svg, ">add_ok</text></g>"),
    ]).toEqual([1, 1]);
  });

  test("writes only latency.svg for a Maelstrom run, and says why it skips messages.svg", async () => {
    const maelstromRun = join(ROOT, "test/recorded/tree4-25-partition");
    const { exitCode, stdout } = await runEddy("", [
      "report",
      "--svg",
      "-o",
      `${directory}/new`,
      maelstromRun,
    ]);
    expect(exitCode).toBe(0);
    expect(stdout).toStartWith("skipped messages.svg: it needs journal.jsonl, ");
    expect(stdout).toEndWith(`\n${directory}/new/latency.svg\n`);
  });

  test.each([
    [["--value", "0"], "--value requires --svg"],
    [["--svg", "--open"], "--open cannot be combined with --svg, which writes no HTML report"],
    [["--svg", "--history"], "--history cannot be combined with --svg or --open"],
    [["--svg", "--from", "3", "--to", "2"], "--to 2 is before --from 3"],
    [["--svg", "--from", "x"], '--from must be a number >= 0, not "x"'],
    [["--svg", "--value", "nope"], '--value must be JSON, such as 5 or "text", not nope'],
    [["--svg", "--value", "[1, 2.0]"], "--value: no message or read in this run contains [1,2.0]"],
  ])("rejects %p with a usage error", async (args, text) => {
    const maelstromRun = join(ROOT, "test/recorded/grid-5");
    const { exitCode, stderr } = await runEddy("", ["report", ...args, maelstromRun]);
    expect(exitCode).toBe(64);
    expect(stderr).toBe(`eddy report: ${text}\nTry: eddy report --help\n`);
  });
});
