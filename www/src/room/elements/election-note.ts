// <tabraft-election> describes the last change of leader, until it is dismissed.

import { button, h, say, set } from "../../ui/dom";
import { ElectionNarrator, type ElectionSummary } from "../election";
import { live } from "../live";

export class ElectionNote extends HTMLElement {
  #headline = h("strong");
  #details = h("p");
  #summary: ElectionSummary | undefined;
  #dismissedTerm = 0;

  connectedCallback(): void {
    this.append(
      h("div", { role: "status" }, this.#headline, this.#details),
      button("✕", () => this.#dismiss(), { class: "quiet", "aria-label": "Dismiss" }),
    );
    this.#draw();
    const narrator = new ElectionNarrator();
    // Listen to the server directly, because live.watch skips states while the tab is hidden.
    addEventListener("tabraft", () =>
      live.api!.on("state", (state) => (this.#summary = narrator.follow(state, performance.now()))),
    );
    live.watch(() => this.#draw());
  }

  #dismiss(): void {
    this.#dismissedTerm = this.#summary?.term ?? 0;
    this.#draw();
  }

  #draw(): void {
    const summary = this.#summary?.term === this.#dismissedTerm ? undefined : this.#summary;
    set(this, "data-tint", summary !== undefined && summary.term % 6);
    say(this.#headline, summary?.headline ?? "");
    say(this.#details, summary?.details ?? "");
  }
}
