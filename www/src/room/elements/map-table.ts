// <tabraft-map> shows the key-value store as this server has applied it. For a large store it shows only the first keys
// in alphabetical order.

import type { State } from "../../client/api";
import type { Preview } from "../../client/client";
import { h, renew, say, set } from "../../ui/dom";
import { live } from "../live";
import { count } from "../../ui/labels";

interface Row {
  element: HTMLTableRowElement;
  value: HTMLTableCellElement;
}

export class MapTable extends HTMLElement {
  #rows = new Map<string, Row>();
  #body = h("tbody");
  #summary = h("p", { class: "summary" });
  #empty = h("p", { class: "empty" });
  #drawn = "";

  connectedCallback(): void {
    this.append(
      this.#summary,
      h(
        "div",
        { class: "scroller", tabindex: 0, role: "region", "aria-label": "Key-value store" },
        this.#empty,
        h(
          "table",
          { role: "table" },
          h("caption", { class: "offscreen" }, "Keys and values as this server has applied them"),
          h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "Key"), h("th", { scope: "col" }, "Value"))),
          this.#body,
        ),
      ),
    );
    live.watch((state) => this.#draw(state));
  }

  async #draw(state: State): Promise<void> {
    if (this.hidden) return;
    const now = `${state.cluster} ${state.lastApplied} ${state.role === "stopped" && state.problem}`;
    if (now === this.#drawn) return;
    const first = this.#drawn === "";
    this.#drawn = now;
    renew(
      this.#empty,
      ...(state.problem === "crashed"
        ? ["Lost in the crash. A restart rebuilds it from the snapshot and the log."]
        : state.role === "stopped"
          ? ["This server has stopped, so its copy of the data is unavailable."]
          : ["This server's copy has no keys. Try ", h("code", {}, "put color green"), "."]),
    );
    this.#show(await live.api!.first().catch(() => ({ count: 0, entries: [] })), first);
    if (state.role === "stopped") say(this.#summary, "");
  }

  #show({ count: all, entries }: Preview, quietly: boolean): void {
    const visible = new Set(entries.map(([key]) => key));
    for (const [key, row] of this.#rows) {
      if (visible.has(key)) continue;
      row.element.remove();
      this.#rows.delete(key);
    }
    let previous: Element | null = null;
    for (const [key, value] of entries) {
      const row = this.#rows.get(key) ?? this.#add(key);
      if (row.value.textContent !== value) {
        say(row.value, value);
        row.value.title = value;
        row.element.classList.remove("changed");
        if (!quietly) requestAnimationFrame(() => row.element.classList.add("changed"));
      }
      const next: Element | null = previous ? previous.nextElementSibling : this.#body.firstElementChild;
      if (next !== row.element) this.#body.insertBefore(row.element, next);
      previous = row.element;
    }
    set(this.#empty, "hidden", all > 0);
    say(this.#summary, all > entries.length ? `first ${entries.length} of ${count(all, "key")}` : count(all, "key"));
  }

  #add(key: string): Row {
    const value = h("td", { class: "value", translate: "no" });
    const row = { element: h("tr", {}, h("th", { scope: "row", title: key, translate: "no" }, key), value), value };
    this.#rows.set(key, row);
    return row;
  }
}
