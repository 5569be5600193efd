import { beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Page } from "playwright-core";
import { type RunRecord } from "../../src/tester/verdict/run-record.ts";
import { playHtml } from "../../src/play/play-page.ts";
import { readJournal } from "../../src/view/run/journal.ts";
import { type Message } from "../../src/view/run/messages.ts";
import { makeRun } from "../../src/view/run/run.ts";
import {
  hasBrowser,
  launchBrowser,
  accessibilityViolations,
  sharedPage,
  visibleSeconds,
  type DisplayOptions,
} from "../support/browser.ts";
import { executable } from "../support/executable.ts";
import { sharedDirectory } from "../support/directory.ts";
import { outsideTimeLimit } from "../support/expected-text.ts";

const HOSTILE = `</script><img src=x onerror="document.title='1'">it's`;

/** A small experiment: five nodes for three seconds. */
const SMALL =
  "strategy=flood&nodes=5&topology=grid&latency=50&distribution=constant&rate=10&time=3&recovery=1&seed=1";

const directory = sharedDirectory();
const path = join(directory, "play.html");
beforeAll(() => writeFileSync(path, playHtml()));

test("the CSP of play.html allows only its own hashed script and style, and blob workers", () => {
  const html = playHtml();
  const policy = /http-equiv="Content-Security-Policy" content="([^"]*)"/u.exec(html)?.[1] ?? "";
  expect(policy).toMatch(
    /^default-src 'none'; script-src 'sha256-[^ ]+'; style-src 'sha256-[^ ]+'; worker-src blob:; base-uri 'none'; form-action 'none'$/u,
  );
  // An unescaped </script> would cut the embedded worker short, and <!-- would change how it is parsed.
  const worker = /<script type="text\/plain" id="worker">([^]*?)<\/script>/u.exec(html)?.[1] ?? "";
  expect(worker.length).toBeGreaterThan(50_000);
  expect(worker).not.toContain("<!--");
});

test("play.html includes the licences of its bundled packages", () => {
  const licenses = /<script type="text\/plain" id="licenses">([^]*?)<\/script>/u.exec(
    playHtml(),
  )?.[1];
  expect(licenses).toContain("uplot:\n\nThe MIT License (MIT)\n\nCopyright (c)");
  expect(licenses).toContain("Mike Bostock");
});

/** Stores the latest worker message in `globalThis.workerMessage`. */
const SPY = `
  const { addEventListener } = Worker.prototype;
  Worker.prototype.addEventListener = function (name, listener, options) {
    const spy = (event) => { globalThis.workerMessage = event.data; listener(event); };
    addEventListener.call(this, name, spy, options);
  };`;

/** Waits until the latest run has been computed and rendered. */
async function ready(page: Page): Promise<void> {
  await page.waitForSelector('.sides:not([data-run="running"])[data-run]');
  await page.evaluate("new Promise(requestAnimationFrame)");
}

function readRecord(page: Page): Promise<RunRecord> {
  return page.evaluate("workerMessage.run.record");
}

function readMessages(page: Page): Promise<readonly Message[]> {
  return page.evaluate("workerMessage.run.messages");
}

/** Lists the network events of the displayed run up to `untilMs`. */
async function readEvents(page: Page, untilMs = Infinity): Promise<readonly string[]> {
  const messages = await readMessages(page);
  return messages.flatMap(({ src, dest, body, sendMs, endMs }) =>
    [sendMs, endMs]
      .filter((timeMs) => timeMs < untilMs)
      .map((timeMs) => `${timeMs} ${src} → ${dest} ${body}`),
  );
}

async function seek(page: Page, timeMs: number): Promise<void> {
  await page.locator(".scrubber").first().fill(`${timeMs}`);
}

/** Selects a node on the first map and clicks one of its actions. */
async function applyAction(page: Page, node: string, action: string): Promise<void> {
  await page.getByRole("button", { name: node, exact: true }).first().click();
  await page.locator(".panel.is-pinned").getByRole("button", { name: action }).click();
  await ready(page);
}

function steps(page: Page): Promise<string> {
  return page.locator(".steps textarea").inputValue();
}

