// <tabraft-conflict> shows how the versions of a room differ, and lets a person download them and choose one.

import { button, download, h, say } from "../../ui/dom";
import { count } from "../../ui/labels";
import { live } from "../live";

type Entries = Record<string, string>;

/** How many differing keys a version shows, and how many characters of each key and value. */
const maxKeys = 6,
  maxLength = 40;

const shorten = (text: string) => (text.length > maxLength ? `${text.slice(0, maxLength)}…` : text);
const valueOf = (entries: Entries, key: string) => (Object.hasOwn(entries, key) ? entries[key] : undefined);

export function downloadVersion(id: string, entries: Entries): void {
  download(`${live.state!.room.name}-${id}.json`, JSON.stringify(entries, null, 2), "application/json");
}

export class ConflictDialog extends HTMLElement {
  #versions = h("div", { class: "versions", "aria-live": "polite" });
  #error = h("p", { class: "trouble", role: "alert" });
  #dialog = h(
    "dialog",
    { "aria-labelledby": "conflict-title" },
    h("header", {}, h("h2", { id: "conflict-title" }, "Which version should this room keep?")),
    h(
      "p",
      {},
      "The choice is for everyone, and nothing is merged. A version that you do not choose can still be downloaded " +
        "or restored for a week, on the devices that had it.",
    ),
    this.#versions,
    this.#error,
    h(
      "div",
      { class: "actions" },
      button("Decide later", () => this.#dialog.close(), { autofocus: true }),
    ),
  );
  /** The conflicts that the dialog shows, as JSON. */
  #shown = "";

  connectedCallback(): void {
    this.append(this.#dialog);
    live.watch(({ conflicts }) => {
      if (!this.#dialog.open || JSON.stringify(conflicts) === this.#shown) return;
      if (conflicts.length === 0) this.#dialog.close();
      else void this.#load();
    });
  }

  ask(): void {
    void this.#load();
    this.#dialog.showModal();
  }

  async #load(): Promise<void> {
    const { cluster, conflicts } = live.state!,
      ids = [cluster, ...conflicts.map(({ id }) => id)],
      shown = (this.#shown = JSON.stringify(conflicts));
    say(this.#error, "");
    this.#versions.replaceChildren(h("p", {}, "Comparing the versions…"));
    const results = await Promise.all(ids.map((id) => live.api!.read(id).catch((error: Error) => error.message)));
    if (shown !== this.#shown) return;
    const all = results.filter((result) => typeof result !== "string");
    const differing = [...new Set(all.flatMap(Object.keys))]
      .filter((key) => all.some((entries) => valueOf(entries, key) !== valueOf(all[0]!, key)))
      .sort();
    this.#versions.replaceChildren(
      ...results.map((result, i) => {
        const title = i === 0 ? "This tab's version" : ids.length > 2 ? `Other version ${i}` : "The other version";
        const body =
          typeof result === "string"
            ? [h("p", {}, `It cannot be shown: ${result}.`)]
            : this.#describe(ids[i]!, result, differing);
        return h("section", { "aria-label": title }, h("h3", {}, title), ...body);
      }),
    );
  }

  #describe(id: string, entries: Entries, differing: string[]): HTMLElement[] {
    const lines = differing.slice(0, maxKeys).map((key) => {
      const value = valueOf(entries, key);
      return value === undefined ? `no ${shorten(key)}` : `${shorten(key)} = ${shorten(value)}`;
    });
    if (differing.length > maxKeys) lines.push(`and ${differing.length - maxKeys} more`);
    const choose = () => live.api!.choose(id).catch((error: Error) => say(this.#error, error.message));
    return [
      h("p", {}, `${count(Object.keys(entries).length, "key", "keys")}.${lines.length > 0 ? " What differs:" : ""}`),
      h("ul", {}, ...lines.map((line) => h("li", {}, line))),
      h(
        "div",
        { class: "actions" },
        button("Download", () => downloadVersion(id, entries)),
        button("Keep this one", () => void choose(), { class: "danger" }),
      ),
    ];
  }
}
