/**
 * Controls for choosing the time range, the visible messages and the traced value. While a value is
 * traced, the page shows only the messages that carried the value, and their replies.
 */

import { type Kind } from "../run/messages.ts";
import { findValue, type Value } from "../run/carried-values.ts";
import { plural, truncate } from "../run/format.ts";
import { button, element, labelled, select } from "./dom.ts";
import { type ViewerState } from "./state.ts";

/** Switches between tracing one value and showing all messages. */
export function valueControl(state: ViewerState): HTMLElement {
  const { hasJournal, record } = state.run;
  const showAll = button("All messages", {}, () => state.trace(undefined));
  const input = element("input", { type: "text", placeholder: "a value", autocomplete: "off" });
  input.addEventListener("change", () => {
    const typed = input.value.trim();
    const value = findValue(state.run, typed);
    const isUnknown = value === undefined && typed !== "";
    input.setCustomValidity(isUnknown ? `No message or read contains ${truncate(typed)}.` : "");
    if (input.reportValidity()) state.trace(value);
  });
  state.listen(({ view: { tracedValue, pinnedMessages } }, before) => {
    const isShowingAll = tracedValue === undefined && pinnedMessages === undefined;
    showAll.setAttribute("aria-pressed", `${isShowingAll}`);
    if (before?.tracedValue === tracedValue) return;
    input.value = tracedValue === undefined ? "" : truncate(`${tracedValue}`);
    input.setCustomValidity("");
  });
  if (record.values.texts.length === 0) return showAll;
  const hint = "Show only the messages that carried this value, and their replies";
  const stepButton = (text: string, name: string, direction: number): HTMLElement =>
    button(text, { "aria-label": `Trace the ${name} value` }, () =>
      state.trace(adjacentValue(state, direction)),
    );
  return element("div", { class: "group" }, [
    ...(hasJournal ? [showAll] : []),
    labelled(hasJournal ? "or trace" : "Trace", input, hint),
    stepButton("‹", "previous", -1),
    stepButton("›", "next", 1),
  ]);
}

/**
 * Returns the value after the traced one in broadcast order, or the value before it if `direction`
 * is negative. If no value is being traced, returns the first or the last value respectively.
 */
function adjacentValue({ run, view }: ViewerState, direction: number): Value | undefined {
  const { texts } = run.record.values;
  const startIndex = direction > 0 ? -1 : texts.length;
  const index = view.tracedValue === undefined ? startIndex : texts.indexOf(`${view.tracedValue}`);
  return findValue(run, texts[Math.min(texts.length - 1, Math.max(0, index + direction))] ?? "");
}

/** Zoom buttons, and the toggle that gives each client its own line in the diagram. */
export function zoomControl(state: ViewerState): HTMLElement {
  const expand = button("Expand clients", { hidden: state.run.clients.length < 2 }, () =>
    state.change({ areClientsExpanded: !state.view.areClientsExpanded }),
  );
  state.listen(({ view }) => expand.setAttribute("aria-pressed", `${view.areClientsExpanded}`));
  return element("div", { class: "group" }, [
    element("span", { class: "note", text: "Zoom" }),
    button("−", { "aria-label": "Zoom out" }, () => state.zoom(2)),
    button("+", { "aria-label": "Zoom in" }, () => state.zoom(0.5)),
    button("Whole run", {}, () => state.showRange(...state.fullRange)),
    expand,
  ]);
}

/** Rarely used controls, shown in their own section. */
export function displayOptions(state: ViewerState): HTMLElement {
  const layouts = state.layouts.map((name) => [name, name] as const);
  const layout = select(layouts, state.view.layout, (layout) => state.change({ layout }));
  const evenSpacing = button("Space events evenly", {}, () =>
    state.change({ isEvenlySpaced: !state.view.isEvenlySpaced }),
  );
  const from = secondsInput();
  const to = secondsInput();
  for (const input of [from, to]) {
    input.addEventListener("change", () => {
      const fromMs = from.valueAsNumber * 1000;
      const toMs = to.valueAsNumber * 1000;
      if (toMs > fromMs) state.showRange(fromMs, toMs);
    });
  }
  state.listen(({ view }, before) => {
    evenSpacing.setAttribute("aria-pressed", `${view.isEvenlySpaced}`);
    if (before?.range === view.range) return;
    const [fromMs, toMs] = view.range;
    const digits = toMs - fromMs < 100 ? 5 : 3;
    // Do not overwrite a field while the user is editing it.
    if (document.activeElement !== from) from.value = (fromMs / 1000).toFixed(digits);
    if (document.activeElement !== to) to.value = (toMs / 1000).toFixed(digits);
  });
  return element("div", { class: "controls" }, [
    labelled("Map layout", layout),
    element("div", { class: "group" }, [
      labelled("Time range in seconds, from", from),
      labelled("to", to),
    ]),
    evenSpacing,
  ]);
}

function secondsInput(): HTMLInputElement {
  return element("input", { type: "number", step: "any" });
}

/** The legend: a toggle for each message kind, and the fault symbols. */
export function legend(state: ViewerState): HTMLElement {
  const groups = Map.groupBy(state.run.kinds, ({ isClient }) => isClient);
  const showAll = button("Show all nodes", {}, () => state.change({ nodeFilter: "" }));
  state.listen(({ view }) => {
    showAll.hidden = view.nodeFilter === "";
  });
  return element("div", { class: "controls legend" }, [
    ...[false, true].flatMap((isClient) => {
      const kinds = groups.get(isClient) ?? [];
      const name = element("span", { class: "note", text: isClient ? "clients" : "nodes" });
      const chips = kinds.map((kind) => chip(state, kind));
      return chips.length === 0 ? [] : [element("div", { class: "group" }, [name, ...chips])];
    }),
    faultLegend(state),
    showAll,
  ]);
}

/** A legend button that shows or hides one kind of message. */
function chip(state: ViewerState, { id, name, colour, count }: Kind): HTMLElement {
  const swatch = element("span", { class: "swatch", "aria-hidden": "true" });
  swatch.style.background = `var(--${colour})`;
  const toggle = button(
    "",
    { class: "chip", title: `${plural(count, "message")}, including replies` },
    () => {
      const hiddenKinds = new Set(state.view.hiddenKinds);
      if (!hiddenKinds.delete(id)) hiddenKinds.add(id);
      state.change({ hiddenKinds });
    },
  );
  toggle.append(swatch, element("span", { text: name }));
  state.listen(({ view }) => toggle.setAttribute("aria-pressed", `${!view.hiddenKinds.has(id)}`));
  return toggle;
}

/** Legend entries for the faults in this run, and for dropped messages if there are any. */
function faultLegend({ run }: ViewerState): HTMLElement {
  const symbols = new Map<string, readonly [kind: string, colour: string]>(
    run.faults.map(({ mark, kind, colour }) => [mark, [kind, colour]]),
  );
  if (run.messages.some(({ end }) => end === "drop")) symbols.set("dropped", ["drop", "bad"]);
  return element(
    "div",
    { class: "group" },
    [...symbols].map(([text, [kind, colour]]) => {
      const symbol = element("span", { class: `symbol ${kind}`, "aria-hidden": "true" });
      symbol.style.color = `var(--${colour})`;
      return element("span", { class: "group note" }, [symbol, element("span", { text })]);
    }),
  );
}
