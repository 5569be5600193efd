/**
 * The event log: message bodies and node stderr in chronological order, interleaved with the points at which each
 * node gained or lost the traced value.
 */

import { firstWhere } from "../run/lists.ts";
import { type Message } from "../run/messages.ts";
import { spreadOf } from "../run/way.ts";
import { short, timeText } from "../run/words.ts";
import { element, select } from "./dom.ts";
import { type State } from "./state.ts";

interface Line {
  readonly timeMs: number;
  readonly who: string;
  readonly text: string;
  /** CSS class for the entry type or the message's outcome, such as "log" or "drop". */
  readonly kind: string;
  readonly message?: Message;
}

/** Rows have a fixed height so that only the visible ones need rendering. A run can have a million. */
const HEIGHT = 22;

export function lines(state: State): readonly HTMLElement[] {
  const { run } = state;
  const names = [["", "all nodes"], ...run.nodes.map((name) => [name, name] as const)] as const;
  const who = select(names, state.view.only, (only) => state.change({ only }));
  who.ariaLabel = "Filter by node";
  const search = element("input", {
    type: "search",
    placeholder: "Search",
    value: state.view.search,
  });
  search.addEventListener("input", () => state.change({ search: search.value }));
  const list = element("ol");
  const frame = element("div", { class: "lines frame", tabindex: 0, role: "group" }, [list]);
  frame.ariaLabel = "Events in chronological order";
  let found: readonly Line[] = [];

  frame.addEventListener("scroll", draw);
  new ResizeObserver(draw).observe(frame);
  state.listen(({ view }, before) => {
    if (before?.selection !== view.selection || before.search !== view.search) {
      found = linesIn(state);
      list.style.height = `${found.length * HEIGHT}px`;
    }
    who.value = view.only;
    if (before?.cursorMs !== view.cursorMs) reveal(now());
    draw();
  });
  return [element("div", { class: "group" }, [who, search]), frame];

  /** Index of the last entry at or before the playback cursor. */
  function now(): number {
    return firstWhere(found, ({ timeMs }) => timeMs > state.view.cursorMs) - 1;
  }

  function reveal(index: number): void {
    const top = index * HEIGHT;
    const { scrollTop, clientHeight } = frame;
    if (top < scrollTop || top + HEIGHT > scrollTop + clientHeight)
      frame.scrollTop = top - clientHeight / 2;
  }

  function draw(): void {
    const first = Math.floor(frame.scrollTop / HEIGHT);
    const shown = found.slice(first, first + Math.ceil(frame.clientHeight / HEIGHT) + 1);
    list.replaceChildren(...shown.map((line, index) => row(line, first + index)));
  }

  function row({ timeMs, who, text, kind, message }: Line, index: number): HTMLElement {
    const made = element("li", { class: kind, "aria-current": index === now() && "true" }, [
      element("span", { class: "note", text: timeText(timeMs) }),
      element("b", { text: who }),
      element("code", { text }),
    ]);
    made.style.top = `${index * HEIGHT}px`;
    made.addEventListener("click", () => {
      state.moveTo(timeMs);
      state.change({ selected: message, isPlaying: false });
    });
    return made;
  }
}

function linesIn({ run, view }: State): readonly Line[] {
  const { selection, only, followed, search } = view;
  const messages = selection.map((message) => ({
    timeMs: message.sendMs,
    who: `${message.src} → ${message.dest}`,
    text: message.body ?? message.type,
    kind: message.end ?? "",
    message,
  }));
  const logs = run.logs.map((line) => ({ ...line, kind: line.isWrong ? "wrong" : "log" }));
  const value = short(`${followed}`);
  const moments = spreadOf(run, followed).moments.map(({ isGain, ...moment }) => {
    return { ...moment, text: `${isGain ? "has" : "lost"} value ${value}`, kind: "moment" };
  });
  const own = [...logs, ...moments]
    .filter(({ node }) => only === "" || node === only)
    .map((line) => ({ ...line, who: line.node }));
  const wanted = search.toLowerCase();
  return [...messages, ...own]
    .filter(({ who, text }) => `${who} ${text}`.toLowerCase().includes(wanted))
    .toSorted((one, other) => one.timeMs - other.timeMs);
}
