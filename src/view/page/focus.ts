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
 * The number of final messages to show for an aborted run. It is small enough for all their labels
 * to fit in the diagram.
 */
const MAX_FINAL_MESSAGES = 20;

/**
 * Returns the messages that explain a failure, with a caption. If a node caused the run to abort,
 * the result holds the last messages to and from that node. If the run did not abort, the result
 * holds the messages of the first reason in the verdict that has any.
 *
 * If that reason is the verdict's very first, the caption omits the reason's opening line, because
 * the page already shows that line next to the verdict.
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
 * messages, the caption becomes a button that focuses the viewer on the failure.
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
 * Sets the initial view. For an aborted run, the view shows the last messages. Otherwise it traces
 * the first of these that exists:
 *
 * 1. An anomalous value.
 * 2. The slowest value, if latency may be the reason why the run is invalid.
 * 3. A value from the middle of the run.
 *
 * If the run has no values, the view shows the failing operations.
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
