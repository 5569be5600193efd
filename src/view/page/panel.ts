/**
 * The details panel for the message or node under the pointer. A click pins the panel so that it
 * stays open. A pinned panel updates its contents as the playback time changes.
 */

import { describeMessage, describeNode } from "../run/descriptions.ts";
import { button, element } from "./dom.ts";
import { type Point } from "./map-layout.ts";
import { type ViewerState } from "./state.ts";

/** Returns the action buttons for the pinned node or message at the current playback time. */
export type PanelActions = (state: ViewerState) => readonly HTMLElement[];

const POINTER_OFFSET_PX = 14;

/** An unpinned panel is kept short so that it does not cover the map or diagram. */
const MAX_UNPINNED_LINES = 2;

/**
 * Adds the panel to `container`, and keeps the panel within the container's bounds. Aborting
 * `signal` removes the key listener that this function adds to the document.
 */
export function addPanel(
  state: ViewerState,
  container: HTMLElement,
  signal: AbortSignal,
  getActions: PanelActions = () => [],
): void {
  const title = element("strong");
  const text = element("p");
  const actions = element("div");
  const close = button("✕", { class: "close", "aria-label": "Close" }, () => state.close());
  const attributes = { class: "panel", role: "group", "aria-label": "Details", tabindex: -1 };
  const root = element("div", attributes, [close, title, text, actions]);
  container.append(root);
  /** The pointer's last position; undefined if the last input came from the keyboard. */
  let pointer: Point | undefined;
  container.addEventListener("pointermove", ({ clientX, clientY }) => {
    pointer = { x: clientX, y: clientY };
  });
  const forgetPointer = (): void => {
    pointer = undefined;
  };
  document.addEventListener("keydown", forgetPointer, { signal });
  state.listen(({ run, view }, before) => {
    const { openNode, selected, hovered, hoveredNode, cursorMs, isPlaying } = view;
    const isPinned = openNode !== undefined || selected !== undefined;
    const message = openNode === undefined ? (selected ?? hovered) : undefined;
    const node = openNode ?? (message === undefined ? hoveredNode : undefined);
    root.hidden = message === undefined && node === undefined;
    root.classList.toggle("is-pinned", isPinned);
    // During playback, the text changes too often for a screen reader to announce each change.
    text.setAttribute("aria-live", isPlaying ? "off" : "polite");
    if (root.hidden) return;
    const [first = "", ...lines] =
      message === undefined ? describeNode(run, node ?? "", cursorMs) : describeMessage(message);
    title.textContent = first;
    text.textContent = lines.slice(0, isPinned ? undefined : MAX_UNPINNED_LINES).join("\n");
    const isSameSelection = before?.openNode === openNode && before?.selected === selected;
    if (isPinned && !isPlaying && !(isSameSelection && before?.cursorMs === cursorMs)) {
      actions.replaceChildren(...getActions(state));
    }
    if (!isSameSelection || !isPinned) position();
    if (openNode !== undefined && before?.openNode !== openNode)
      root.focus({ preventScroll: true });
  });

  /** Positions the panel next to the pointer or, after keyboard input, the focused element. */
  function position(): void {
    const focus = document.activeElement?.getBoundingClientRect();
    const { x, y } = pointer ?? { x: focus?.right ?? 0, y: focus?.bottom ?? 0 };
    const { left, top, width, height } = container.getBoundingClientRect();
    const panelX = Math.min(x - left + POINTER_OFFSET_PX, width - root.offsetWidth);
    const panelY = Math.min(y - top + POINTER_OFFSET_PX, height - root.offsetHeight);
    root.style.left = `${Math.max(0, panelX)}px`;
    root.style.top = `${Math.max(0, panelY)}px`;
  }
}
