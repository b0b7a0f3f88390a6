// <tabraft-facts> is the line at the foot of the page. It has facts about this server, and leads a
// guest to a room of their own.

import type { State } from "../../client/api";
import { h, say, set } from "../../ui/dom";
import { live } from "../live";
import { at } from "../../ui/site";
import { grouped } from "../../ui/labels";

export class FactsLine extends HTMLElement {
  #list = h("dl");
  #values = new Map<string, HTMLElement>();
  /** The link to a guest's own room. */
  #home = link("", "My own room");

  connectedCallback(): void {
    this.setAttribute("role", "contentinfo");
    for (const name of ["cluster", "snapshot", "signaling", "storage", "refused"]) {
      const value = h("dd", {}, "–");
      this.#values.set(name, value);
      this.#list.append(h("div", {}, h("dt", {}, name), value));
    }
    this.#values.get("refused")!.parentElement!.hidden = true;
    this.#home.hidden = true;
    this.append(this.#list, h("nav", {}, this.#home));
    live.watch((state) => this.#draw(state));
  }

  #draw(state: State): void {
    const { storage } = state;
    set(this.#home, "hidden", !state.room.guest);
    const facts: Record<string, string> = {
      cluster: state.cluster.slice(0, 8) || "none yet",
      snapshot: state.snapshotIndex === 0 ? "none" : grouped(state.snapshotIndex),
      signaling: state.signaling === "none" ? "none: tabs of this browser only" : state.signaling,
      storage: storage.error ?? storage.kind,
      refused: state.refused,
    };
    set(this.#values.get("refused")!.parentElement!, "hidden", state.refused === "");
    for (const [name, text] of Object.entries(facts)) say(this.#values.get(name)!, text);
  }
}

function link(page: string, text: string): HTMLAnchorElement {
  return h("a", { href: at(page), target: "_blank", rel: "noopener" }, text);
}
