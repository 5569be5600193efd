/** Light and dark theme selection, and the matching colours for canvas drawing. */

import { mapPalette } from "../palette.ts";
import { type Colours } from "../pictures/space-time.ts";
import { button } from "./dom.ts";

const CHOICES = ["system", "light", "dark"] as const;
type Theme = (typeof CHOICES)[number];

const KEY = "eddy-theme";

/** A button that cycles through the themes. `onChange` is also called when the system theme changes. */
export function themeSwitch(changed: () => void): HTMLElement {
  let theme = stored();
  const apply = (): void => {
    document.documentElement.style.colorScheme = theme === "system" ? "" : theme;
    made.textContent = `Theme: ${theme}`;
  };
  const made = button("", { title: "Switch between the system, light and dark themes" }, () => {
    theme = CHOICES[(CHOICES.indexOf(theme) + 1) % CHOICES.length] ?? "system";
    store(theme);
    apply();
    changed();
  });
  apply();
  SYSTEM.addEventListener("change", changed);
  return made;
}

const SYSTEM = matchMedia("(prefers-color-scheme: dark)");

/** Matches if the user has asked for less animation. */
export const STILL: MediaQueryList = matchMedia("(prefers-reduced-motion: reduce)");

function isDark(): boolean {
  const { colorScheme } = document.documentElement.style;
  return colorScheme === "" ? SYSTEM.matches : colorScheme === "dark";
}

/** Storage may be unavailable on file:// pages. */
function stored(): Theme {
  try {
    return CHOICES.find((theme) => theme === localStorage.getItem(KEY)) ?? "system";
  } catch {
    return "system";
  }
}

function store(theme: Theme): void {
  try {
    localStorage.setItem(KEY, theme);
  } catch {
    // Without storage, the choice lasts until the page is closed.
  }
}

/** The palette resolved for the current theme. */
export function coloursNow(): Colours {
  const theme = isDark() ? 1 : 0;
  return { ...mapPalette((pair) => pair[theme]), font: getComputedStyle(document.body).fontFamily };
}
