// <tab-set> shows one of its children at a time, with a row of tabs above them. A child's attribute
// "label" is the text of its tab.

import { button, h, onKey, set } from "../../ui/dom";
import { live } from "../live";

export class TabSet extends HTMLElement {
  #panels: HTMLElement[] = [];
  #tabs: HTMLButtonElement[] = [];

  connectedCallback(): void {
    if (this.#tabs.length > 0) return;
    this.#panels = [...this.children] as HTMLElement[];
    this.#tabs = this.#panels.map((panel, i) => {
      panel.id ||= `panel-${panel.localName}`;
      set(panel, "role", "tabpanel");
      set(panel, "aria-label", panel.getAttribute("label")!);
      return button(panel.getAttribute("label")!, () => this.show(i), {
        role: "tab",
        class: "quiet",
        "aria-controls": panel.id,
      });
    });
    const list = h("div", { role: "tablist", "aria-label": "Views" }, ...this.#tabs);
    onKey(list, (event) => {
      const by = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
      if (by === undefined) return;
      event.preventDefault();
      const to =
        (this.#tabs.indexOf(document.activeElement as HTMLButtonElement) + by + this.#tabs.length) % this.#tabs.length;
      this.show(to);
      this.#tabs[to]!.focus();
    });
    this.prepend(list);
    this.show(0);
  }

  /** Shows the child with this index. */
  show(shown: number): void {
    live.redraw(); // a panel skips drawing while hidden, so it may be stale
    this.#panels.forEach((panel, i) => {
      panel.hidden = i !== shown;
    });
    this.#tabs.forEach((tab, i) => {
      set(tab, "aria-selected", String(i === shown));
      set(tab, "tabindex", i === shown ? 0 : -1);
    });
  }
}
