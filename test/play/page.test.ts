import { beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { playHtml } from "../../src/play/play-page.ts";
import { readJournal } from "../../src/view/run/journal.ts";
import { makeRunView } from "../../src/view/run/run.ts";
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

  test("Escape closes Share or the help first, and then the details", async () => {
    const page = await open(SMALL);
    const popovers = page.locator(":popover-open");
    const details = page.locator(".panel.is-pinned");
    await page.getByRole("button", { name: "n0", exact: true }).click();
    for (const show of [() => toggle(page, "Share"), () => page.keyboard.press("?")]) {
      await show();
      expect(await popovers.count()).toBe(1);
      await page.keyboard.press("Escape");
      expect([await popovers.count(), await details.isVisible()]).toEqual([0, true]);
    }
    await page.keyboard.press("Escape");
    await details.waitFor({ state: "hidden" });
  });

  test("retries a change of the URL until the browser accepts it", async () => {
    const page = await open(SMALL);
    // Playback would cancel the retry, so pause it by seeking.
    await seek(page, 500);
    await page.waitForURL(/&at=500$/u);
    await page.evaluate(`{
      let refusals = 2;
      history.replaceState = () => {
        if (--refusals === 0) delete history.replaceState;
        throw new DOMException("Too many calls", "SecurityError");
      };
    }`);
    await seek(page, 700);
    await page.waitForURL(/&at=700$/u);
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
    expect(makeRunView(record, readJournal(stored)).messages).toEqual(messages);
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
