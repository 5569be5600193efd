/**
 * Chooses what the viewer shows when it opens: the failure, if there was one. The viewer can focus
 * either on a traced value (the messages that carried it) or on a fixed list of pinned messages.
 */

import { type RunRecord, type Suspects } from "../../tester/tester.ts";
import { exceedsMessageLimit } from "../run/metrics.ts";
import { type Message } from "../run/messages.ts";
import { type Run } from "../run/run.ts";
import { messagesForReason } from "../run/selection.ts";
import { describeTrace } from "../run/descriptions.ts";
import { findValue } from "../run/carried-values.ts";
import { capitalise } from "../run/format.ts";
import { button, element } from "./dom.ts";
import { type ViewerState } from "./state.ts";

/**
 * The categories of suspect values that indicate a real problem, even if Maelstrom would call the
 * run valid.
 */
const ANOMALIES: ReadonlySet<Suspects["id"]> = new Set([
  "lost",
  "missing",
  "phantom",
  "duplicate",
  "vanished",
]);

/** The JSON text of the first anomalous value, if there is one. */
export function firstAnomalousValue({ verdict }: RunRecord): string | undefined {
  return verdict.suspects.find(({ id }) => ANOMALIES.has(id))?.values[0];
}

interface FailureMessages {
  readonly text: string;
  readonly messages: readonly Message[];
}

/**
 * How many of an aborted run's last messages to show. With this few, all labels fit in the diagram.
 */
const MAX_FINAL_MESSAGES = 20;

/**
 * Returns the messages that explain a failure, with a caption. If a node caused the run to abort,
 * they are that node's last messages. Otherwise they belong to the first of the verdict's reasons
 * that has any messages.
 *
 * The caption omits the first line of the first reason, because the page already shows that line
 * next to the verdict.
 */
export function failureMessages(run: Run): FailureMessages | undefined {
  const { stopped, verdict } = run.record;
  if (stopped !== undefined) {
    const [name = ""] = run.faults.find(({ kind }) => kind === "stop")?.nodes ?? [];
    const involved = run.messages.filter(
      ({ src, dest }) => name === "" || src === name || dest === name,
    );
    const text = `The last messages${name && ` to and from ${name}`}.`;
    return { text, messages: involved.slice(-MAX_FINAL_MESSAGES) };
  }
  const candidates = verdict.reasons.values().map((reason, index): FailureMessages => {
    const caption = index === 0 ? reason.text.split("\n").slice(1).join("\n") : reason.text;
    return { text: capitalise(caption), messages: messagesForReason(run, reason) };
  });
  return candidates.find(({ messages }) => messages.length > 0);
}

/**
 * A caption that describes the traced value or the pinned messages. While the viewer shows all
 * messages, the caption becomes a link that focuses on the failure.
 */
export function focusCaption(state: ViewerState): HTMLElement {
  const { run } = state;
  const anomalous = findValue(run, firstAnomalousValue(run.record) ?? "");
  const failure = failureMessages(run);
  const paragraph = element("p", { class: "caption", "aria-live": "polite" });
  const link = { class: "link" };
  state.listen(({ view }, before) => {
    const isUnchanged =
      before !== undefined &&
      before.tracedValue === view.tracedValue &&
      before.pinnedMessages === view.pinnedMessages;
    if (isUnchanged) return;
    const value = view.tracedValue ?? anomalous;
    const text = value === undefined ? (failure?.text ?? "") : describeTrace(run, value);
    const isFocused = view.tracedValue !== undefined || view.pinnedMessages !== undefined;
    const show = (): void =>
      value === undefined ? state.pinMessages(failure?.messages ?? []) : state.trace(value);
    const canShow = !isFocused && (value !== undefined || failure !== undefined);
    paragraph.replaceChildren(canShow ? button(text || "Show these operations", link, show) : text);
  });
  return paragraph;
}

/**
 * Sets the initial view. For an aborted run, it shows the last messages. Otherwise it traces a
 * value: an anomalous one if there is any, else the slowest one if that may be why the run is
 * invalid, else one from the middle of the run. If the run has no values, it shows the failing
 * operations.
 */
export function showInitialFocus(state: ViewerState): void {
  const { run } = state;
  const { stopped, verdict, values } = run.record;
  const [slowest] =
    verdict.validity === "invalid" && !exceedsMessageLimit(run) ? verdict.suspects : [];
  const { texts } = values;
  const value = firstAnomalousValue(run.record) ?? slowest?.values[0] ?? texts[texts.length >> 1];
  const failure = failureMessages(run);
  if (stopped === undefined && value !== undefined) state.trace(findValue(run, value));
  else if (failure !== undefined) state.pinMessages(failure.messages);
}
