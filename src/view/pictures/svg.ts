/**
 * Helpers for generating SVG. Coordinates are rounded to one decimal so that output is identical across platforms.
 * All text is escaped, because it can come from the nodes under test.
 */

import { mapPalette, PALETTE } from "../palette.ts";
import { printable } from "../../tester/tester.ts";
import { type Pen } from "./space-time.ts";

type Attributes = Readonly<Record<string, string | number>>;

/** Builds an element. `content` is inserted as markup, without escaping. */
export function tag(name: string, attributes: Attributes, content = ""): string {
  const list = Object.entries(attributes)
    .map(
      ([key, value]) => ` ${key}="${typeof value === "number" ? coordinate(value) : xml(value)}"`,
    )
    .join("");
  return content === "" ? `<${name}${list}/>` : `<${name}${list}>${content}</${name}>`;
}

export function text(x: number, y: number, style: string, content: string): string {
  return tag("text", { x, y, class: style }, xml(content));
}

/** A <title> element, which browsers show on hover. */
export function hint(content: string): string {
  return tag("title", {}, xml(content));
}

export function coordinate(value: number): string {
  // Adding 0 normalises −0 to 0.
  return `${Math.round(value * 10) / 10 + 0}`;
}

const ESCAPES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
};

/** Escapes markup, and replaces what XML cannot represent: most control characters and lone surrogates. */
function xml(content: string): string {
  return printable(content)
    .replaceAll(/[\uFFFE\uFFFF]/gu, "\uFFFD")
    .replaceAll(/[&<>"]/gu, (character) => ESCAPES[character] ?? character);
}

/**
 * A pen that writes SVG into `parts`, and turns the picture so that time runs down. Its colours are names of
 * the palette: the reader's theme decides.
 */
export function svgPen(parts: string[]): Pen {
  let path = "";
  let dashes = "";
  /** Where and how a text stands. */
  let [textX, textY, angle] = [0, 0, 0];
  const opacity = (): Attributes => (pen.globalAlpha < 1 ? { opacity: pen.globalAlpha } : {});
  const pen: Pen = {
    strokeStyle: "",
    fillStyle: "",
    globalAlpha: 1,
    lineWidth: 1,
    font: "",
    textAlign: "",
    textBaseline: "",
    beginPath() {
      path = "";
    },
    moveTo(x, y) {
      path += `M${coordinate(y)} ${coordinate(x)}`;
    },
    lineTo(x, y) {
      path += `L${coordinate(y)} ${coordinate(x)}`;
    },
    closePath() {
      path += "z";
    },
    arc(x, y, radius) {
      const half = `a${radius} ${radius} 0 1 0 `;
      path += `M${coordinate(y - radius)} ${coordinate(x)}${half}${2 * radius} 0${half}${-2 * radius} 0z`;
    },
    setLineDash(lengths) {
      dashes = lengths.join(" ");
    },
    stroke() {
      const style = { "stroke-width": pen.lineWidth, ...opacity() };
      const dashed = dashes === "" ? {} : { "stroke-dasharray": dashes };
      if (path !== "") {
        parts.push(tag("path", { d: path, class: `s-${pen.strokeStyle}`, ...style, ...dashed }));
      }
    },
    fill() {
      if (path !== "") {
        parts.push(tag("path", { d: path, class: `f-${pen.fillStyle}`, ...opacity() }));
      }
    },
    fillRect(x, y, width, height) {
      const size = { x: y, y: x, width: height, height: width };
      parts.push(tag("rect", { ...size, class: `f-${pen.fillStyle}`, ...opacity() }));
    },
    save() {},
    translate(x, y) {
      [textX, textY] = [y, x];
    },
    rotate(radians) {
      const degrees = 90 - (radians * 180) / Math.PI;
      angle = degrees > 90 ? degrees - 180 : degrees;
    },
    fillText(content, x, y) {
      const turned = `translate(${coordinate(textX)} ${coordinate(textY)}) rotate(${coordinate(angle)})`;
      parts.push(tag("g", { transform: turned }, text(x, y, "on", content)));
    },
    restore() {},
  };
  return pen;
}

const TEXTS = `path{fill:none}
text{font:12px ui-sans-serif,system-ui,sans-serif}
.name{font-weight:600;text-anchor:middle}
.small,.end,.middle{font-size:11px}
.end{text-anchor:end}
.middle{text-anchor:middle}
.on{font-size:10px;text-anchor:middle}`;

/** Uses classes because some SVG renderers do not support CSS custom properties. */
function rulesOf(theme: 0 | 1): string {
  const rules = mapPalette(
    (pair, name) => `.s-${name}{stroke:${pair[theme]}}.f-${name}{fill:${pair[theme]}}`,
  );
  const [plain, faint] = [PALETTE.text[theme], PALETTE.muted[theme]];
  return `text{fill:${plain}}.small,.end,.middle{fill:${faint}}${Object.values(rules).join("")}`;
}

/** Wraps content in a complete SVG document that follows the system's light or dark theme. */
export function picture(
  width: number,
  height: number,
  title: string,
  content: readonly string[],
): string {
  const style = `${TEXTS}
${rulesOf(0)}
@media (prefers-color-scheme:dark){${rulesOf(1)}}`;
  const attributes = {
    xmlns: "http://www.w3.org/2000/svg",
    width,
    height,
    viewBox: `0 0 ${coordinate(width)} ${coordinate(height)}`,
    role: "img",
  };
  const background = tag("rect", { width: "100%", height: "100%", class: "f-surface" });
  const parts = [hint(title), `<style>${style}</style>`, background, ...content];
  return `${tag("svg", attributes, `\n${parts.join("\n")}\n`)}\n`;
}
