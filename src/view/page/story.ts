/** Chooses what the viewer focuses on when it opens: the failure, if there was one. */

import { type RunRecord } from "../../tester/tester.ts";
import { areTooMany } from "../run/figures.ts";
import { type Message } from "../run/messages.ts";
import { type Run } from "../run/run.ts";
import { messagesOf } from "../run/selection.ts";
import { describeWay } from "../run/sentences.ts";
import { findValue } from "../run/carried-values.ts";
import { sentence } from "../run/words.ts";
import { button, element } from "./dom.ts";
import { type State } from "./state.ts";

/** Suspect categories that indicate a real problem, even if Maelstrom would call the run valid. */
const WRONG: ReadonlySet<string> = new Set(["lost", "missing", "phantom", "duplicate", "vanished"]);

/** The JSON text of the first anomalous value, if there is one. */
export function wrongValueIn({ verdict }: RunRecord): string | undefined {
  return verdict.suspects.find(({ name }) => WRONG.has(name))?.values[0];
}

interface Told {
  readonly text: string;
  readonly messages: readonly Message[];
}

/** Few enough messages that all of their labels fit in the diagram. */
const LAST_MESSAGES = 20;

/**
 * The messages behind a failure: the last ones of the node that aborted the run, or else those of the first verdict
 * reason that cites operations. The text omits the line already shown next to the verdict.
 */
export function toldIn(run: Run): Told | undefined {
  const { stopped, verdict } = run.record;
  if (stopped !== undefined) {
    const [name = ""] = run.faults.find(({ kind }) => kind === "stop")?.nodes ?? [];
    const own = run.messages.filter(
      ({ src, dest }) => name === "" || src === name || dest === name,
    );
    const text = `The last messages${name && ` to and from ${name}`}.`;
    return { text, messages: own.slice(-LAST_MESSAGES) };
  }
  const told = verdict.reasons.map(({ text, operations }, index): Told => {
    const said = index === 0 ? text.split("\n").slice(1).join("\n") : text;
    return { text: sentence(said), messages: messagesOf(run, operations) };
  });
  return told.find(({ messages }) => messages.length > 0);
}

/** A caption for the traced value or pinned messages. While all messages are shown, it links to the failure instead. */
export function storyText(state: State): HTMLElement {
  const { run } = state;
  const wrong = findValue(run, wrongValueIn(run.record) ?? "");
  const told = toldIn(run);
  const made = element("p", { class: "way", "aria-live": "polite" });
  const link = { class: "link" };
  state.listen(({ view }, before) => {
    if (before && before.followed === view.followed && before.told === view.told) return;
    const value = view.followed ?? wrong;
    const text = value === undefined ? (told?.text ?? "") : describeWay(run, value);
    const isShown = view.followed !== undefined || view.told !== undefined;
    const show = (): void =>
      value === undefined ? state.tell(told?.messages ?? []) : state.follow(value);
    const canShow = !isShown && (value !== undefined || told !== undefined);
    made.replaceChildren(canShow ? button(text || "Show these operations", link, show) : text);
  });
  return made;
}

/**
 * Sets the initial view. An aborted run shows its last messages. Any other run traces an anomalous value, the slowest
 * value or a typical one, and falls back to the failing operations if it has no values.
 */
export function showStory(state: State): void {
  const { run } = state;
  const { stopped, verdict, values } = run.record;
  const [slowest] = verdict.validity === "invalid" && !areTooMany(run) ? verdict.suspects : [];
  const { texts } = values;
  const value = wrongValueIn(run.record) ?? slowest?.values[0] ?? texts[texts.length >> 1];
  const told = toldIn(run);
  if (stopped === undefined && value !== undefined) state.follow(findValue(run, value));
  else if (told !== undefined) state.tell(told.messages);
}
