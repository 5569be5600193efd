/** The error messages and notes above the run, and the status line below it. */

import { element } from "../../view/page/dom.ts";
import { DISCONNECTED } from "../own-node.ts";
import { shownNotes, shownRuns } from "../state.ts";
import { type Store } from "./store.ts";

export function problemList(store: Store): HTMLElement {
  const root = element("div", { class: "problems", role: "alert" });
  const render = (): void => {
    const { problems, isDisconnected } = store.state;
    const notices = (isDisconnected ? [DISCONNECTED] : problems).map((text) =>
      element(text.includes("\n") ? "pre" : "p", { class: "notice", text }),
    );
    root.replaceChildren(...notices);
  };
  store.watch(({ problems }) => problems, render);
  store.watch(({ isDisconnected }) => isDisconnected, render);
  return root;
}

/**
 * Builds the list of notes, which say why a run is in real time and how to interpret its verdict.
 */
export function noteList(store: Store): HTMLElement {
  const root = element("div", { class: "run-notes", role: "status" });
  const render = (): void => {
    const notices = shownNotes(store.state).map((text) => element("p", { class: "notice", text }));
    root.replaceChildren(...notices);
  };
  store.watch(({ clock }) => clock, render);
  store.watch(shownRuns, render);
  // The stylesheet uses the notes' height to size the viewer, which fills the rest of the window.
  new ResizeObserver(() => {
    document.body.style.setProperty("--notes-height", `${root.offsetHeight}px`);
  }).observe(root);
  return root;
}

export function statusLine(store: Store): HTMLElement {
  const root = element("p", { class: "status", role: "status" });
  store.watch(
    ({ status }) => status,
    (status) => (root.textContent = status),
  );
  return root;
}
