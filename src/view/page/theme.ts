/** Light or dark, as the system has it or as the switch says, and the colours that a canvas has then. */

import { mapPalette } from "../palette.ts";
import { type Colours } from "../pictures/space-time.ts";
import { button } from "./dom.ts";

const CHOICES = ["system", "light", "dark"] as const;
type Theme = (typeof CHOICES)[number];

const KEY = "eddy-theme";

/** A button that goes round the themes; `changed` hears of each change, the system's included. */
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

/** Whether somebody wants nothing to move by itself. */
export const STILL: MediaQueryList = matchMedia("(prefers-reduced-motion: reduce)");

function isDark(): boolean {
  const { colorScheme } = document.documentElement.style;
  return colorScheme === "" ? SYSTEM.matches : colorScheme === "dark";
}

/** A page from the file system may have no storage. */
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
    // The choice then lasts as long as the page.
  }
}

/** The colours that a canvas has now. */
export function coloursNow(): Colours {
  const theme = isDark() ? 1 : 0;
  return { ...mapPalette((pair) => pair[theme]), font: getComputedStyle(document.body).fontFamily };
}
