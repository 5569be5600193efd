import { beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Locator, type Page } from "playwright-core";
import { nodeNames } from "../../src/tester/workloads/test-options.ts";
import { summaryOf, judge, recordOf } from "../../src/tester/tester.ts";
import { type RunRecord } from "../../src/tester/verdict/run-record.ts";
import { messagesWith, spreadOf } from "../../src/view/run/way.ts";
import { reportHtml } from "../../src/view/report-page.ts";
import { historyOf } from "../tester/verdict/histories.ts";
import {
  hasBrowser,
  seriousFindings,
  sharedPage,
  shownSeconds,
  type Sight,
} from "../support/browser.ts";
import { play } from "../support/process.ts";
import { recordRun, type Recorded } from "../support/view-run.ts";
import { sharedFolder } from "../support/folder.ts";
import { requestsOf } from "../../src/view/run/figures.ts";
import { findValue } from "../../src/view/run/carried-values.ts";
import { timeText } from "../../src/view/run/words.ts";

const HOSTILE = '</script><img src=x onerror="document.title=1">';
const RUN = { end: "complete", judgedWith: {} } as const;
const RECORDED = join(import.meta.dir, "../recorded");

const folder = sharedFolder();

const path = join(folder, "report.html");
let recorded: Recorded;

// Most tests share one report, whose run name is an HTML injection attempt.
beforeAll(async () => {
  recorded = await recordRun(
    {
      nodes: nodeNames(5),
      latencyMs: 50,
      rate: 20,
      timeLimitSeconds: 6,
      faults: ["partition", "kill"],
      nemesisIntervalSeconds: 2,
      seed: 1,
    },
    "tree",
  );
  writeFileSync(path, pageOf({ ...recorded.record, name: HOSTILE }));
});

function pageOf(record: RunRecord, { events } = recorded): string {
  const log = { time: 1234, event: "log", node: "n1", text: `\u001b[31m${HOSTILE}\u001b[0m` };
  const logs = new TextEncoder().encode(JSON.stringify(log));
  return reportHtml({ record, journal: { bytes: journalOf(events), logs, leftOut: 0 } });
}

function journalOf(events: Recorded["events"]): Uint8Array {
  const lines = events.map(({ timeMs, event, id, src, dest, type, text }) => {
    const head = { time: timeMs, event, id, src, dest, type };
    const body = event === "send" ? `,"body":${text}` : "";
    return `${JSON.stringify(head).slice(0, -1)}${body}}\n`;
  });
  return new TextEncoder().encode(lines.join(""));
}

/** Read skew: process 1 sees process 0's append to key 1, but not its append to key 2. */
function recordWithCycle(): RunRecord {
  const history = historyOf(`
    0 invoke txn [[:append 1 5] [:append 2 6]]
    1 invoke txn [[:r 1 nil] [:r 2 nil]]
    0 ok txn [[:append 1 5] [:append 2 6]]
    1 ok txn [[:r 1 [5]] [:r 2 nil]]`);
  const verdict = judge(history, { workload: "txn-list-append" });
  return recordOf("a run", { run: RUN, history, verdict, summary: summaryOf(verdict) });
}

test("the run record includes each reported dependency cycle", () => {
  const [reason] = recordWithCycle().verdict.reasons;
  expect(reason?.cycle).toEqual([
    { process: 0, from: 0, to: 2, reason: "wr key 1: 5" },
    { process: 1, from: 1, to: 3, reason: "rw key 2: 6" },
  ]);
  expect(reason?.operations.map(({ f }) => f)).toEqual(["txn", "txn"]);
});

describe("report.html", () => {
  test("embeds node output as inert data and allows its own script by hash", () => {
    const html = readFileSync(path, "utf8");
    expect(html).not.toContain("<img");
    const policy = /http-equiv="Content-Security-Policy" content="([^"]*)"/u.exec(html)?.[1] ?? "";
    expect(policy).toStartWith("default-src 'none'; script-src 'sha256-");
    expect(policy).not.toContain("unsafe");
    const script = /<script type="module">([^]*)<\/script>\n<\/body>/u.exec(html)?.[1] ?? "";
    const hash = new Bun.CryptoHasher("sha256").update(script).digest("base64");
    expect(policy).toContain(`script-src 'sha256-${hash}'`);
  });

  test("is reproducible byte for byte", () => {
    expect(pageOf({ ...recorded.record, name: HOSTILE })).toBe(readFileSync(path, "utf8"));
  });
});

