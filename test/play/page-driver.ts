/** Drives play.html in a browser. */

import { type Page } from "playwright-core";
import { type RunRecord } from "../../src/harness/verdict/run-record.ts";
import { type Message } from "../../src/view/run/messages.ts";
import { sharedPage, type DisplayOptions } from "../support/browser.ts";

/** A small experiment: five nodes for three seconds. */
export const SMALL: string =
  "strategy=flood&nodes=5&topology=grid&latency=50&distribution=constant&rate=10&time=3&recovery=1&seed=1";

/**
 * A script to inject into the page. It stores the latest message from the web worker in
 * `globalThis.workerMessage`.
 */
const SPY = `
  const { addEventListener } = Worker.prototype;
  Worker.prototype.addEventListener = function (name, listener, options) {
    const spy = (event) => { globalThis.workerMessage = event.data; listener(event); };
    addEventListener.call(this, name, spy, options);
  };`;

/** Waits until the latest run has been computed and rendered. */
export async function ready(page: Page): Promise<void> {
  await page.waitForSelector('.sides:not([data-run="running"])[data-run]');
  await page.evaluate("new Promise(requestAnimationFrame)");
}

export function readRecord(page: Page): Promise<RunRecord> {
  return page.evaluate("workerMessage.run.record");
}

export function readMessages(page: Page): Promise<readonly Message[]> {
  return page.evaluate("workerMessage.run.messages");
}

/** Lists the network events of the displayed run up to `untilMs`. */
export async function readEvents(
  page: Page,
  untilMs: number = Infinity,
): Promise<readonly string[]> {
  const messages = await readMessages(page);
  return messages.flatMap(({ src, dest, body, sendMs, endMs }) =>
    [sendMs, endMs]
      .filter((timeMs) => timeMs < untilMs)
      .map((timeMs) => `${timeMs} ${src} → ${dest} ${body}`),
  );
}

export async function seek(page: Page, timeMs: number): Promise<void> {
  await page.locator(".scrubber").first().fill(`${timeMs}`);
}

/** Selects a node on the first cluster map, and clicks one of the actions for that node. */
export async function applyAction(page: Page, node: string, action: string): Promise<void> {
  await page.getByRole("button", { name: node, exact: true }).first().click();
  await page.locator(".panel.is-pinned").getByRole("button", { name: action }).click();
  await ready(page);
}

/** Returns the text of the scenario, which lists the scripted faults and requests. */
export function steps(page: Page): Promise<string> {
  return page.locator(".steps textarea").inputValue();
}

/** Opens or closes the Settings panel or the Share panel. */
export async function toggle(page: Page, name: "Settings" | "Share"): Promise<void> {
  await page.getByRole("button", { name, exact: true }).click();
}

/** Returns the page's URL fragment, without the playback position (`at`). */
export function readFragment(page: Page): string {
  return new URL(page.url()).hash.slice(1).replace(/&at=\d+$/u, "");
}

/**
 * Shares one browser tab between the tests of a `describe` block. Returns a function that opens the
 * page in that tab with a given URL fragment, and waits for the first run.
 */
export function sharedPlayground(
  path: string,
): (fragment: string, display?: DisplayOptions) => Promise<Page> {
  const load = sharedPage(SPY);
  return async (fragment, display) => {
    const page = await load(`file://${path}#${fragment}`, display);
    await ready(page);
    return page;
  };
}
