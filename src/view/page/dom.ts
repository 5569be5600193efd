/** DOM helpers. Strings are always inserted as text, never as markup, so node output cannot execute. */

import { printable } from "../../tester/tester.ts";

type Tag = keyof HTMLElementTagNameMap;

/** `text` sets the text content. `true` sets a boolean attribute; `false` and undefined omit it. */
type Attributes = Readonly<Record<string, string | number | boolean | undefined>>;

export function element<Name extends Tag>(
  name: Name,
  attributes: Attributes = {},
  children: readonly Node[] = [],
): HTMLElementTagNameMap[Name] {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value === undefined || value === false) continue;
    if (key === "text") made.textContent = printable(`${value}`);
    else made.setAttribute(key, value === true ? "" : `${value}`);
  }
  made.append(...children);
  return made;
}

export function button(
  text: string,
  attributes: Attributes,
  pressed: (event: MouseEvent) => void,
): HTMLButtonElement {
  const made = element("button", { type: "button", text, ...attributes });
  made.addEventListener("click", pressed);
  return made;
}

/** Wraps a control in a label. */
export function labelled(text: string, control: HTMLElement, hint?: string): HTMLElement {
  return element("label", { class: "labelled", title: hint }, [element("span", { text }), control]);
}

export function select<const Value extends string>(
  options: readonly (readonly [value: Value, text: string])[],
  value: Value,
  changed: (value: Value) => void,
): HTMLSelectElement {
  const made = element(
    "select",
    {},
    options.map(([key, text]) => element("option", { value: key, text, selected: key === value })),
  );
  made.addEventListener("change", () => {
    const chosen = options[made.selectedIndex];
    if (chosen !== undefined) changed(chosen[0]);
  });
  return made;
}

export function svgElement<Name extends keyof SVGElementTagNameMap>(
  name: Name,
  attributes: Readonly<Record<string, string>> = {},
  children: readonly Node[] = [],
): SVGElementTagNameMap[Name] {
  const made = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  made.append(...children);
  return made;
}

/** A spiral, as an SVG path in a 24 × 24 box. */
const LOGO = "M12 12c0-2 3-2 3 1s-4 5-7 3-3-8 1-10 10 0 11 5-2 10-7 11";

/** The logo followed by the page's name. */
export function brand(name: string): HTMLElement {
  const attributes = { viewBox: "0 0 24 24", class: "icon", "aria-hidden": "true" };
  const icon = svgElement("svg", attributes, [svgElement("path", { d: LOGO })]);
  return element("div", { class: "brand" }, [icon, element("span", { text: name })]);
}

/** Sizes a canvas for the device pixel ratio, clears it, and returns a context that draws in CSS pixels. */
export function contextOf(
  canvas: HTMLCanvasElement,
  width: number,
  height: number,
): CanvasRenderingContext2D {
  const ratio = window.devicePixelRatio || 1;
  const wide = Math.round(width * ratio);
  const high = Math.round(height * ratio);
  // Assigning a size reallocates the bitmap even if the size is unchanged.
  if (canvas.width !== wide) canvas.width = wide;
  if (canvas.height !== high) canvas.height = high;
  canvas.style.height = `${height}px`;
  const context = canvas.getContext("2d");
  if (context === null) throw new Error("This browser does not support canvas drawing");
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.clearRect(0, 0, width, height);
  return context;
}

/** Copies an element's text and reports the outcome. If the clipboard is unavailable, selects the text instead. */
export async function copyFrom(
  holder: HTMLElement,
  done: string,
  told: (text: string) => void,
): Promise<void> {
  try {
    await navigator.clipboard.writeText((holder.textContent ?? "").trim());
    told(done);
  } catch {
    getSelection()?.selectAllChildren(holder);
    told("Clipboard unavailable. The text is selected; press Ctrl+C or ⌘C to copy it.");
  }
}
