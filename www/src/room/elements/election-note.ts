// <tabraft-election> describes the last change of leader, until it is dismissed, and offers its replay.

import { button, h, say, set } from "../../ui/dom";
import { ElectionNarrator, type ElectionSummary } from "../election";
import { live } from "../live";
import { showReplay } from "../replay/dialog";
import type { ElectionRecord } from "../replay/record";

export class ElectionNote extends HTMLElement {
  #headline = h("strong");
  #details = h("p");
  #summary: ElectionSummary | undefined;
  #dismissedTerm = 0;

  connectedCallback(): void {
    this.append(
      h("div", { role: "status" }, this.#headline, this.#details),
      button("Replay the election", () => void this.#replay(), { class: "replay" }),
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

  async #replay(): Promise<void> {
    const summary = this.#summary;
    // The call fails if the server has just stopped. Then, or after another election, this note is about to change.
    const record = (await live.api!.electionRecord().catch(() => null)) as ElectionRecord | null;
    if (summary && record?.term === summary.term) showReplay(record, summary, live.state!.id);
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