/** Drags between two fractions of an element's width, and returns the diagram's new range in seconds. */
async function drag(
  page: Page,
  picture: Locator,
  from: number,
  to: number,
): Promise<readonly [from: number, to: number]> {
  const box = await picture.boundingBox();
  if (box === null) throw new Error("The element to drag in is not visible");
  const y = box.y + box.height / 2;
  await page.mouse.move(box.x + from * box.width, y);
  await page.mouse.down();
  await page.mouse.move(box.x + to * box.width, y, { steps: 4 });
  await page.mouse.up();
  return shownSeconds(page);
}

describe.skipIf(!hasBrowser)("report.html in a browser", () => {
  const load = sharedPage();

  async function open(path: string, sight?: Sight): Promise<Page> {
    const opened = await load(`file://${path}`, sight);
    await opened.waitForSelector("html[data-ready]", { state: "attached" });
    return opened;
  }

  test("the display options set the time range, event spacing and map layout", async () => {
    const page = await open(path);
    await page.getByRole("button", { name: "All messages" }).click();
    const closer = page.getByRole("region", { name: "Display options" });
    await closer.getByLabel("to", { exact: true }).fill("6");
    await closer.getByLabel("from").fill("5");
    await closer.getByLabel("from").press("Tab");
    expect(await shownSeconds(page)).toEqual([5, 6]);
    await closer.getByRole("button", { name: "Space events evenly" }).click();
    await page.getByText("Not to scale").waitFor();
    const node = page.getByRole("button", { name: /^n3\b/u });
    const before = await node.boundingBox();
    await closer.getByLabel("Map layout").selectOption("circle");
    await page.evaluate("new Promise(requestAnimationFrame)");
    expect(await node.boundingBox()).not.toEqual(before);
  });

  test("loads without errors or network requests, and is accessible on a phone in both themes", async () => {
    const opened = await open(path, { viewport: { width: 400, height: 800 } });
    expect(await opened.textContent("h1")).toBe(HOSTILE);
    expect(await opened.locator("img").count()).toBe(0);
    expect((await opened.locator("h2").allTextContents()).slice(0, 4)).toEqual([
      "Event log",
      "Results",
      "Display options",
      "Charts",
    ]);
    await opened.getByPlaceholder("Search").fill("n1 </SCRIPT>");
    const line = opened.locator(".lines li");
    await line.first().click();
    expect(await line.allTextContents()).toEqual([`1.228 sn1${HOSTILE}`]);
    expect(await opened.locator(".now").textContent()).toBe("1.228 s");
    await opened.mouse.move(0, 0);
    expect(await opened.evaluate("document.documentElement.scrollWidth")).toBe(400);
    for (const colorScheme of ["light", "dark"] as const) {
      await opened.emulateMedia({ colorScheme });
      expect(await seriousFindings(opened)).toEqual([]);
    }
    await opened.fill('input[placeholder="a value"]', "3");
    await opened.keyboard.press("Enter");
    await opened.locator(".way", { hasText: "alue 3" }).waitFor();
    // Filter by one node, then clear the filter.
    await opened.getByLabel("Filter by node").selectOption("n1");
    const all = opened.getByRole("button", { name: "Show all nodes" });
    await all.click();
    await all.waitFor({ state: "hidden" });
  });

  test("dragging in a chart selects that time range", async () => {
    const opened = await open(path);
    const chart = opened.locator(".charts figure", { hasText: "Stable latency" });
    await chart.scrollIntoViewIfNeeded();
    const [from, to] = await drag(opened, chart.locator(".u-over"), 0.25, 0.5);
    // The axis starts at 0 s.
    expect(from).toBeGreaterThan(1);
    expect(to).toBeCloseTo(2 * from, 1);
  });

  test("in the overview strip, dragging selects a range and clicking traces a value", async () => {
    const opened = await open(path);
    const strip = opened.locator(".whole");
    const [from, to] = await drag(opened, strip, 0.5, 0.7);
    const [nextFrom, nextTo] = await drag(opened, strip, 0.8, 0.7);
    expect(nextFrom).toBeCloseTo(to, 1);
    expect(nextTo - nextFrom).toBeCloseTo((to - from) / 2, 1);
    await strip.click({ position: { x: 100, y: 40 } });
    await opened.locator(".way", { hasText: "alue 0 " }).waitFor();
  });

  test("spaces events evenly only when their hops take no time", async () => {
    const cut = { atMs: 0, action: "isolate", nodes: ["n1"] } as const;
    const scenario = [cut, { atMs: 500, action: "broadcast", value: 7, node: "n1" }] as const;
    const made = await recordRun(
      { latencyMs: 50, rate: 5, timeLimitSeconds: 2, scenario },
      "relay",
    );
    const target = join(folder, "cut.html");
    writeFileSync(target, pageOf(made.record, made));
    const opened = await open(target);
    const note = opened.locator(".diagram", { hasText: "Not to scale" });
    await opened.fill('input[placeholder="a value"]', "7");
    await opened.keyboard.press("Enter");
    await note.waitFor();
    // Even an instantaneous trace can be played, because playback starts just before it.
    const now = opened.locator(".now");
    const end = (await now.textContent()) ?? "";
    const played = opened.evaluate(`new Promise((resolve) => {
      const now = document.querySelector(".now");
      new MutationObserver(() => resolve(now.textContent)).observe(now, { childList: true });
    })`);
    await opened.getByRole("button", { name: "Play", exact: true }).click();
    expect(await played).not.toBe(end);
    await opened.locator(".now", { hasText: end }).waitFor();
    await opened.getByRole("button", { name: "All messages" }).click();
    await note.waitFor({ state: "hidden" });
  });

  test("a value containing markup can be traced and is shown as text everywhere", async () => {
    const value = JSON.stringify(`${HOSTILE}<!--\u2028`);
    const body = { type: "broadcast", message: JSON.parse(value) };
    const [first] = recorded.events;
    if (first === undefined) throw new Error("The run has no events");
    const sent = { ...first, timeMs: 2000, id: -1, src: "n1", dest: "n2", type: HOSTILE, body };
    const events = [
      ...recorded.events,
      { ...sent, event: "send" as const, text: JSON.stringify(body) },
      { ...sent, event: "recv" as const, timeMs: 2050 },
    ];
    const suspects = [{ name: "phantom", explanation: HOSTILE, values: [value] }];
    const { record } = recorded;
    const shown = { ...record, verdict: { ...record.verdict, remarks: [HOSTILE], suspects } };
    const target = join(folder, "hostile.html");
    writeFileSync(target, pageOf(shown, { ...recorded, events }));
    const opened = await open(target);
    await opened.click(".suspect .link");
    await opened.locator(".way", { hasText: "No client broadcast value" }).waitFor();
    await opened.keyboard.press("ArrowLeft");
    await opened.locator(".panel", { hasText: "</script><img src=x" }).waitFor();
    expect(await opened.textContent(".legend")).toContain(HOSTILE);
    expect(await opened.locator("img").count()).toBe(0);
    expect(await opened.title()).not.toBe("1");
  });

  test("an invalid run opens on the full trace of its first lost value, above the fold", async () => {
    const given = { nodes: nodeNames(5), latencyMs: 50, rate: 20, timeLimitSeconds: 4, seed: 1 };
    const faults = ["partition"] as const;
    const lossy = await recordRun({ ...given, faults, nemesisIntervalSeconds: 1 }, "relay");
    const { record, run } = lossy;
    const [lost = ""] = record.verdict.suspects.find(({ name }) => name === "lost")?.values ?? [];
    const target = join(folder, "lost.html");
    writeFileSync(target, pageOf(record, lossy));
    const opened = await open(target);
    const way = opened.locator(".way");
    expect(await way.textContent()).toMatch(
      new RegExp(`^(n.* never|Only n.*) received value ${lost}: .*dropped`, "u"),
    );
    // The cursor starts at the end of the trace, so the map shows which nodes have the value.
    expect(await opened.locator(".map-facts").textContent()).toMatch(
      new RegExp(`^Value ${lost} is on [1-4] of 5 nodes at `, "u"),
    );
    for (const part of [way, opened.locator(".diagram-frame"), opened.locator(".map-frame")]) {
      const { y, height } = (await part.boundingBox()) ?? { y: Infinity, height: 0 };
      expect(y + height).toBeLessThan(720);
    }
    const [from, to] = await shownSeconds(opened);
    const carriers = messagesWith(run, findValue(run, lost) ?? -1);
    expect(carriers.length).toBeGreaterThan(2);
    // The event log also lists when each node got it, for users who cannot see the diagram.
    const { moments } = spreadOf(run, findValue(run, lost));
    expect(await opened.locator(".lines .moment").allTextContents()).toEqual(
      moments.map(({ node, timeMs }) => `${timeText(timeMs)}${node}has value ${lost}`),
    );
    for (const message of carriers) {
      expect(message.sendMs / 1000).toBeWithin(from - 0.001, to + 0.001);
      expect(message.endMs / 1000).toBeWithin(from - 0.001, to + 0.001);
    }
  });

  test("renders a counter history that has no journal, node names or values", async () => {
    const history = historyOf("0 invoke add 4 \n 0 ok add 4 \n 0 invoke read nil \n 0 ok read 4");
    const verdict = judge(history, { workload: "g-counter" });
    const record = recordOf("a run", { run: RUN, history, verdict, summary: summaryOf(verdict) });
    const target = join(folder, "counter.html");
    writeFileSync(target, reportHtml({ record, journal: undefined }));
    const opened = await open(target);
    expect(await opened.locator(".badge").textContent()).toBe("Valid");
    expect(await opened.locator(".charts h3").count()).toBe(0);
  });

  test("a workload without values opens on the failing operations", async () => {
    const given = { nodes: nodeNames(3), latencyMs: 20, rate: 20, timeLimitSeconds: 3, seed: 1 };
    const echoes = await recordRun({ ...given, workload: "echo" }, "local");
    const { record, run } = echoes;
    const story = "G0: two transactions\nT1 = write\nT2 = write";
    const [first] = requestsOf(run);
    if (first === undefined) throw new Error("The run has no client requests");
    const { message, latencyMs = NaN } = first;
    const wrong = { f: "echo", node: message.dest, startMs: message.sendMs };
    const reasons = [
      { text: "2 replies are wrong", operations: [] },
      { text: "n1 echoed the wrong text", operations: [wrong] },
      { text: story, operations: [] },
    ];
    const repeat = "eddy test --virtual -w echo --seed 1";
    const shown = { ...record, repeat, verdict: { ...record.verdict, reasons } };
    const target = join(folder, "echo.html");
    writeFileSync(target, pageOf(shown, echoes));
    const opened = await open(target);
    const charts = opened.locator(".charts h3");
    expect(await charts.allTextContents()).toEqual(["Request latency"]);
    expect(await opened.locator(".reasons li").nth(2).innerText()).toBe(story);
    expect(await opened.getByPlaceholder("a value").count()).toBe(0);
    expect(await opened.locator(".strip > .note:first-of-type").allTextContents()).toEqual([
      "messages",
    ]);
    expect(await opened.locator(".chip[aria-pressed=true]").allTextContents()).toContain("echo");
    // The cursor starts at the end of the first operation that a reason cites.
    const endMs = timeText(message.sendMs + latencyMs);
    expect(await opened.locator(".now").textContent()).toBe(endMs);
    const way = opened.locator(".way", { hasText: "n1 echoed the wrong text" });
    expect(await way.getByRole("button").count()).toBe(0);
    await opened.getByRole("button", { name: "All messages" }).click();
    await way.getByRole("button").click();
    await opened.locator("[aria-pressed=false]", { hasText: "All messages" }).waitFor();
    // The map is hidden because the nodes exchange no messages with each other.
    expect(await opened.locator(".map-frame").isVisible()).toBe(false);
    await opened.getByRole("button", { name: "Copy the command" }).click();
    await opened.locator(".repetition", { hasText: "Copied." }).waitFor();
    expect(await opened.evaluate<string>("navigator.clipboard.readText()")).toBe(repeat);
  });

  test("draws a dependency cycle with an arrow from each transaction to the next", async () => {
    const target = join(folder, "cycle.html");
    writeFileSync(target, reportHtml({ record: recordWithCycle(), journal: undefined }));
    const opened = await open(target);
    const picture = opened.locator(".reasons li:first-child svg.cycle");
    expect(await picture.locator("text").allTextContents()).toEqual([
      "process 0",
      "process 1",
      "T1",
      "wr key 1: 5",
      "T2",
      "rw key 2: 6",
    ]);
    const boxes = await picture
      .locator("rect")
      .evaluateAll((all) =>
        all.map((box) =>
          ["x", "y", "width", "height"].map((name) => Number(box.getAttribute(name))),
        ),
      );
    const boxAt = (x = 0, y = 0): number =>
      boxes.findIndex(([left = 0, top = 0, width = 0, height = 0]) => {
        return left <= x && x <= left + width && top <= y && y <= top + height;
      });
    const paths = await picture
      .locator("path[marker-end]")
      .evaluateAll((all) => all.map((path) => `${path.getAttribute("d")}`));
    const ends = paths.map((path) => {
      const numbers = path.match(/[\d.]+/gu)?.map(Number) ?? [];
      return [boxAt(numbers[0], numbers[1]), boxAt(numbers.at(-2), numbers.at(-1))];
    });
    expect(ends).toEqual([
      [0, 1],
      [1, 0],
    ]);
  });

  test("a report of a Maelstrom run explains which parts need a journal", async () => {
    const target = join(folder, "maelstrom.html");
    const report = await play("", ["report", "-o", target, join(RECORDED, "tree4-25-partition")]);
    expect([report.exitCode, report.stdout]).toEqual([0, `${target}\n`]);
    const opened = await open(target);
    expect(await opened.textContent("main")).toContain("need a readable journal.jsonl");
    expect(await opened.textContent(".way")).toBe(
      "Only worker 2, worker 9 and worker 12 received value 1.",
    );
    expect(await opened.locator(".strip > .note:first-of-type").allTextContents()).toEqual([
      "values",
    ]);
    expect(await opened.locator(".charts figure").count()).toBeGreaterThanOrEqual(2);
  });
});
