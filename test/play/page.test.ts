import { beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { playHtml } from "../../src/play/play-page.ts";
import { readJournal } from "../../src/view/run/journal.ts";
import { makeRun } from "../../src/view/run/run.ts";
import { hasBrowser } from "../support/browser.ts";
import { executable } from "../support/executable.ts";
import { sharedDirectory } from "../support/directory.ts";
import { outsideTimeLimit } from "../support/expected-text.ts";
import {
  SMALL,
  ready,
  readRecord,
  readMessages,
  readEvents,
  seek,
  applyAction,
  steps,
  toggle,
  readFragment,
  sharedPlayground,
} from "./page-driver.ts";

const HOSTILE = `</script><img src=x onerror="document.title='1'">it's`;

const directory = sharedDirectory();
const path = join(directory, "play.html");
beforeAll(() => writeFileSync(path, playHtml()));

test("the CSP of play.html allows only blob workers and the page's own script and style", () => {
  const html = playHtml();
  const policy = /http-equiv="Content-Security-Policy" content="([^"]*)"/u.exec(html)?.[1] ?? "";
  expect(policy).toMatch(
    /^default-src 'none'; script-src 'sha256-[^ ]+'; style-src 'sha256-[^ ]+'; worker-src blob:; base-uri 'none'; form-action 'none'$/u,
  );
  // The worker's source is embedded in a script element. An unescaped </script> would end that
  // element early, and <!-- would change how the browser parses the element.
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

describe.skipIf(!hasBrowser)("the web UI", () => {
  const open = sharedPlayground(path);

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
    // The message to n1 is drawn halfway between n0 and n1.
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
    // The kill reruns the experiment, and the page keeps following value 3 in the new run.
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

  test("drawing a line partitions the network, and a node's panel can heal the partition", async () => {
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
    // The page ignores the mouse click that ends a drag, but must still respond to the Enter key.
    await page.getByRole("button", { name: "n0", exact: true }).focus();
    await page.keyboard.press("Enter");
    await page.locator(".panel.is-pinned").waitFor();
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
    // `flood` sends fewer messages, but it loses values, so it is not marked as better.
    const marks = page.locator(".comparison tbody tr").first().locator(".is-better");
    expect(await marks.count()).toBe(0);
    // A single slider controls both runs.
    expect(await page.locator(".scrubber:visible").count()).toBe(1);
    await seek(page, 1234);
    const summaries = page.locator(".map-summary", { hasText: "broadcast by 1.234 s" });
    await summaries.nth(1).waitFor();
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

  test("the settings form reflects the URL, and editing the form reruns the experiment", async () => {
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
});
