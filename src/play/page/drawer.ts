/** A panel that opens over the page. It closes when the user presses Escape or clicks elsewhere. */

import { element } from "../../view/page/dom.ts";

interface Drawer {
  readonly opener: HTMLButtonElement;
  readonly root: HTMLElement;
}

export function drawer(name: string, content: readonly HTMLElement[]): Drawer {
  const opener = element("button", { type: "button", text: name });
  const closer = element("button", {
    type: "button",
    text: "✕",
    class: "close",
    "aria-label": `Close ${name}`,
  });
  const head = element("div", { class: "group" }, [element("h2", { text: name }), closer]);
  const attributes = { class: "drawer", role: "dialog", "aria-label": name, popover: "auto" };
  const root = element("div", attributes, [head, ...content]);
  opener.popoverTargetElement = root;
  closer.popoverTargetElement = root;
  return { opener, root };
}
