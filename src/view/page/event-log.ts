/**
 * The event log: a searchable list of network messages and of the lines that nodes wrote to stderr.
 * The list scrolls to follow the playback cursor.
 */

import { binarySearch } from "../run/arrays.ts";
import { formatTime, plural } from "../run/format.ts";
import { makeEntryLister, type LogEntry } from "../run/log-entries.ts";
import { button, element, select } from "./dom.ts";
import { type ViewerState } from "./state.ts";

/**
 * The entries are rebuilt when one of these view fields changes. `nodeFilter` and `tracedValue`
 * also affect the entries, but need not be listed, because changing either one changes `selection`.
 */
const FILTER_FIELDS = ["selection", "search", "showsEchoes"] as const;

/**
 * Builds the event log and its controls. `root` is the viewer's root element, on which the log's
 * width is stored.
 */
export function eventLog(state: ViewerState, root: HTMLElement): readonly HTMLElement[] {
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
  const title = "Log lines that only repeat a message, such as “Sent {…}” and “Received {…}”";
  const echoToggle = button("", { title, hidden: true }, () =>
    state.change({ showsEchoes: !state.view.showsEchoes }),
  );
  const status = element("span", { class: "note", role: "status" });
  const list = new EntryList(state);
  const listEntries = makeEntryLister(run);

  state.listen(({ view }, before) => {
    if (FILTER_FIELDS.some((field) => before?.[field] !== view[field])) {
      const { entries, echoCount } = listEntries(view);
      list.setEntries(entries);
      echoToggle.hidden = echoCount === 0;
      echoToggle.textContent = `${view.showsEchoes ? "Hide" : "Show"} ${plural(echoCount, "echoed line")}`;
      status.textContent = view.search !== "" && entries.length === 0 ? "No matches." : "";
    }
    nodeSelect.value = view.nodeFilter;
    if (before?.cursorMs !== view.cursorMs) list.scrollToCursor();
    list.draw();
  });
  const controls = element("div", { class: "group" }, [nodeSelect, search, echoToggle, status]);
  return [controls, list.root, resizeHandle(root)];
}

/**
 * The height of a collapsed row. A run can have a million entries, and a fixed height makes it
 * possible to render only the visible ones.
 */
const ROW_HEIGHT = 22;

/**
 * A virtualised list with one line per entry. One entry at a time can be expanded to its full text.
 */
