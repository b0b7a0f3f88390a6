// A menu button, with the keys of the WAI-ARIA pattern. Only Enter, Space and a click run an item.

import { button, h, onKey, set } from "../ui/dom";

export interface MenuGroup {
  label: string;
  items: Record<string, () => unknown>;
}

/** `groups` is called whenever the menu opens. */
export function menu(label: string, groups: () => MenuGroup[]): HTMLElement {
  const list = h("div", { role: "menu", "aria-label": label, hidden: true });
  const opener = button(label, () => show(list.hidden === true), { class: "quiet", "aria-haspopup": "menu" });
  const element = h("div", { class: "popover file-menu" }, opener, list);
  const item = ([text, run]: [string, () => unknown]) => {
    const choose = () => {
      show(false);
      run();
    };
    return button(text, choose, { role: "menuitem", class: "quiet", tabindex: -1 });
  };
  const group = ({ label, items }: MenuGroup) =>
    h(
      "div",
      { role: "group", "aria-label": label },
      h("span", { "aria-hidden": "true" }, label),
      ...Object.entries(items).map(item),
    );
  const show = (open: boolean) => {
    if (list.contains(document.activeElement)) opener.focus();
    list.replaceChildren(...(open ? groups().map(group) : []));
    list.hidden = !open;
    set(element, "open", open);
    set(opener, "aria-expanded", String(open));
    list.querySelector("button")?.focus();
  };
  show(false);
  document.addEventListener("pointerdown", ({ target }) => element.contains(target as Node) || show(false));
  onKey(element, (event) => {
    const { key } = event,
      items = [...list.querySelectorAll("button")],
      at = items.findIndex((each) => each === event.target);
    const next = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 }[key];
    if (key === "Tab") return show(false);
    if (key === "Escape") show(false);
    else if (list.hidden && (key === "ArrowDown" || key === "ArrowUp")) show(true);
    else if (next !== undefined) items.at(next)?.focus();
    else return;
    event.preventDefault();
  });
  return element;
}
