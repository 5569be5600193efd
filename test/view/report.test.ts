import { beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Locator, type Page } from "playwright-core";
import { nodeNames } from "../../src/harness/workloads/test-options.ts";
import { toRunRecord, type RunRecord } from "../../src/harness/verdict/run-record.ts";
import { summarizeVerdict } from "../../src/harness/verdict/summary.ts";
import { checkHistory } from "../../src/harness/verdict/verdict.ts";
import { messagesCarrying, getPropagation } from "../../src/view/run/trace.ts";
import { reportHtml } from "../../src/view/report-page.ts";
import { parseShorthand } from "../harness/verdict/histories.ts";
import {
  hasBrowser,
  accessibilityViolations,
  sharedPage,
  visibleSeconds,
  type DisplayOptions,
} from "../support/browser.ts";
import { runEddy } from "../support/process.ts";
import { recordRun, type Recorded } from "../support/view-run.ts";
import { sharedDirectory } from "../support/directory.ts";
import { clientRequests } from "../../src/view/run/metrics.ts";
import { findValue } from "../../src/view/run/carried-values.ts";
import { formatTime } from "../../src/view/run/format.ts";

const MARKUP = '</script><img src=x onerror="document.title=1">';
const RUN = { end: "complete", judgedWith: {} } as const;
const RECORDED = join(import.meta.dir, "../recorded");

const directory = sharedDirectory();

const path = join(directory, "report.html");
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
  writeFileSync(path, renderReport({ ...recorded.record, name: MARKUP }));
});

function renderReport(record: RunRecord, { events } = recorded): string {
  const log = { time: 1234, event: "log", node: "n1", text: `\u001b[31m${MARKUP}\u001b[0m` };
  const logs = new TextEncoder().encode(JSON.stringify(log));
  return reportHtml({ record, journal: { bytes: encodeJournal(events), logs, omittedLines: 0 } });
}

function encodeJournal(events: Recorded["events"]): Uint8Array {
  const lines = events.map(({ timeMs, event, id, src, dest, type, text }) => {
    const head = { time: timeMs, event, id, src, dest, type };
    const body = event === "send" ? `,"body":${text}` : "";
    return `${JSON.stringify(head).slice(0, -1)}${body}}\n`;
  });
  return new TextEncoder().encode(lines.join(""));
}

/** Read skew: process 0 appends to keys 1 and 2, but process 1 sees only the append to key 1. */
function recordWithCycle(): RunRecord {
  const history = parseShorthand(`
    0 invoke txn [[:append 1 5] [:append 2 6]]
    1 invoke txn [[:r 1 nil] [:r 2 nil]]
    0 ok txn [[:append 1 5] [:append 2 6]]
    1 ok txn [[:r 1 [5]] [:r 2 nil]]`);
  const verdict = checkHistory(history, { workload: "txn-list-append" });
  return toRunRecord("a run", { run: RUN, history, verdict, summary: summarizeVerdict(verdict) });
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
  test("embeds node output as inert data, and allows only the report's own script to run", () => {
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
    expect(renderReport({ ...recorded.record, name: MARKUP })).toBe(readFileSync(path, "utf8"));
  });
});

/**
 * Drags horizontally across an element. `from` and `to` are fractions of the element's width.
 * Returns the time range that the diagram shows afterwards, in seconds.
 */
async function drag(
  page: Page,
  graphic: Locator,
  from: number,
  to: number,
): Promise<readonly [from: number, to: number]> {
  const box = await graphic.boundingBox();
  if (box === null) throw new Error("The element to drag in is not visible");
  const y = box.y + box.height / 2;
  await page.mouse.move(box.x + from * box.width, y);
  await page.mouse.down();
  await page.mouse.move(box.x + to * box.width, y, { steps: 4 });
  await page.mouse.up();
  return visibleSeconds(page);
}