class EntryList {
  readonly #state: ViewerState;
  readonly #list = element("ol");
  readonly root: HTMLElement = element(
    "div",
    { class: "event-log frame", tabindex: 0, role: "group" },
    [this.#list],
  );
  #entries: readonly LogEntry[] = [];
  /** Index of the expanded entry, or −1. */
  #expanded = -1;
  /** How much taller the expanded row is than a collapsed one. */
  #extraHeight = 0;
  /**
   * The rendered rows by index. They are reused, because replacing a row would deselect any text
   * that the user has selected in it.
   */
  #rows = new Map<number, HTMLElement>();

  constructor(state: ViewerState) {
    this.#state = state;
    this.root.ariaLabel = "Events in chronological order";
    this.root.addEventListener("scroll", () => this.draw());
    this.root.addEventListener("keydown", ({ key }) => {
      if (key === "Enter") this.#toggle(this.#currentIndex());
    });
    new ResizeObserver(() => this.draw()).observe(this.root);
  }

  setEntries(entries: readonly LogEntry[]): void {
    this.#entries = entries;
    this.#expand(-1);
    this.draw();
  }

  scrollToCursor(): void {
    // Clicking an entry expands it and moves the cursor to its time. Keep that entry in view,
    // instead of scrolling to a later entry that has the same time.
    if (this.#entries[this.#expanded]?.timeMs === this.#state.view.cursorMs) return;
    const top = this.#rowTop(this.#currentIndex());
    const { scrollTop, clientHeight } = this.root;
    if (top < scrollTop || top + ROW_HEIGHT > scrollTop + clientHeight)
      this.root.scrollTop = top - clientHeight / 2;
  }

  draw(): void {
    this.#list.style.height = `${this.#rowTop(this.#entries.length)}px`;
    this.#renderVisibleRows();
    const expandedRow = this.#rows.get(this.#expanded);
    if (expandedRow !== undefined) {
      this.#extraHeight = Math.max(0, expandedRow.offsetHeight - ROW_HEIGHT);
      this.#list.style.height = `${this.#rowTop(this.#entries.length)}px`;
    }
    const current = this.#currentIndex();
    for (const [index, row] of this.#rows) {
      row.style.top = `${this.#rowTop(index)}px`;
      row.ariaCurrent = index === current ? "true" : null;
    }
  }

  #renderVisibleRows(): void {
    const { scrollTop, clientHeight } = this.root;
    const first = Math.max(0, Math.floor((scrollTop - this.#extraHeight) / ROW_HEIGHT));
    const end = Math.ceil((scrollTop + clientHeight) / ROW_HEIGHT) + 1;
    const previous = this.#rows;
    this.#rows = new Map(
      this.#entries.slice(first, end).map((entry, offset) => {
        const index = first + offset;
        return [index, previous.get(index) ?? this.#makeRow(entry, index)];
      }),
    );
    const isSame = this.#rows.keys().every((index) => previous.has(index));
    if (!isSame || this.#rows.size !== this.#list.childElementCount)
      this.#list.replaceChildren(...this.#rows.values());
  }

  #makeRow(entry: LogEntry, index: number): HTMLElement {
    const { timeMs, subject, text, original = text, kind, message } = entry;
    const isExpanded = index === this.#expanded;
    const row = element("li", { class: isExpanded ? `${kind} is-expanded` : kind }, [
      element("span", { class: "note", text: formatTime(timeMs) }),
      element("b", { text: subject }),
      element("code", { text: isExpanded ? original : text }),
    ]);
    row.addEventListener("click", () => {
      // Dragging to select text also fires a click event. That click must not collapse the row.
      if (isExpanded && getSelection()?.isCollapsed === false) return;
      this.#state.moveTo(timeMs);
      this.#state.change({ selected: message, isPlaying: false });
      this.#toggle(index);
    });
    return row;
  }

  #toggle(index: number): void {
    // Expanding a row collapses the previously expanded row. If that row is higher up, adjust the
    // scroll position so that the toggled row stays in place.
    const shrinkPx = index > this.#expanded ? this.#extraHeight : 0;
    this.#expand(index === this.#expanded ? -1 : index);
    this.root.scrollTop -= shrinkPx;
    this.draw();
  }

  #expand(index: number): void {
    this.#expanded = index;
    this.#extraHeight = 0;
    this.#rows.clear();
  }

  #rowTop(index: number): number {
    return index * ROW_HEIGHT + (index > this.#expanded ? this.#extraHeight : 0);
  }

  /** Index of the last entry at or before the playback cursor. */
  #currentIndex(): number {
    return binarySearch(this.#entries, ({ timeMs }) => timeMs > this.#state.view.cursorMs) - 1;
  }
}

const MIN_WIDTH_PX = 240;
const KEY_STEPS_PX: Readonly<Record<string, number>> = { ArrowLeft: -40, ArrowRight: 40 };

/**
 * A resize handle on the log's right edge, for pages that put the log beside the diagram. The
 * handle stores the log's width in the CSS variable `--log-width` on `root`. Because `root`
 * outlives the viewer, the width carries over to the next run.
 */
function resizeHandle(root: HTMLElement): HTMLElement {
  const label = "Resize the event log by dragging or with the arrow keys";
  const handle = button("", { class: "log-resizer", "aria-label": label, title: label }, () => {});
  const setWidth = (getWidth: (log: DOMRect) => number): void => {
    const log = (handle.parentElement ?? root).getBoundingClientRect();
    root.style.setProperty("--log-width", `${Math.max(MIN_WIDTH_PX, getWidth(log))}px`);
  };
  handle.addEventListener("pointerdown", ({ pointerId }) => handle.setPointerCapture(pointerId));
  handle.addEventListener("pointermove", ({ pointerId, clientX }) => {
    if (handle.hasPointerCapture(pointerId)) setWidth(({ left }) => clientX - left);
  });
  handle.addEventListener("keydown", (event) => {
    const step = KEY_STEPS_PX[event.key];
    if (step === undefined) return;
    // The viewer also has shortcuts on the arrow keys. Do not trigger them.
    event.stopPropagation();
    setWidth(({ width }) => width + step);
  });
  return handle;
}
