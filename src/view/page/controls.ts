/** Controls for choosing the traced value, the time range and the visible messages. */

import { type Layout } from "../run/cluster.ts";
import { type Kind } from "../run/messages.ts";
import { findValue, type Value } from "../run/carried-values.ts";
import { plural, short } from "../run/words.ts";
import { button, element, labelled, select } from "./dom.ts";
import { type State } from "./state.ts";

/** Switches between tracing one value and showing all messages. */
export function valueControl(state: State): HTMLElement {
  const { hasJournal, record } = state.run;
  const all = button("All messages", {}, () => state.follow(undefined));
  const input = element("input", { type: "text", placeholder: "a value", autocomplete: "off" });
  input.addEventListener("change", () => {
    const given = input.value.trim();
    const value = findValue(state.run, given);
    const isUnknown = value === undefined && given !== "";
    input.setCustomValidity(isUnknown ? `No message or read contains ${short(given)}.` : "");
    if (input.reportValidity()) state.follow(value);
  });
  state.listen(({ view: { followed, told } }, before) => {
    all.setAttribute("aria-pressed", `${followed === undefined && told === undefined}`);
    if (before?.followed === followed) return;
    input.value = followed === undefined ? "" : short(`${followed}`);
    input.setCustomValidity("");
  });
  if (record.values.texts.length === 0) return all;
  const hint = "Show only the messages that carried this value, and their replies";
  const stepTo = (text: string, name: string, way: number): HTMLElement =>
    button(text, { "aria-label": `Trace the ${name} value` }, () =>
      state.follow(neighbour(state, way)),
    );
  return element("div", { class: "group" }, [
    ...(hasJournal ? [all] : []),
    labelled(hasJournal ? "or trace" : "Trace", input, hint),
    stepTo("‹", "previous", -1),
    stepTo("›", "next", 1),
  ]);
}

/** The next or previous value in broadcast order. If none is traced yet, the first or last. */
function neighbour({ run, view }: State, way: number): Value | undefined {
  const { texts } = run.record.values;
  const none = way > 0 ? -1 : texts.length;
  const index = view.followed === undefined ? none : texts.indexOf(`${view.followed}`);
  return findValue(run, texts[Math.min(texts.length - 1, Math.max(0, index + way))] ?? "");
}

/** Zoom buttons, and the toggle that gives each client its own lane. */
export function zoomControl(state: State): HTMLElement {
  const unfold = button("Expand clients", { hidden: state.run.clients.length < 2 }, () =>
    state.change({ isUnfolded: !state.view.isUnfolded }),
  );
  state.listen(({ view }) => unfold.setAttribute("aria-pressed", `${view.isUnfolded}`));
  return element("div", { class: "group" }, [
    element("span", { class: "note", text: "Zoom" }),
    button("−", { "aria-label": "Zoom out" }, () => state.zoom(2)),
    button("+", { "aria-label": "Zoom in" }, () => state.zoom(0.5)),
    button("Whole run", {}, () => state.showRange(...state.whole)),
    unfold,
  ]);
}

const LAYOUTS: Readonly<Record<Layout, string>> = {
  tree: "tree",
  grid: "grid",
  line: "line",
  circle: "circle",
};

/** Rarely used controls, shown in their own section. */
export function finerControls(state: State): HTMLElement {
  const layouts = state.layouts.map((name) => [name, LAYOUTS[name]] as const);
  const layout = select(layouts, state.view.layout, (layout) => state.change({ layout }));
  const even = button("Space events evenly", {}, () =>
    state.change({ isEven: !state.view.isEven }),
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
    even.setAttribute("aria-pressed", `${view.isEven}`);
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
    even,
  ]);
}

function secondsInput(): HTMLInputElement {
  return element("input", { type: "number", step: "any" });
}

/** The legend: a toggle for each message kind, and the fault symbols. */
export function legend(state: State): HTMLElement {
  const groups = Map.groupBy(state.run.kinds, ({ isClient }) => isClient);
  const all = button("Show all nodes", {}, () => state.change({ only: "" }));
  state.listen(({ view }) => {
    all.hidden = view.only === "";
  });
  return element("div", { class: "controls legend" }, [
    ...[false, true].flatMap((isClient) => {
      const kinds = groups.get(isClient) ?? [];
      const name = element("span", { class: "note", text: isClient ? "clients" : "nodes" });
      const chips = kinds.map((kind) => chip(state, kind));
      return chips.length === 0 ? [] : [element("div", { class: "group" }, [name, ...chips])];
    }),
    marks(state),
    all,
  ]);
}

function chip(state: State, { id, name, colour, count }: Kind): HTMLElement {
  const swatch = element("span", { class: "swatch", "aria-hidden": "true" });
  swatch.style.background = `var(--${colour})`;
  const made = button("", { class: "chip", title: plural(count, "message") }, () => {
    const hiddenKinds = new Set(state.view.hiddenKinds);
    if (!hiddenKinds.delete(id)) hiddenKinds.add(id);
    state.change({ hiddenKinds });
  });
  made.append(swatch, element("span", { text: name }));
  state.listen(({ view }) => made.setAttribute("aria-pressed", `${!view.hiddenKinds.has(id)}`));
  return made;
}

/** Legend entries for the faults and drops that occur in this run. */
function marks({ run }: State): HTMLElement {
  const signs = new Map<string, readonly [kind: string, colour: string]>(
    run.faults.map(({ mark, kind, colour }) => [mark, [kind, colour]]),
  );
  if (run.messages.some(({ end }) => end === "drop")) signs.set("dropped", ["drop", "bad"]);
  return element(
    "div",
    { class: "group" },
    [...signs].map(([text, [kind, colour]]) => {
      const sign = element("span", { class: `sign ${kind}`, "aria-hidden": "true" });
      sign.style.color = `var(--${colour})`;
      return element("span", { class: "group note" }, [sign, element("span", { text })]);
    }),
  );
}