describe.skipIf(!hasBrowser)("report.html in a browser", () => {
  const load = sharedPage();

  async function open(path: string, display?: DisplayOptions): Promise<Page> {
    const page = await load(`file://${path}`, display);
    await page.waitForSelector("html[data-ready]", { state: "attached" });
    return page;
  }

  test("the display options set the time range, event spacing and map layout", async () => {
    const page = await open(path);
    await page.getByRole("button", { name: "All messages" }).click();
    const displayOptions = page.getByRole("region", { name: "Display options" });
    await displayOptions.getByLabel("to", { exact: true }).fill("6");
    await displayOptions.getByLabel("from").fill("5");
    await displayOptions.getByLabel("from").press("Tab");
    expect(await visibleSeconds(page)).toEqual([5, 6]);
    await displayOptions.getByRole("button", { name: "Space events evenly" }).click();
    await page.getByText("Not to scale").waitFor();
    const node = page.getByRole("button", { name: /^n3\b/u });
    const before = await node.boundingBox();
    await displayOptions.getByLabel("Map layout").selectOption("circle");
    await page.evaluate("new Promise(requestAnimationFrame)");
    expect(await node.boundingBox()).not.toEqual(before);
  });

  test("works on a phone-sized screen, and is accessible in both themes", async () => {
    const page = await open(path, { viewport: { width: 400, height: 800 } });
    expect(await page.textContent("h1")).toBe(MARKUP);
    expect(await page.locator("img").count()).toBe(0);
    expect((await page.locator("h2").allTextContents()).slice(0, 4)).toEqual([
      "Event log",
      "Results",
      "Display options",
      "Charts",
    ]);
    await page.getByPlaceholder("Search").fill("n1 </SCRIPT>");
    const line = page.locator(".event-log li");
    await line.first().click();
    expect(await line.allTextContents()).toEqual([`1.228 sn1${MARKUP}`]);
    // The clock is redrawn on the next animation frame.
    await page.locator(".now", { hasText: "1.228 s" }).waitFor();
    expect(await line.first().getAttribute("class")).toBe("log is-expanded");
    await page.mouse.move(0, 0);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(400);
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await accessibilityViolations(page)).toEqual([]);
    }
    await page.fill('input[placeholder="a value"]', "3");
    await page.keyboard.press("Enter");
    await page.locator(".caption", { hasText: "value 3" }).waitFor();
    // Filter by one node, then clear the filter.
    await page.getByLabel("Filter by node").selectOption("n1");
    const all = page.getByRole("button", { name: "Show all nodes" });
    await all.click();
    await all.waitFor({ state: "hidden" });
  });

  test("dragging in a chart selects that time range", async () => {
    const page = await open(path);
    const chart = page.locator(".charts figure", { hasText: "Stable latency per value" });
    await chart.scrollIntoViewIfNeeded();
    const [from, to] = await drag(page, chart.locator(".u-over"), 0.25, 0.5);
    // The axis starts at 0 s, so the time at 50% of the width is twice the time at 25%.
    expect(from).toBeGreaterThan(1);
    expect(to).toBeCloseTo(2 * from, 1);
  });

  test("in the overview strip, dragging selects a time range, and clicking picks a value to trace", async () => {
    const page = await open(path);
    const strip = page.locator(".overview");
    const [from, to] = await drag(page, strip, 0.5, 0.7);
    const [nextFrom, nextTo] = await drag(page, strip, 0.8, 0.7);
    expect(nextFrom).toBeCloseTo(to, 1);
    expect(nextTo - nextFrom).toBeCloseTo((to - from) / 2, 1);
    await strip.click({ position: { x: 100, y: 40 } });
    await page.locator(".caption", { hasText: "value 0 " }).waitFor();
  });

  test("spaces events evenly only when the visible messages have no latency", async () => {
    const cut = { atMs: 0, action: "isolate", nodes: ["n1"] } as const;
    const scenario = [cut, { atMs: 500, action: "broadcast", value: 7, node: "n1" }] as const;
    const result = await recordRun(
      { latencyMs: 50, rate: 5, timeLimitSeconds: 2, scenario },
      "relay",
    );
    const target = join(directory, "cut.html");
    writeFileSync(target, renderReport(result.record, result));
    const page = await open(target);
    const note = page.locator(".diagram", { hasText: "Not to scale" });
    await page.fill('input[placeholder="a value"]', "7");
    await page.keyboard.press("Enter");
    // Wait for the next frame, in which the page redraws. Until then, a "Not to scale" note could
    // be left over from the previously traced value.
    await page.evaluate("new Promise(requestAnimationFrame)");
    await note.waitFor();
    // The messages that carry the value have no latency. The cursor still moves during playback,
    // because playback starts just before the first message.
    const now = page.locator(".now");
    const end = (await now.textContent()) ?? "";
    const played = page.evaluate(`new Promise((resolve) => {
      const now = document.querySelector(".now");
      new MutationObserver(() => resolve(now.textContent)).observe(now, { childList: true });
    })`);
    await page.getByRole("button", { name: "Play", exact: true }).click();
    expect(await played).not.toBe(end);
    await page.locator(".now", { hasText: end }).waitFor();
    await page.getByRole("button", { name: "All messages" }).click();
    await note.waitFor({ state: "hidden" });
  });

  test("a value containing markup can be traced and is shown as text everywhere", async () => {
    const value = JSON.stringify(`${MARKUP}<!--\u2028`);
    const body = { type: "broadcast", message: JSON.parse(value) };
    const [first] = recorded.events;
    if (first === undefined) throw new Error("The run has no events");
    const sent = { ...first, timeMs: 2000, id: -1, src: "n1", dest: "n2", type: MARKUP, body };
    const events = [
      ...recorded.events,
      { ...sent, event: "send" as const, text: JSON.stringify(body) },
      { ...sent, event: "recv" as const, timeMs: 2050 },
    ];
    const suspects = [
      { id: "phantom", name: "phantom", explanation: MARKUP, values: [value] },
    ] as const;
    const { record } = recorded;
    const editedRecord = { ...record, verdict: { ...record.verdict, remarks: [MARKUP], suspects } };
    const target = join(directory, "hostile.html");
    writeFileSync(target, renderReport(editedRecord, { ...recorded, events }));
    const page = await open(target);
    await page.click(".suspect .link");
    await page.locator(".caption", { hasText: "No client ever broadcast value" }).waitFor();
    await page.keyboard.press("ArrowLeft");
    await page.locator(".panel", { hasText: "</script><img src=x" }).waitFor();
    expect(await page.textContent(".legend")).toContain(MARKUP);
    expect(await page.locator("img").count()).toBe(0);
    expect(await page.title()).not.toBe("1");
  });

  test("the report of an invalid run initially traces the first lost value, whose messages are visible without scrolling", async () => {
    const options = { nodes: nodeNames(5), latencyMs: 50, rate: 20, timeLimitSeconds: 4, seed: 1 };
    const faults = ["partition"] as const;
    const lossy = await recordRun({ ...options, faults, nemesisIntervalSeconds: 1 }, "relay");
    const { record, run } = lossy;
    const [lost = ""] = record.verdict.suspects.find(({ id }) => id === "lost")?.values ?? [];
    const target = join(directory, "lost.html");
    writeFileSync(target, renderReport(record, lossy));
    const page = await open(target);
    const caption = page.locator(".caption");
    expect(await caption.textContent()).toMatch(
      new RegExp(`^(n.* never|Only n.*) received value ${lost}: .*dropped`, "u"),
    );
    // The cursor starts after the value has stopped spreading, so the map shows which nodes got it.
    expect(await page.locator(".map-summary").textContent()).toMatch(
      new RegExp(`^Value ${lost} is on [1-4] of 5 nodes at `, "u"),
    );
    for (const part of [caption, page.locator(".diagram-frame"), page.locator(".map-frame")]) {
      const { y, height } = (await part.boundingBox()) ?? { y: Infinity, height: 0 };
      expect(y + height).toBeLessThan(720);
    }
    const [from, to] = await visibleSeconds(page);
    const carriers = messagesCarrying(run, findValue(run, lost) ?? -1);
    expect(carriers.length).toBeGreaterThan(2);
    // The event log also lists when each node got the value, for users who cannot see the diagram.
    const { changes } = getPropagation(run, findValue(run, lost));
    expect(await page.locator(".event-log .change").allTextContents()).toEqual(
      changes.map(({ node, timeMs }) => `${formatTime(timeMs)}${node}has value ${lost}`),
    );
    for (const message of carriers) {
      expect(message.sendMs / 1000).toBeWithin(from - 0.001, to + 0.001);
      expect(message.endMs / 1000).toBeWithin(from - 0.001, to + 0.001);
    }
  });

  test("the top of the report shows why a node crashed, and shows a caveat if no fault took effect", async () => {
    const { record } = recorded;
    const noise = Array.from({ length: 30 }, (_, index) => `  line ${index}`);
    const trace = ["  panic: the reason", "  goroutine 1 [running]:", "  main.main()"];
    const stopped = ["Node n0 exited.", ...noise, ...trace, ...noise].join("\n");
    const values = Array.from({ length: 2020 }, (_, index) => `${index}`);
    const suspects = [{ id: "stale", name: "stale", explanation: "", values }] as const;
    const verdict = { ...record.verdict, suspects, hadOnlyNoOpFaults: true };
    const target = join(directory, "crash.html");
    writeFileSync(target, renderReport({ ...record, stopped, verdict }));
    const page = await open(target);
    expect(await page.textContent(".verdict-line .caveat")).toBe("No fault took effect");
    expect(await page.textContent(".error-output mark")).toBe("  panic: the reason");
    const box = await page.locator(".error-output").boundingBox();
    const reason = await page.locator(".error-output mark").boundingBox();
    expect((reason?.y ?? NaN) - (box?.y ?? NaN)).toBeWithin(0, (box?.height ?? NaN) / 2);
    // A long list of suspect values is revealed in batches, and a button says how many remain.
    const more = page.locator(".suspect button:not(.link)");
    await more.click();
    expect(await more.textContent()).toBe("and 4 more");
  });

  test("an error reply that contains markup is quoted as text", async () => {
    const exceptions = [
      { reason: MARKUP, nodes: ["n0"], timeMs: 0, isUntraced: true, errorCode: 13 },
    ];
    const history = parseShorthand("0 does broadcast 0\n0 does read []");
    const verdict = checkHistory(history, { workload: "broadcast", exceptions });
    const summary = summarizeVerdict(verdict);
    const target = join(directory, "error-reply.html");
    writeFileSync(
      target,
      renderReport(toRunRecord("a run", { run: RUN, history, verdict, summary })),
    );
    const page = await open(target);
    expect(await page.locator(".verdict pre").allTextContents()).toContain(
      `n0 replied to a peer with error 13 (crash): ${MARKUP}`,
    );
    expect(await page.locator("img").count()).toBe(0);
  });

  test("renders a counter history that has no journal, node names or values", async () => {
    const history = parseShorthand(
      "0 invoke add 4 \n 0 ok add 4 \n 0 invoke read nil \n 0 ok read 4",
    );
    const verdict = checkHistory(history, { workload: "g-counter" });
    const record = toRunRecord("a run", {
      run: RUN,
      history,
      verdict,
      summary: summarizeVerdict(verdict),
    });
    const target = join(directory, "counter.html");
    writeFileSync(target, reportHtml({ record, journal: undefined }));
    const page = await open(target);
    expect(await page.locator(".badge").textContent()).toBe("Valid");
    expect(await page.locator(".charts h3").count()).toBe(0);
  });

  test("the report of a run without broadcast values initially shows the failing operations", async () => {
    const options = { nodes: nodeNames(3), latencyMs: 20, rate: 20, timeLimitSeconds: 3, seed: 1 };
    const echoes = await recordRun({ ...options, workload: "echo" }, "local");
    const { record, run } = echoes;
    const cycleReason = "G0: two transactions\nT1 = write\nT2 = write";
    const [first] = clientRequests(run);
    if (first === undefined) throw new Error("The run has no client requests");
    const { message, latencyMs = NaN } = first;
    const failingOperation = { f: "echo", node: message.dest, startMs: message.sendMs };
    const reasons = [
      { text: "2 replies are wrong", operations: [] },
      { text: "n1 echoed the wrong text", operations: [failingOperation] },
      { text: cycleReason, operations: [] },
    ];
    const repeat = "eddy test --virtual -w echo --seed 1";
    const editedRecord = { ...record, repeat, verdict: { ...record.verdict, reasons } };
    const target = join(directory, "echo.html");
    writeFileSync(target, renderReport(editedRecord, echoes));
    const page = await open(target);
    const charts = page.locator(".charts h3");
    expect(await charts.allTextContents()).toEqual(["Request latency"]);
    expect(await page.locator(".reasons li").nth(2).innerText()).toBe(cycleReason);
    expect(await page.getByPlaceholder("a value").count()).toBe(0);
    expect(await page.locator(".strip > .note:first-of-type").allTextContents()).toEqual([
      "messages",
    ]);
    expect(await page.locator(".chip[aria-pressed=true]").allTextContents()).toContain("echo");
    // The cursor starts at the end of the failing operation.
    const endTime = formatTime(message.sendMs + latencyMs);
    expect(await page.locator(".now").textContent()).toBe(endTime);
    const caption = page.locator(".caption", { hasText: "n1 echoed the wrong text" });
    expect(await caption.getByRole("button").count()).toBe(0);
    await page.getByRole("button", { name: "All messages" }).click();
    await caption.getByRole("button").click();
    await page.locator("[aria-pressed=false]", { hasText: "All messages" }).waitFor();
    // The map is hidden because the nodes exchange no messages with each other.
    expect(await page.locator(".map-frame").isVisible()).toBe(false);
    await page.getByRole("button", { name: "Copy the command" }).click();
    await page.locator(".reproduce", { hasText: "Copied." }).waitFor();
    expect(await page.evaluate<string>("navigator.clipboard.readText()")).toBe(repeat);
  });

  test("draws a dependency cycle with an arrow from each transaction to the next", async () => {
    const target = join(directory, "cycle.html");
    writeFileSync(target, reportHtml({ record: recordWithCycle(), journal: undefined }));
    const page = await open(target);
    const graphic = page.locator(".reasons li:first-child svg.cycle");
    expect(await graphic.locator("text").allTextContents()).toEqual([
      "process 0",
      "process 1",
      "T1",
      "wr key 1: 5",
      "T2",
      "rw key 2: 6",
    ]);
    const boxes = await graphic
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
    const paths = await graphic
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

  test("the report of a Maelstrom run says which of its parts are missing for lack of a journal.jsonl", async () => {
    const target = join(directory, "maelstrom.html");
    const report = await runEddy("", [
      "report",
      "-o",
      target,
      join(RECORDED, "tree4-25-partition"),
    ]);
    expect([report.exitCode, report.stdout]).toEqual([0, `${target}\n`]);
    const page = await open(target);
    expect(await page.textContent("main")).toContain("need a readable journal.jsonl");
    expect(await page.locator(".event-log").count()).toBe(0);
    expect(await page.textContent(".caption")).toBe(
      "Value 1 was not seen on 22 of 25 nodes at the end.",
    );
    expect(await page.locator(".strip > .note:first-of-type").allTextContents()).toEqual([
      "values",
    ]);
    expect(await page.locator(".charts figure").count()).toBeGreaterThanOrEqual(2);
  });
});