/** Opens or closes a drawer. */
async function toggle(page: Page, name: "Settings" | "Share"): Promise<void> {
  await page.getByRole("button", { name, exact: true }).click();
}

function readFragment(page: Page): string {
  return new URL(page.url()).hash.slice(1).replace(/&at=\d+$/u, "");
}

test.skipIf(!hasBrowser)("play.html states its requirements in an outdated browser", async () => {
  await using browser = await launchBrowser();
  const page = await browser.newPage();
  await page.addInitScript("delete Map.prototype.getOrInsertComputed");
  await page.goto(`file://${path}`);
  await page.getByText("This page requires JavaScript and a browser from 2026 or later.").waitFor();
});

describe.skipIf(!hasBrowser)("the web UI", () => {
  const load = sharedPage(SPY);

  /** Opens the page and waits until the first run is rendered. */
  async function open(fragment: string, display?: DisplayOptions): Promise<Page> {
    const page = await load(`file://${path}#${fragment}`, display);
    await ready(page);
    return page;
  }

  test("a lesson can be completed with the keyboard alone", async () => {
    const page = await open("");
    expect(await page.locator(".verdict-line .badge").textContent()).toBe("Valid");
    await page.getByRole("button", { name: "Flooding" }).focus();
    await page.keyboard.press("Enter");
    await ready(page);
    expect(await page.locator(".verdict-line").isVisible()).toBe(false);
    expect(await page.locator(".answer").isVisible()).toBe(false);
    const guess = page.getByLabel("Your guess, messages");
    await guess.fill("8");
    await page.keyboard.press("Enter");
    expect(await page.locator(".verdict-line").isVisible()).toBe(true);
    expect(await page.evaluate("document.activeElement.className")).toBe("answer");
    expect(await page.locator(".grade").textContent()).toBe("Your guess of 8 messages is too low.");
    expect(await page.locator(".measured").textContent()).toContain("10 messages");
    await page.getByRole("button", { name: "n4", exact: true }).focus();
    await page.locator(".panel", { hasText: /n4 at .*has nothing/su }).waitFor();
    await page.keyboard.press("Enter");
    await page.getByLabel("Value to broadcast").press("Enter");
    await ready(page);
    expect(await page.locator(".answer").textContent()).toMatch(
      /^With your change20 messages\..*Without your change.*10 messages\./u,
    );
    expect(readFragment(page)).toStartWith("lesson=flood&strategy=flood&");
  });

  test("opening a link during playback seeks to its position, clamped to the end", async () => {
    const page = await open("");
    const now = page.locator(".now");
    for (const [atMs, shown] of [
      [4000, "4 s"],
      [9000, "4.743 s"],
    ] as const) {
      await page.evaluate(`location.hash = "time=3&recovery=2&at=${atMs}"`);
      await ready(page);
      expect([atMs, await now.textContent()]).toEqual([atMs, shown]);
      await page.getByRole("button", { name: "Play", exact: true }).click();
    }
  });

  test("lessons take part in the browser history, and each has its own undo stack", async () => {
    const page = await open("", { viewport: { width: 1280, height: 720 } });
    const lesson = page.getByLabel("Lesson", { exact: true });
    const undo = page.getByRole("button", { name: "Undo" });
    const measured = async (): Promise<string> => (await page.locator(".answer").innerText()) ?? "";
    await page.evaluate("scrollTo(0, 2000)");
    await lesson.selectOption("3. Flooding");
    await ready(page);
    expect(await page.evaluate("scrollY")).toBe(0);
    // Before the guess there is nothing to undo and no node to click.
    expect(await undo.isDisabled()).toBe(true);
    expect(await page.locator(".map-node:visible").count()).toBe(0);
    await page.getByLabel("Your guess, messages").fill("8");
    await page.keyboard.press("Enter");
    // Steps can still be added after playback has passed the time limit.
    await seek(page, 1500);
    await page.getByRole("button", { name: "n4", exact: true }).click();
    await page.getByRole("button", { name: "Broadcast here" }).click();
    await ready(page);
    expect(await page.locator(".now").textContent()).toBe("999 ms");
    expect(await measured()).toContain("20 messages");
    await undo.click();
    await ready(page);
    expect(await measured()).toContain("10 messages");
    expect(await undo.isDisabled()).toBe(true);
    await lesson.selectOption("Introduction");
    await ready(page);
    expect(await page.locator(".lesson").textContent()).toContain("This is called gossip");
    await page.goBack();
    await page.locator(".question", { hasText: "flood one value" }).waitFor();
    await page.getByTitle("Back to the start").click();
    await page.locator(".lesson", { hasText: "This is called gossip" }).waitFor();
  });

  test("shows details of nodes and messages selected by mouse or keyboard", async () => {
    const page = await open("lesson=flood&at=150");
    const panel = page.locator(".panel");
    const [n0, n1] = await Promise.all(
      ["n0", "n1"].map(async (name) => {
        const box = await page.getByRole("button", { name, exact: true }).boundingBox();
        return {
          x: (box?.x ?? 0) + (box?.width ?? 0) / 2,
          y: (box?.y ?? 0) + (box?.height ?? 0) / 2,
        };
      }),
    );
    if (n0 === undefined || n1 === undefined) throw new Error("Nodes not found");
    await page.mouse.move(n0.x, n0.y);
    await panel.filter({ hasText: /n0 at 150 ms.*has 1000\nmissing nothing$/su }).waitFor();
    // The message to n1 is halfway along the link.
    await page.mouse.click((n0.x + n1.x) / 2, n0.y);
    await panel.filter({ hasText: "n0 → n1: broadcast, sent at 100" }).waitFor();
    await page.getByRole("button", { name: "Drop this message" }).click();
    await ready(page);
    expect(await steps(page)).toBe("0s drop n0 to n1 broadcast 1\n100ms broadcast 1000 at n0");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("ArrowDown");
    await panel.filter({ hasText: /n1 at .*has nothing\nmissing 1000/su }).waitFor();
    await page.keyboard.press("Escape");
    await panel.waitFor({ state: "hidden" });
  });

  test("all panels fit in the viewport and share one playback position", async () => {
    const viewport = { width: 1280, height: 720 };
    const page = await open(SMALL, { viewport, reducedMotion: "no-preference" });
    expect(await page.getByRole("button", { name: "Pause", exact: true }).count()).toBe(1);
    const parts = [".lessons", ".verdict-line", ".map-frame", ".diagram-frame", ".strip", ".hint"];
    for (const part of parts) {
      const box = await page.locator(part).boundingBox();
      if (box === null) throw new Error(`${part} not found`);
      expect(Math.min(box.x, box.y)).toBeGreaterThanOrEqual(0);
      expect(box.x + box.width).toBeLessThanOrEqual(viewport.width);
      expect(box.y + box.height).toBeLessThanOrEqual(viewport.height);
      expect(Math.min(box.width, box.height)).toBeGreaterThan(part === ".map-frame" ? 250 : 15);
    }
    await seek(page, 1234);
    await page.getByRole("button", { name: "Play", exact: true }).waitFor();
    expect(await page.locator(".map-summary").textContent()).toContain("broadcast by 1.234 s");
    const diagram = await page.locator(".diagram-canvas").boundingBox();
    if (diagram === null) throw new Error("Diagram not found");
    // Pressing on the time axis seeks, and dragging scrubs.
    await page.mouse.move(diagram.x + 200, diagram.y + 10);
    await page.mouse.down();
    await page.mouse.move(diagram.x + 100, diagram.y + 10, { steps: 2 });
    await page.mouse.up();
    await page.locator(".now:not(:text('1.234 s'))").waitFor();
    const now = (await page.locator(".now").textContent()) ?? "";
    expect(await page.locator(".map-summary").textContent()).toContain(` ${now}.`);
    // A change made after playback has ended replays the run from the start.
    await page.locator(".scrubber").press("End");
    await toggle(page, "Settings");
    // Nodes must not move on the map while the run is replaced.
    await page.evaluate(`globalThis.positions = new Set();
      const sample = () => {
        positions.add(document.querySelector(".map-node")?.style.transform);
        requestAnimationFrame(sample);
      };
      sample();`);
    // It restarts even if the new run is longer, so that the old position is no longer the end.
    await page.getByRole("spinbutton", { name: "Time limit" }).fill("4");
    await page.keyboard.press("Enter");
    await page.locator(".now", { hasText: /^\d{1,3}(?:\.\d+)? ms$/u }).waitFor();
    expect(await page.getByRole("button", { name: "Pause", exact: true }).count()).toBe(1);
    expect(await page.evaluate("[...positions].filter(Boolean).length")).toBe(1);
  });

  test("dragging pans the diagram, and Ctrl+wheel zooms it", async () => {
    const page = await open(SMALL);
    const [from, to] = await visibleSeconds(page);
    const box = await page.locator(".diagram-canvas").boundingBox();
    if (box === null) throw new Error("Diagram not found");
    const now = await page.locator(".now").textContent();
    await page.mouse.move(box.x + box.width - 50, box.y + 60);
    await page.mouse.down();
    await page.mouse.move(box.x + box.width - 150, box.y + 60, { steps: 4 });
    await page.mouse.up();
    const [pannedFrom, pannedTo] = await visibleSeconds(page);
    expect(pannedFrom).toBeGreaterThan(from);
    expect(pannedTo - pannedFrom).toBeCloseTo(to - from, 2);
    // A drag must not count as a click, which would have moved the playback position.
    expect(await page.locator(".now").textContent()).toBe(now);
    await page.keyboard.down("Control");
    await page.mouse.wheel(0, -200);
    await page.keyboard.up("Control");
    const [zoomedFrom, zoomedTo] = await visibleSeconds(page);
    expect(zoomedTo - zoomedFrom).toBeLessThan((to - from) * 0.7);
  });

  test("killing a node leaves earlier events unchanged, and can be undone and redone", async () => {
    const page = await open(SMALL);
    const before = await readEvents(page);
    const fragment = readFragment(page);
    const untilThen = await readEvents(page, 1500);
    await page.getByPlaceholder("a value").fill("3");
    await page.keyboard.press("Enter");
    await page.locator(".caption", { hasText: "Value 3 reached" }).waitFor();
    await seek(page, 1500);
    await applyAction(page, "n2", "Kill");
    // The value is still being traced in the new run.
    await page.locator(".caption", { hasText: "n2 lost value 3 when killed." }).waitFor();
    expect(await steps(page)).toBe("1500ms kill n2");
    expect(readFragment(page)).toBe(`${fragment}&steps=1500ms+kill+n2`);
    expect(await readEvents(page)).not.toEqual(before);
    expect(untilThen.length).toBeGreaterThan(100);
    expect(await readEvents(page, 1500)).toEqual(untilThen);
    const record = await readRecord(page);
    expect(await page.locator(".map-summary").textContent()).toContain("n2 is down");
    await page.getByRole("button", { name: "Undo" }).click();
    await ready(page);
    expect([await readEvents(page), await steps(page)]).toEqual([before, ""]);
    expect(readFragment(page)).toBe(fragment);
    await page.keyboard.press("Control+Shift+Z");
    await ready(page);
    expect([await readRecord(page), await steps(page)]).toEqual([record, "1500ms kill n2"]);
  });

  test("HTML in a value is shown as text, and the copied command reproduces the run", async () => {
    const page = await open(`${SMALL}&faults=partition&interval=1`);
    await seek(page, 800);
    await page.getByRole("button", { name: "n3", exact: true }).click();
    await page.getByLabel("Value to broadcast").fill(HOSTILE);
    await page.getByRole("button", { name: "Broadcast here" }).click();
    await ready(page);
    await seek(page, 1200);
    await applyAction(page, "n1", "Pause");
    const record = await readRecord(page);
    const messages = await readMessages(page);
    expect(record.values.texts).toContain(JSON.stringify(HOSTILE));
    expect(await page.locator("img").count()).toBe(0);
    expect(await page.title()).not.toBe("1");

    await toggle(page, "Share");
    await page.getByRole("button", { name: "Copy command" }).click();
    await page.locator(".status", { hasText: "Command copied" }).waitFor();
    const command: string = await page.evaluate("navigator.clipboard.readText()");
    const shell = Bun.spawn(["sh", "-c", `eddy() { "${executable()}" "$@"; }\n${command}`], {
      cwd: directory,
      stdout: "pipe",
      stderr: "pipe",
    });
    // Undo the line wrapping of the terminal output.
    const output = (await new Response(shell.stdout).text()).replaceAll(/\s+/g, " ");
    expect(await shell.exited).toBe(record.verdict.validity === "valid" ? 0 : 1);
    const { headline, reasons, rows } = record.verdict;
    for (const text of [
      headline,
      ...reasons.map(({ text }) => text),
      ...rows.map(([, text]) => text),
    ]) {
      expect(output).toContain(text);
    }
    const stored = readFileSync(join(directory, "store/latest/journal.jsonl"), "utf8");
    expect(makeRun(record, readJournal(stored)).messages).toEqual(messages);
  });

  test("drawing a line partitions the network, and a node's panel can heal it", async () => {
    const page = await open(SMALL);
    await seek(page, 1000);
    const box = await page.locator(".map-frame").boundingBox();
    if (box === null) throw new Error("Map not found");
    const middle = box.x + box.width / 2;
    await page.mouse.move(middle - 30, box.y + 5);
    await page.mouse.down();
    await page.mouse.move(middle - 30, box.y + 100, { steps: 3 });
    expect(await page.locator(".map-node.is-cut-off").count()).toBe(2);
    await page.mouse.move(middle - 30, box.y + box.height - 5, { steps: 3 });
    await page.mouse.up();
    await ready(page);
    expect(await steps(page)).toBe("1s cut n0,n3 from rest");
    expect(await page.locator(".map-summary").textContent()).toContain(
      "n0 and n3 are partitioned from",
    );
    await seek(page, 2000);
    await applyAction(page, "n0", "Heal the network");
    expect(await steps(page)).toBe("1s cut n0,n3 from rest\n2s heal");
    await page.mouse.move(box.x + 5, box.y + 5);
    await page.mouse.down();
    await page.mouse.move(box.x + 5, box.y + box.height - 5, { steps: 3 });
    await page.mouse.up();
    expect(await page.locator(".status").textContent()).toContain("on the same side of that line");
    // A drag suppresses the mouse click that follows it, but not a keyboard activation.
    await page.getByRole("button", { name: "n0", exact: true }).focus();
    await page.keyboard.press("Enter");
    await page.locator(".panel.is-pinned").waitFor();
  });

  test("the progress bar advances while a run is computed", async () => {
    const page = await open(SMALL.replace("nodes=5", "nodes=25"));
    await page.evaluate(`globalThis.fractions = [];
      const bar = document.querySelector("progress");
      new MutationObserver(() => fractions.push(bar.position)).observe(bar, { attributes: true });`);
    await toggle(page, "Settings");
    await page.getByRole("spinbutton", { name: "Rate" }).fill("100");
    await page.keyboard.press("Enter");
    await ready(page);
    const fractions: number[] = await page.evaluate("fractions");
    expect(fractions.length).toBeGreaterThan(3);
    expect(fractions).toEqual(fractions.toSorted((a, b) => a - b));
    expect(fractions[0]).toBe(0);
    expect(fractions.at(-1)).toBeWithin(0.5, 1);
  });

  test("runs two strategies side by side with synchronised playback", async () => {
    const page = await open(`${SMALL}&steps=500ms+isolate+n4;+2s+heal`);
    await toggle(page, "Settings");
    await page.getByLabel("Compare with").selectOption("retry");
    await ready(page);
    expect(await page.locator(".side .verdict-line h2").allTextContents()).toEqual([
      "flood",
      "retry",
    ]);
    const badges = page.locator(".verdict-line .badge");
    expect(await badges.allTextContents()).toEqual(["Invalid", "Valid"]);
    // Flood sends fewer messages, but wins no column because it loses values.
    const marks = page.locator(".comparison tbody tr").first().locator(".is-better");
    expect(await marks.count()).toBe(0);
    // A single slider controls both runs.
    expect(await page.locator(".scrubber:visible").count()).toBe(1);
    await seek(page, 1234);
    const facts = page.locator(".map-summary", { hasText: "broadcast by 1.234 s" });
    await facts.nth(1).waitFor();
    await page.getByRole("button", { name: "Close Settings" }).click();
    await page.getByRole("button", { name: "Play", exact: true }).click();
    // During playback, both runs show the same time in every frame.
    const frames: string[][] = await page.evaluate(`new Promise((resolve) => {
      const seen = [];
      const sample = () => {
        const facts = [...document.querySelectorAll(".map-summary")];
        seen.push(facts.map(({ textContent }) => /(?:by|at) ([\\d.]+ m?s)/u.exec(textContent)?.[1]));
        if (seen.length < 8) requestAnimationFrame(sample);
        else resolve(seen);
      };
      requestAnimationFrame(sample);
    })`);
    expect(new Set(frames.map(([first]) => first)).size).toBeGreaterThan(3);
    expect(frames.filter(([first, second]) => first !== second)).toEqual([]);
    await page.getByRole("button", { name: "Pause", exact: true }).click();
    await page.getByPlaceholder("a value").first().fill("3");
    await page.keyboard.press("Enter");
    await page.locator(".caption", { hasText: "value 3" }).nth(1).waitFor();
    await page.getByRole("button", { name: "Play", exact: true }).click();
    await page.getByRole("button", { name: "n1", exact: true }).nth(1).click();
    await page.getByRole("button", { name: "Play", exact: true }).waitFor();
    await page.locator(".panel.is-pinned").waitFor();
  });

  test("the settings form reflects the URL, and editing it reruns the experiment", async () => {
    const page = await open(
      `${SMALL.replace("strategy=flood", "strategy=tree&fanout=2")}&rate=many`,
    );
    expect(await page.locator(".problems").textContent()).toBe(
      'Problem in the URL: rate must be a number from 0 to 1000, not "many".',
    );
    await toggle(page, "Settings");
    expect(await page.getByLabel("Fanout").first().inputValue()).toBe("2");
    await page.getByRole("combobox", { name: "Topology" }).selectOption("line");
    await ready(page);
    await page.getByRole("spinbutton", { name: "Rate" }).fill("7");
    await page.keyboard.press("Enter");
    await ready(page);
    expect(readFragment(page)).toBe(
      "strategy=tree&fanout=2&nodes=5&topology=line&latency=50&distribution=constant&rate=7&time=3&recovery=1&seed=1",
    );
    const topology =
      /"topology":(\{[^}]*\})/u.exec(
        (await readMessages(page)).map(({ body }) => body).join(),
      )?.[1] ?? "";
    expect(JSON.parse(topology)["n0"]).toEqual(["n1"]);
    await page.locator(".steps textarea").fill("1s kill n1\n2s fly n2");
    await page.keyboard.press("Control+Enter");
    expect(await page.locator("#steps-problem").textContent()).toContain("unknown action");
    await page.locator(".steps textarea").fill("4s heal");
    await page.keyboard.press("Control+Enter");
    await page
      .locator(".problems", {
        hasText: `Cannot run this experiment. ${outsideTimeLimit("4s heal", 3)}.`,
      })
      .waitFor();
  });

  test("fits a phone screen, and has no serious accessibility violations in either theme", async () => {
    const page = await open(`lesson=alone&${SMALL}&versus=tree&steps=1s+kill+n1`, {
      viewport: { width: 400, height: 800 },
    });
    const boxes = await Promise.all(
      [".map-frame", ".lessons", ".answer"].map((part) => page.locator(part).first().boundingBox()),
    );
    const [map, lessons, answer] = boxes.map((box) => box ?? { y: NaN, height: NaN });
    expect((map?.y ?? NaN) + (map?.height ?? NaN)).toBeLessThanOrEqual(lessons?.y ?? NaN);
    expect(answer?.y).toBeLessThan(800);
    await page.locator(".map-node").first().click();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(400);
    expect(await accessibilityViolations(page)).toEqual([]);
    await toggle(page, "Settings");
    await page.emulateMedia({ colorScheme: "dark" });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(400);
    expect(await accessibilityViolations(page)).toEqual([]);
  });
});
