// The theme: light, dark, or the system's. The browser remembers the choice.

import { remember, remembered } from "../platform/web-storage";

export type Theme = "auto" | "light" | "dark";

const themes: readonly Theme[] = ["auto", "light", "dark"];
const key = "tabraft.theme";

/** Returns the chosen theme. Without a choice, or if storage is forbidden, it is auto. */
export function theme(): Theme {
  const chosen = remembered(key);
  return themes.find((name) => name === chosen) ?? "auto";
}

/** Reports whether the page is dark now. */
export function isDark(): boolean {
  const chosen = theme();
  return chosen === "auto" ? systemIsDark() : chosen === "dark";
}

function systemIsDark(): boolean {
  return matchMedia("(prefers-color-scheme: dark)").matches;
}

/** Toggles between light and dark. If the result matches the system's theme, the page follows the system again. */
export function nextTheme(): Theme {
  const dark = !isDark(),
    next = dark === systemIsDark() ? "auto" : dark ? "dark" : "light";
  remember(key, next);
  applyTheme();
  return next;
}

/** Applies the chosen theme to the page. */
export function applyTheme(): void {
  document.documentElement.dataset["theme"] = theme();
}
