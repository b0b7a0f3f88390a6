// <tabraft-anew> founds the room's cluster anew. A note says what was put aside in this browser.
// Before anything happens, a dialog asks, and says what is lost and what the other servers do.

import type { Kept, State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { live } from "../live";
import { remember, remembered } from "../../client/web-storage";
import { count, nameOf } from "../../ui/labels";

/** The storage key for the id of the newest server for which the user dismissed the note. */
const key = "tabraft.kept";

/** Reasons for which the note is not shown. After these, the cluster still has all data that the
 * server had. */
const quiet = new Set(["removed", "copied", "restored"]);

/** With these problems, the servers that were put aside may have the best data there is. Then the
 * note is always shown. */
const needed = new Set(["no-quorum", "alone", "two-clusters"]);

const reasons: Readonly<Record<string, string>> = {
  removed: "The cluster removed a server of this browser",
  replaced: "The room was founded anew by others",
  snapshot: "A server that this one did not know may have replaced what was stored here",
  founded: "The room was founded anew in this browser",
  copied: "A copy of a server that runs elsewhere was put aside",
  restored: "An old state of a server was put aside",
};

export class FoundAnew extends HTMLElement {
  #title = h("h2", { id: "anew-title" });
  #points = h("ul");
  #which = h("select", { "aria-label": "What to take back" });
  #trouble = h("p", { class: "trouble", role: "alert" });
  #go = button("", () => void this.#found(), { class: "danger" });
  #dialog = h(
    "dialog",
    { "aria-labelledby": "anew-title" },
    h("header", {}, this.#title),
    this.#points,
    this.#which,
    this.#trouble,
    h(
      "div",
      { class: "actions" },
      button("Cancel", () => this.#dialog.close(), { autofocus: true }),
      this.#go,
    ),
  );
  #happened = h("h3", { id: "kept-title" });
  #kept = h("p");
  #note = h(
    "div",
    { class: "note", role: "region", "aria-labelledby": "kept-title" },
    h("div", { role: "status" }, this.#happened, this.#kept),
    h(
      "div",
      { class: "actions" },
      button("Take it back…", () => this.askBack()),
      button("Dismiss", () => this.#dismiss()),
    ),
  );
  /** The server that the note is about. */
  #newest = "";
  /** The server to found the cluster from. If it is undefined, the connected servers choose the
   * longest log. */
  #from: string | undefined;

  connectedCallback(): void {
    this.#note.hidden = true;
    this.append(this.#note, this.#dialog);
    this.#which.addEventListener("change", () => {
      this.#from = this.#which.value;
    });
    live.watch((state) => this.#draw(state));
  }

  #draw(state: State): void {
    const newest = needed.has(state.problem) ? state.kept[0] : state.kept.find(({ why }) => !quiet.has(why));
    set(this.#note, "hidden", newest === undefined || (remembered(key) === newest.id && !needed.has(state.problem)));
    if (!newest || this.#note.hidden) return;
    this.#newest = newest.id;
    say(this.#happened, `${reasons[newest.why] ?? "A server of this browser was put aside"}. `);
    say(
      this.#kept,
      `What this browser had stored before is kept until ${new Date(newest.until).toLocaleDateString("en", { day: "numeric", month: "long" })}, and can be taken back.`,
    );
  }

  #dismiss(): void {
    remember(key, this.#newest);
    live.stale();
  }

  /** Asks whether to go on with the connected servers. */
  ask(): void {
    const state = live.state!;
    const gone = new Intl.ListFormat("en").format(state.gone.map((id) => nameOf(state, id)));
    if (gone === "") {
      this.#show(undefined, "Keep this cluster?", "Keep this one", [
        "The room is founded anew from this side, with all that it has stored.",
        "The servers of the other side join as new ones. What they have stored is not merged: it is kept aside for a week, in their browsers.",
      ]);
      return;
    }
    this.#show(undefined, `Go on without ${gone}?`, "Go on without them", [
      "Do this only if they are gone for good. Otherwise open their tabs again or, if the room got a new link, open that link. Then nothing is lost.",
      "The servers that are here become a new cluster, with new names and the longest log that one of them has. The newest changes are lost if only the others had stored them.",
      "If the others come back, they join as new servers. What they have written meanwhile is not merged, even if they are the majority: it is kept aside for a week, in their browsers.",
    ]);
  }

  /** Asks whether to go back to a server that was put aside, and to which one. */
  askBack(): void {
    const kept = live.state!.kept;
    this.#which.replaceChildren(...kept.map((one) => h("option", { value: one.id }, keptWords(one))));
    this.#show(kept[0]!.id, "Take back what was put aside?", "Take it back", [
      "The room is founded anew from what this browser had stored, for everybody in it.",
      "What was written in the room since then is not merged: it is kept aside for a week, in each browser.",
    ]);
  }

  #show(from: string | undefined, title: string, act: string, points: string[]): void {
    this.#from = from;
    say(this.#title, title);
    this.#points.replaceChildren(...points.map((point) => h("li", {}, point)));
    this.#which.hidden = from === undefined;
    say(this.#trouble, "");
    say(this.#go, act);
    this.#dialog.showModal();
  }

  async #found(): Promise<void> {
    try {
      await live.api!.found(...(this.#from === undefined ? [] : [this.#from]));
      this.#dialog.close();
    } catch (error) {
      say(this.#trouble, (error as Partial<Error>).message ?? String(error));
    }
  }
}

function keptWords(one: Kept): string {
  return `${one.name}, ${count(one.lastIndex, "entry", "entries")}, put aside ${new Date(one.at).toLocaleString("en")}`;
}
