/** The header: a heading that says what is happening, and the buttons that apply to the whole page. */

import { brand, button, element } from "../../view/page/dom.ts";
import { OWN } from "../experiment.ts";
import { acceptsValues, type OwnNode } from "../own-node.ts";
import { edit, redo, runsOf, undo, type AppState } from "../state.ts";
import { parseFragment } from "../url-fragment.ts";
import { type Store } from "./store.ts";

export function header(store: Store, drawerOpeners: readonly HTMLElement[]): HTMLElement {
  const { own } = store.state;
  const heading = element("h1", { "aria-live": "polite" });
  store.watch(headingText, (text) => (heading.textContent = text));
  return element("header", {}, [
    element("a", { href: "#", title: "Back to the start" }, [brand("eddy play")]),
    heading,
    element("div", { class: "group" }, [
      ...(own === undefined ? [lessonsToggle(store)] : ownNodeButtons(store, own)),
      ...undoButtons(store),
      ...drawerOpeners,
    ]),
  ]);
}

function headingText({ own, request: { experiment }, result }: AppState): string {
  if (own === undefined) {
    return "Break a gossip protocol: pause at any point, inject a fault and replay";
  }
  const hint = `Edit and save ${own.name} to run it again`;
  if (result.phase !== "running") return result.heading ?? hint;
  if (experiment.strategy !== OWN) return hint;
  const seconds = Math.ceil(experiment.timeLimitSeconds + experiment.recoverySeconds);
  return result.progress ?? `Running ${own.name} for ${seconds} s…`;
}

function lessonsToggle(store: Store): HTMLElement {
  const toggle = button("Lessons", {}, () =>
    store.set({ areLessonsShown: !store.state.areLessonsShown }),
  );
  store.watch(
    ({ areLessonsShown }) => areLessonsShown,
    (areShown) => (toggle.ariaPressed = `${areShown}`),
  );
  return toggle;
}

function ownNodeButtons(store: Store, { goal }: OwnNode): readonly HTMLElement[] {
  const shrink = button("Find a minimal failing run", {}, () =>
    store.set({ isShrinkRequested: true }),
  );
  store.watch(canShrink, (isOffered) => (shrink.hidden = !isOffered));
  if (goal === undefined) return [shrink];
  const challenge = button(`Run challenge ${goal.name}`, {}, () =>
    store.dispatch(edit, parseFragment(goal.address).experiment),
  );
  return [challenge, shrink];
}

function canShrink(state: AppState): boolean {
  const { own, request, outcome, isShrinkRequested } = state;
  const hasFailed = runsOf(state) !== undefined && outcome === "invalid";
  return (
    hasFailed && request.experiment.strategy === OWN && acceptsValues(own) && !isShrinkRequested
  );
}

/** Builds the Undo and Redo buttons, and binds their keyboard shortcuts. */
function undoButtons(store: Store): readonly HTMLElement[] {
  const undoButton = button("Undo", { title: "Ctrl+Z" }, () => store.dispatch(undo));
  const redoButton = button("Redo", { title: "Ctrl+Shift+Z" }, () => store.dispatch(redo));
  store.watch(
    ({ undoStack }) => undoStack.length === 0,
    (isEmpty) => (undoButton.disabled = isEmpty),
  );
  store.watch(
    ({ redoStack }) => redoStack.length === 0,
    (isEmpty) => (redoButton.disabled = isEmpty),
  );
  addEventListener("keydown", (event) => {
    const isShortcut = (event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "z";
    if (!isShortcut || isTextField(event.target)) return;
    event.preventDefault();
    store.dispatch(event.shiftKey ? redo : undo);
  });
  return [undoButton, redoButton];
}

/** Text fields have an undo history of their own. */
function isTextField(target: EventTarget | null): boolean {
  return target instanceof Element && target.matches("input[type=text], .guess input, textarea");
}
