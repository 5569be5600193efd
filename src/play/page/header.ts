/**
 * The header: a heading that says what is happening, and the buttons that apply to the whole page.
 */

import { brand, button, element, select } from "../../view/page/dom.ts";
import { OWN } from "../experiment.ts";
import { type OwnNode } from "../own-node.ts";
import { canShrink, edit, redo, switchClock, undo, type AppState } from "../state.ts";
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

function headingText({ own, request: { experiment }, result, clock }: AppState): string {
  if (own === undefined) {
    return "Break a gossip protocol: pause at any point, inject a fault and replay";
  }
  const hint = own.rerunHint;
  if (result.phase !== "running") return result.heading ?? hint;
  if (experiment.strategy !== OWN) return hint;
  const seconds = Math.ceil(experiment.timeLimitSeconds + experiment.recoverySeconds);
  const duration = clock.kind === "real" ? `for ${seconds} s` : "in virtual time";
  return result.progress ?? `Running ${own.name} ${duration}…`;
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
  if (goal === undefined) return [shrink, clockSwitch(store)];
  const challenge = button(`Run challenge ${goal.name}`, {}, () =>
    store.dispatch(edit, parseFragment(goal.fragment).experiment),
  );
  return [challenge, shrink, clockSwitch(store)];
}

/** Builds the control that switches the user's node between virtual and real time. */
function clockSwitch(store: Store): HTMLElement {
  const options = [
    ["virtual", "Virtual time"],
    ["real", "Real time"],
  ] as const;
  const control = select(options, "virtual", (kind) => store.dispatch(switchClock, kind));
  control.ariaLabel = "Clock";
  control.title =
    "Virtual time skips waiting and is deterministic. Real time also exposes data races and slow code.";
  store.watch(
    ({ clock }) => clock.kind,
    (kind) => (control.value = kind),
  );
  store.watch(
    ({ request }) => request.experiment.strategy === OWN,
    (isOwn) => (control.hidden = !isOwn),
  );
  return control;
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

/**
 * True for a text field, where Ctrl+Z should undo the typing and not the last edit to the
 * experiment.
 */
function isTextField(target: EventTarget | null): boolean {
  return target instanceof Element && target.matches("input[type=text], .guess input, textarea");
}
