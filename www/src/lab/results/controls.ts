// Small elements that the debugger's panes share.

import { button, h, onKey } from "../../ui/dom";
import type { Model } from "../model";

/** Returns a button that shows its keyboard shortcut, which must not be a key that types into the editor. */
export function keyButton(label: string, key: string, action: () => void): HTMLButtonElement {
  const element = button(label, action, { "aria-keyshortcuts": key === "Esc" ? "Escape" : key.replace("⇧", "Shift+") });
  element.append(h("kbd", { "aria-hidden": "true" }, key));
  return element;
}

/** Shows the parts of a text that are in backticks as code, and links to the student's lines that it names. */
export function withLinks(text: string, { files, debug }: Pick<Model, "files" | "debug">): (HTMLElement | string)[] {
  return text.split(/(`[^`]*`|[\w./-]+\.go:\d+)/).map((part, i) => {
    if (i % 2 === 0) return part;
    if (part.startsWith("`")) return h("code", {}, part.slice(1, -1));
    const [path, number] = part.split(":");
    const [file, line] = [files.resolve(path!), Number(number)];
    if (!file) return part;
    const go = () =>
      debug.stepper.goToLine((other) => files.resolve(other) === file, line) || files.reveal({ file, line });
    return button(part, go, { class: "place", translate: "no" });
  });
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
