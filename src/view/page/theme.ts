/** Light and dark theme selection, and the matching colours for canvas drawing. */

import { mapPalette } from "../palette.ts";
import { type Colours } from "../pictures/space-time.ts";
import { button } from "./dom.ts";

const THEMES = ["system", "light", "dark"] as const;
type Theme = (typeof THEMES)[number];

const STORAGE_KEY = "eddy-theme";

/**
 * A button that cycles through the themes. `onChange` is called after each click, and also when the
 * system theme changes.
 */
export function themeSwitch(onChange: () => void): HTMLElement {
  let theme = loadTheme();
  const apply = (): void => {
    document.documentElement.style.colorScheme = theme === "system" ? "" : theme;
    toggle.textContent = `Theme: ${theme}`;
  };
  const toggle = button("", { title: "Switch between the system, light and dark themes" }, () => {
    theme = THEMES[(THEMES.indexOf(theme) + 1) % THEMES.length] ?? "system";
    saveTheme(theme);
    apply();
    onChange();
  });
  apply();
  PREFERS_DARK.addEventListener("change", onChange);
  return toggle;
}

const PREFERS_DARK = matchMedia("(prefers-color-scheme: dark)");

/** Matches if the user has asked for less animation. */
export const PREFERS_REDUCED_MOTION: MediaQueryList = matchMedia(
  "(prefers-reduced-motion: reduce)",
);

function isDark(): boolean {
  const { colorScheme } = document.documentElement.style;
  return colorScheme === "" ? PREFERS_DARK.matches : colorScheme === "dark";
}

/**
 * Returns the saved theme. Returns "system" if no theme is saved or if `localStorage` throws, which
 * can happen on file:// pages.
 */
function loadTheme(): Theme {
  try {
    return THEMES.find((theme) => theme === localStorage.getItem(STORAGE_KEY)) ?? "system";
  } catch {
    return "system";
  }
}

function saveTheme(theme: Theme): void {
  try {
    localStorage.setItem(STORAGE_KEY, theme);
  } catch {
    // Without storage, the choice lasts until the page is closed.
  }
}

/** The palette resolved for the current theme. */
export function currentColours(): Colours {
  // Each colour in the palette is a [light, dark] pair.
  const index = isDark() ? 1 : 0;
  return { ...mapPalette((pair) => pair[index]), font: getComputedStyle(document.body).fontFamily };
}
