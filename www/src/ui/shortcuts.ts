// Keyboard shortcuts that act anywhere on a page. Dictation and screen readers type single characters for purposes of
// their own, so a user can switch those shortcuts off, for all pages of the browser (WCAG 2.1.4).

import { forget, remember, remembered } from "../platform/web-storage";
import { h, onKey } from "./dom";

const key = "tabraft.shortcuts";

const areOn = () => remembered(key) !== "off";

/** Calls fn on each keydown in the page, except for a single character while such shortcuts are switched off. */
export function onShortcut(fn: (event: KeyboardEvent) => void): void {
  onKey(document, (event) => {
    const isCharacter = event.key.length === 1 && !event.ctrlKey && !event.metaKey;
    if (!isCharacter || areOn()) fn(event);
  });
}

/** Returns the checkbox that switches the shortcuts of a single character on and off. */
export function shortcutSwitch(): HTMLElement {
  const box = h("input", { type: "checkbox", checked: areOn() });
  box.addEventListener("change", () => (box.checked ? forget(key) : remember(key, "off")));
  return h("label", { class: "shortcut-switch" }, box, "Single-key shortcuts, such as H for large text");
}
