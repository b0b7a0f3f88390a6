// <tabraft-conflict> shows how the versions of a room differ, and lets a person download them and choose one.

import { button, download, h, say } from "../../ui/dom";
import { count } from "../../ui/labels";
import { differences, type Entries } from "../differences";
import { live } from "../live";

/** The keys of each version by its id, beginning with this tab's. A string says why a version cannot be read. */
type Versions = Map<string, Entries | string>;

async function readVersions(): Promise<Versions> {
  const { cluster, conflicts } = live.state!,
    ids = [cluster, ...conflicts.map(({ id }) => id)];
  const read = async (id: string) => [id, await live.api!.read(id).catch((error: Error) => error.message)] as const;
  return new Map(await Promise.all(ids.map(read)));
}

/** Describes what a choice for one version discards. */
const discardedBy = (id: string, versions: Versions) => JSON.stringify([...versions].filter(([other]) => other !== id));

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
    const shown = (this.#shown = JSON.stringify(live.state!.conflicts));
    say(this.#error, "");
    this.#versions.replaceChildren(h("p", {}, "Comparing the versions…"));
    const versions = await readVersions();
    if (shown === this.#shown) this.#draw(versions);
  }

  #draw(versions: Versions): void {
    const sections = [...versions].map(([id, entries], i) => {
      const title = i === 0 ? "This tab's version" : versions.size > 2 ? `Other version ${i}` : "The other version";
      const body =
        typeof entries === "string"
          ? [h("p", {}, `It cannot be shown: ${entries}.`)]
          : this.#describe(id, entries, versions);
      return h("section", { "aria-label": title }, h("h3", {}, title), ...body);
    });
    this.#versions.replaceChildren(...sections);
  }

  #describe(id: string, entries: Entries, versions: Versions): HTMLElement[] {
    const readable = [...versions.values()].filter((version) => typeof version !== "string"),
      lines = differences(entries, readable);
    return [
      h("p", {}, `${count(Object.keys(entries).length, "key", "keys")}.${lines.length > 0 ? " What differs:" : ""}`),
      h("ul", {}, ...lines.map((line) => h("li", {}, line))),
      h(
        "div",
        { class: "actions" },
        button("Download", () => downloadVersion(id, entries)),
        button("Keep this one", () => void this.#choose(id, versions), { class: "danger" }),
      ),
    ];
  }

  /** Keeps a version, unless the others are no longer as they are shown. */
  async #choose(id: string, shown: Versions): Promise<void> {
    const current = await readVersions();
    if (discardedBy(id, current) === discardedBy(id, shown)) {
      await live.api!.choose(id).catch((error: Error) => say(this.#error, error.message));
      return;
    }
    this.#draw(current);
    this.#versions.tabIndex = -1;
    this.#versions.focus(); // the pressed button is gone
    say(this.#error, "Nothing was chosen, because a version has changed. Compare them again, and then choose.");
  }
}
