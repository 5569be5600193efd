/**
 * The colour palette shared by the web UI and the SVG files, and the colour of each message kind.
 */

/**
 * Each colour as a [light theme, dark theme] pair. Message kinds use the colour-blind-safe
 * Okabe–Ito palette, darkened where needed for contrast on white.
 */
export const PALETTE = {
  background: ["#f6f7f9", "#11151c"],
  surface: ["#ffffff", "#181e27"],
  raised: ["#eef0f4", "#222a36"],
  text: ["#1a1f29", "#e7ebf2"],
  muted: ["#596273", "#a3adbd"],
  line: ["#d4d9e2", "#323c4b"],
  accent: ["#0b63ce", "#6cb2ff"],
  bad: ["#b3261e", "#ff8a80"],
  good: ["#1b7a3d", "#6dd58c"],
  cut: ["#d98a00", "#f2b134"],
  loss: ["#7d5bc2", "#b79cf0"],
  duplicate: ["#2d8f8f", "#62c4c3"],
  "kind-0": ["#0072b2", "#56b4e9"],
  "kind-1": ["#d55e00", "#ff9f40"],
  "kind-2": ["#009e73", "#35c99a"],
  "kind-3": ["#cc79a7", "#e6a1c7"],
  "kind-4": ["#8a7a00", "#f0e442"],
  "kind-5": ["#3f8fc9", "#8fc7ff"],
  "kind-6": ["#6b7280", "#9aa4b2"],
  "kind-7": ["#a0522d", "#d9a066"],
} as const;

export type ColourName = keyof typeof PALETTE;

export function mapPalette(
  transform: (pair: readonly [light: string, dark: string], name: string) => string,
): Record<ColourName, string> {
  const entries = Object.entries(PALETTE).map(([name, pair]): string[] => [
    name,
    transform(pair, name),
  ]);
  return Object.fromEntries(entries);
}

/** The palette as CSS custom properties. */
export function paletteCss(): string {
  const rules = mapPalette(([light, dark], name) => `--${name}: light-dark(${light}, ${dark});`);
  return `:root { ${Object.values(rules).join(" ")} }`;
}

/**
 * Fixed colours for common message kinds, so that each of these kinds looks the same in every
 * report. A key is "node" or "client", followed by a message type.
 */
const FIXED_COLOURS: ReadonlyMap<string, ColourName> = new Map([
  ["node push", "kind-0"],
  ["node broadcast", "kind-0"],
  ["node gossip", "kind-0"],
  ["client broadcast", "kind-1"],
  ["client add", "kind-1"],
  ["client echo", "kind-1"],
  ["client read", "kind-5"],
  ["client init", "kind-6"],
  ["client topology", "kind-6"],
  ["client error", "bad"],
  ["node error", "bad"],
]);

const ASSIGNABLE_COLOURS = [
  "kind-0",
  "kind-1",
  "kind-2",
  "kind-3",
  "kind-4",
  "kind-5",
  "kind-6",
] as const;

/**
 * Gives each message kind its fixed colour, if it has one. The other kinds take the unused colours
 * in order. If the colours run out, all remaining kinds share "kind-7".
 */
export function assignKindColours(
  kinds: readonly { readonly id: string; colour: ColourName }[],
): void {
  const taken = new Set(kinds.map(({ id }) => FIXED_COLOURS.get(id)));
  const free = ASSIGNABLE_COLOURS.filter((colour) => !taken.has(colour));
  for (const kind of kinds) kind.colour = FIXED_COLOURS.get(kind.id) ?? free.shift() ?? "kind-7";
}
