/**
 * The event log: message bodies and node stderr in chronological order, interleaved with the points at which each
 * node gained or lost the traced value.
 */

import { binarySearch } from "../run/arrays.ts";
import { type Message } from "../run/messages.ts";
import { propagationOf } from "../run/trace.ts";
import { truncate, formatTime } from "../run/format.ts";
import { element, select } from "./dom.ts";
import { type ViewerState } from "./state.ts";

interface Entry {
  readonly timeMs: number;
  readonly subject: string;
  readonly text: string;
  /** CSS class for the entry type or the message's outcome, such as "log" or "drop". */
  readonly kind: string;
  readonly message?: Message;
}

/** Rows have a fixed height so that only the visible ones need rendering. A run can have a million. */
const ROW_HEIGHT = 22;

export function eventLog(state: ViewerState): readonly HTMLElement[] {
  const { run } = state;
  const names = [["", "all nodes"], ...run.nodes.map((name) => [name, name] as const)] as const;
  const nodeSelect = select(names, state.view.nodeFilter, (nodeFilter) =>
    state.change({ nodeFilter }),
  );
  nodeSelect.ariaLabel = "Filter by node";
  const search = element("input", {
    type: "search",
    placeholder: "Search",
    value: state.view.search,
  });
  search.addEventListener("input", () => state.change({ search: search.value }));
  const list = element("ol");
  const frame = element("div", { class: "lines frame", tabindex: 0, role: "group" }, [list]);
  frame.ariaLabel = "Events in chronological order";
  let entries: readonly Entry[] = [];

  frame.addEventListener("scroll", draw);
  new ResizeObserver(draw).observe(frame);
  state.listen(({ view }, before) => {
    if (before?.selection !== view.selection || before.search !== view.search) {
      entries = collectEntries(state);
      list.style.height = `${entries.length * ROW_HEIGHT}px`;
    }
    nodeSelect.value = view.nodeFilter;
    if (before?.cursorMs !== view.cursorMs) scrollIntoView(currentIndex());
    draw();
  });
  return [element("div", { class: "group" }, [nodeSelect, search]), frame];

  /** Index of the last entry at or before the playback cursor. */
  function currentIndex(): number {
    return binarySearch(entries, ({ timeMs }) => timeMs > state.view.cursorMs) - 1;
  }

  function scrollIntoView(index: number): void {
    const top = index * ROW_HEIGHT;
    const { scrollTop, clientHeight } = frame;
    if (top < scrollTop || top + ROW_HEIGHT > scrollTop + clientHeight)
      frame.scrollTop = top - clientHeight / 2;
  }

  function draw(): void {
    const first = Math.floor(frame.scrollTop / ROW_HEIGHT);
    const visible = entries.slice(first, first + Math.ceil(frame.clientHeight / ROW_HEIGHT) + 1);
    list.replaceChildren(...visible.map((entry, index) => row(entry, first + index)));
  }

  function row({ timeMs, subject, text, kind, message }: Entry, index: number): HTMLElement {
    const attributes = { class: kind, "aria-current": index === currentIndex() && "true" };
    const item = element("li", attributes, [
      element("span", { class: "note", text: formatTime(timeMs) }),
      element("b", { text: subject }),
      element("code", { text }),
    ]);
    item.style.top = `${index * ROW_HEIGHT}px`;
    item.addEventListener("click", () => {
      state.moveTo(timeMs);
      state.change({ selected: message, isPlaying: false });
    });
    return item;
  }
}

function collectEntries({ run, view }: ViewerState): readonly Entry[] {
  const { selection, nodeFilter, tracedValue, search } = view;
  const messages = selection.map((message) => ({
    timeMs: message.sendMs,
    subject: `${message.src} → ${message.dest}`,
    text: message.body ?? message.type,
    kind: message.end ?? "",
    message,
  }));
  const logs = run.logs.map((line) => ({ ...line, kind: line.isViolation ? "violation" : "log" }));
  const value = truncate(`${tracedValue}`);
  const changes = propagationOf(run, tracedValue).changes.map(({ isGain, ...change }) => {
    return { ...change, text: `${isGain ? "has" : "lost"} value ${value}`, kind: "change" };
  });
  const nodeEntries = [...logs, ...changes]
    .filter(({ node }) => nodeFilter === "" || node === nodeFilter)
    .map((line) => ({ ...line, subject: line.node }));
  const query = search.toLowerCase();
  return [...messages, ...nodeEntries]
    .filter(({ subject, text }) => `${subject} ${text}`.toLowerCase().includes(query))
    .toSorted((a, b) => a.timeMs - b.timeMs);
}
