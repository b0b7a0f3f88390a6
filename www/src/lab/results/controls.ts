// Small elements that the debugger's panes share.

import { button, h, onKey } from "../../ui/dom";

/** Returns a button that shows its keyboard shortcut. test-panel.ts handles the keys. */
export function keyButton(label: string, key: string, action: () => void): HTMLButtonElement {
  const element = button(label, action, { "aria-keyshortcuts": key === "Esc" ? "Escape" : key });
  element.append(h("kbd", { "aria-hidden": "true" }, key));
  return element;
}

/** Shows the parts of a text that are in backticks as code. */
export function withCode(text: string): (HTMLElement | string)[] {
  return text.split("`").map((part, i) => (i % 2 === 1 ? h("code", { translate: "no" }, part) : part));
}

/** Makes the buttons in a table one tab stop, within which the arrow keys move. */
export function withArrowKeys(table: HTMLElement): HTMLElement {
  const buttons = [...table.querySelectorAll("button")];
  for (const each of buttons.slice(1)) each.tabIndex = -1;
  onKey(table, (event) => {
    const at = event.target as HTMLButtonElement;
    const targets: Record<string, HTMLElement | null | undefined> = {
      ArrowLeft: buttons[buttons.indexOf(at) - 1],
      ArrowRight: buttons[buttons.indexOf(at) + 1],
      ArrowUp: at.closest("tr")?.previousElementSibling?.querySelector("button"),
      ArrowDown: at.closest("tr")?.nextElementSibling?.querySelector("button"),
    };
    const next = targets[event.key];
    if (!next) return;
    event.preventDefault();
    [at.tabIndex, next.tabIndex] = [-1, 0];
    next.focus();
  });
  return table;
}
