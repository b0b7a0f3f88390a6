// The manual's search box. It searches a static index in the browser, so it needs no server.

import { h, onKey } from "../ui/dom";
import { onShortcut } from "../ui/shortcuts";
import { excerpt, patternsOf, rank } from "./ranking";
import type { Section } from "./section-json";

const maxResults = 10;

/** `<manual-search data-index data-root>`: a combobox. The keys "/" and Ctrl-K move the focus to it. */
export class ManualSearch extends HTMLElement {
  #input = h("input", {
    type: "search",
    placeholder: "Search the manual  /",
    autocomplete: "off",
    role: "combobox",
    "aria-label": "Search the manual",
    "aria-controls": "search-results",
    "aria-expanded": "false",
    "aria-keyshortcuts": "/ Control+K",
  });
  #list = h("div", { id: "search-results", role: "listbox", "aria-label": "Search results" });
  #status = h("p", { role: "status" });
  #panel = h("div", { class: "results", hidden: true }, this.#list, this.#status);
  #index: Promise<Section[]> | undefined;
  #selected = 0;

  connectedCallback(): void {
    this.append(this.#input, this.#panel);
    this.#input.addEventListener("focus", () => void this.#search());
    this.#input.addEventListener("input", () => void this.#search());
    this.#input.addEventListener("blur", () => this.#show(false));
    this.#panel.addEventListener("mousedown", (event) => event.preventDefault()); // a blur would close the panel
    this.#list.addEventListener("click", () => this.#input.blur());
    onKey(this.#input, (event) => this.#onKey(event));
    onShortcut((event) => {
      const typing = event.target instanceof Element && event.target.closest("input, textarea");
      if (event.ctrlKey || event.metaKey ? event.key !== "k" : event.key !== "/" || typing) return;
      event.preventDefault();
      this.#input.focus();
      this.#input.select();
    });
  }

  #onKey(event: KeyboardEvent): void {
    if (event.key === "ArrowDown") this.#select(this.#selected + 1);
    else if (event.key === "ArrowUp") this.#select(this.#selected - 1);
    else if (event.key === "Enter") this.#list.querySelector<HTMLElement>("[aria-selected=true]")?.click();
    else if (event.key === "Escape") this.#input.blur();
    else return;
    event.preventDefault();
  }

  async #search(): Promise<void> {
    this.#index ??= fetch(this.dataset.index!).then((response) => response.json() as Promise<Section[]>);
    const sections = await this.#index.catch(() => (this.#index = undefined));
    const patterns = patternsOf(this.#input.value);
    const found = rank(sections ?? [], patterns).slice(0, maxResults);
    this.#list.replaceChildren(
      ...found.map(({ page, heading, address, text }, i) =>
        h(
          "a",
          { id: `search-result-${i}`, href: this.dataset.root + address, role: "option", tabindex: "-1" },
          h("b", {}, heading ? `${page} › ${heading}` : page),
          h("small", {}, ...excerpt(text, patterns).map((part, n) => (n % 2 ? h("mark", {}, part) : part))),
        ),
      ),
    );
    this.#status.hidden = found.length > 0;
    this.#status.textContent = sections
      ? "No results."
      : "The search index could not be loaded. Check your connection.";
    this.#show(patterns.length > 0 && document.activeElement === this.#input);
    this.#select(0);
  }

  #show(open: boolean): void {
    this.#panel.hidden = !open;
    this.#input.setAttribute("aria-expanded", String(open));
  }

  #select(position: number): void {
    const options = [...this.#list.children];
    this.#selected = (position + options.length) % (options.length || 1);
    options.forEach((option, i) => option.setAttribute("aria-selected", String(i === this.#selected)));
    this.#input.setAttribute("aria-activedescendant", options[this.#selected]?.id ?? "");
    options[this.#selected]?.scrollIntoView({ block: "nearest" });
  }
}
