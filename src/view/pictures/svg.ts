/**
 * Helpers for generating SVG. Coordinates are rounded to one decimal place, so that the output is
 * identical across platforms. All text is escaped, because it can come from the nodes under test.
 */

import { mapPalette, PALETTE } from "../palette.ts";
import { printable } from "../../harness/history/text.ts";
import { type Pen } from "./space-time.ts";

type Attributes = Readonly<Record<string, string | number>>;

/** Builds an element. `content` is inserted as markup, without escaping. */
export function tag(name: string, attributes: Attributes, content = ""): string {
  let list = "";
  for (const key in attributes) {
    const value = attributes[key]!;
    list += ` ${key}="${typeof value === "number" ? formatCoordinate(value) : escapeXml(value)}"`;
  }
  return content === "" ? `<${name}${list}/>` : `<${name}${list}>${content}</${name}>`;
}

export function text(x: number, y: number, className: string, content: string): string {
  return tag("text", { x, y, class: className }, escapeXml(content));
}

/** A <title> element, which browsers show on hover. */
export function tooltip(content: string): string {
  return tag("title", {}, escapeXml(content));
}

export function formatCoordinate(value: number): string {
  // Adding 0 normalises −0 to 0.
  return `${Math.round(value * 10) / 10 + 0}`;
}

/**
 * Matches a markup character, or any character that is not printable ASCII. Most attribute values
 * contain neither.
 */
const MAY_NEED_ESCAPING = /[&<>"]|[^ -~]/u;

const ESCAPES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
};

/**
 * Escapes markup, and replaces the characters that XML cannot represent, such as lone surrogates
 * and most control characters.
 */
function escapeXml(content: string): string {
  if (!MAY_NEED_ESCAPING.test(content)) return content;
  return printable(content)
    .replaceAll(/[\uFFFE\uFFFF]/gu, "\uFFFD")
    .replaceAll(/[&<>"]/gu, (character) => ESCAPES[character] ?? character);
}

/**
 * Implements the part of the canvas API that the space-time diagram uses, by appending SVG elements
 * to `parts`. The diagram draws time along the x axis. This pen swaps x and y so that time runs
 * downwards. Colours are given as palette names, and become CSS classes that follow the theme.
 */
export class SvgPen implements Pen {
  strokeStyle: unknown = "";
  fillStyle: unknown = "";
  globalAlpha: number = 1;
  lineWidth: number = 1;
  font: string = "";
  textAlign: string = "";
  textBaseline: string = "";
  readonly #parts: string[];
  #path = "";
  #dashes = "";
  /**
   * The position and rotation for the next `fillText`. On a canvas, `translate` and `rotate` also
   * affect shapes, but here they affect only text.
   */
  #textX = 0;
  #textY = 0;
  #textDegrees = 0;

  constructor(parts: string[]) {
    this.#parts = parts;
  }

  beginPath(): void {
    this.#path = "";
  }

  moveTo(x: number, y: number): void {
    this.#path += `M${formatCoordinate(y)} ${formatCoordinate(x)}`;
  }

  lineTo(x: number, y: number): void {
    this.#path += `L${formatCoordinate(y)} ${formatCoordinate(x)}`;
  }

  closePath(): void {
    this.#path += "z";
  }

  arc(x: number, y: number, radius: number): void {
    const semicircle = `a${radius} ${radius} 0 1 0 `;
    this.#path += `M${formatCoordinate(y - radius)} ${formatCoordinate(x)}`;
    this.#path += `${semicircle}${2 * radius} 0${semicircle}${-2 * radius} 0z`;
  }

  setLineDash(lengths: number[]): void {
    this.#dashes = lengths.join(" ");
  }

  stroke(): void {
    if (this.#path === "") return;
    const attributes = {
      d: this.#path,
      class: `s-${this.strokeStyle}`,
      "stroke-width": this.lineWidth,
      ...this.#opacity(),
      ...(this.#dashes !== "" && { "stroke-dasharray": this.#dashes }),
    };
    this.#parts.push(tag("path", attributes));
  }

  fill(): void {
    if (this.#path === "") return;
    const attributes = { d: this.#path, class: `f-${this.fillStyle}`, ...this.#opacity() };
    this.#parts.push(tag("path", attributes));
  }

  fillRect(x: number, y: number, width: number, height: number): void {
    const bounds = { x: y, y: x, width: height, height: width };
    this.#parts.push(tag("rect", { ...bounds, class: `f-${this.fillStyle}`, ...this.#opacity() }));
  }

  // Every label sets its own transform, so there is no state to save or restore.
  save(): void {}

  restore(): void {}

  translate(x: number, y: number): void {
    this.#textX = y;
    this.#textY = x;
  }

  rotate(radians: number): void {
    const degrees = 90 - (radians * 180) / Math.PI;
    this.#textDegrees = degrees > 90 ? degrees - 180 : degrees;
  }

  fillText(content: string, x: number, y: number): void {
    const translation = `translate(${formatCoordinate(this.#textX)} ${formatCoordinate(this.#textY)})`;
    const transform = `${translation} rotate(${formatCoordinate(this.#textDegrees)})`;
    this.#parts.push(tag("g", { transform }, text(x, y, "on", content)));
  }

  #opacity(): Attributes {
    return this.globalAlpha < 1 ? { opacity: this.globalAlpha } : {};
  }
}

const BASE_CSS = `path{fill:none}
text{font:12px ui-sans-serif,system-ui,sans-serif}
.name{font-weight:600;text-anchor:middle}
.small,.end,.middle{font-size:11px}
.end{text-anchor:end}
.middle{text-anchor:middle}
.on{font-size:10px;text-anchor:middle}`;

/**
 * Returns the CSS rules for the colours of the light (0) or dark (1) theme. The rules define
 * classes for each colour instead of custom properties, which some SVG renderers do not support.
 */
function themeCss(theme: 0 | 1): string {
  const rules = mapPalette(
    (pair, name) => `.s-${name}{stroke:${pair[theme]}}.f-${name}{fill:${pair[theme]}}`,
  );
  const textColour = PALETTE.text[theme];
  const mutedColour = PALETTE.muted[theme];
  return `text{fill:${textColour}}.small,.end,.middle{fill:${mutedColour}}${Object.values(rules).join("")}`;
}

/** Wraps content in a complete SVG document that follows the system's light or dark theme. */
export function svgDocument(
  width: number,
  height: number,
  title: string,
  content: readonly string[],
): string {
  const style = `${BASE_CSS}
${themeCss(0)}
@media (prefers-color-scheme:dark){${themeCss(1)}}`;
  const attributes = {
    xmlns: "http://www.w3.org/2000/svg",
    width,
    height,
    viewBox: `0 0 ${formatCoordinate(width)} ${formatCoordinate(height)}`,
    role: "img",
  };
  const background = tag("rect", { width: "100%", height: "100%", class: "f-surface" });
  const parts = [tooltip(title), `<style>${style}</style>`, background, ...content];
  return `${tag("svg", attributes, `\n${parts.join("\n")}\n`)}\n`;
}
