// <tabraft-election> describes the last change of leader, until it is dismissed, and offers its replay.

import type { State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { lastElection, type ElectionSummary } from "../election";
import { live } from "../live";
import { showReplay } from "../replay/dialog";

export class ElectionNote extends HTMLElement {
  #headline = h("strong");
  #details = h("p");
  #summary: ElectionSummary | undefined;
  #dismissed = "";

  connectedCallback(): void {
    this.append(
      h("div", { role: "status" }, this.#headline, this.#details),
      button("Replay the election", () => void showReplay(this.#summary!), { class: "replay" }),
      button("✕", () => this.#dismiss(), { class: "quiet", "aria-label": "Dismiss" }),
    );
    live.watch((state) => this.#follow(state));
  }

  async #follow(state: State): Promise<void> {
    this.#summary = await lastElection.follow(state, () => live.api!.electionRecord());
    this.#draw();
  }

  #dismiss(): void {
    this.#dismissed = keyOf(this.#summary);
    this.#draw();
  }

  #draw(): void {
    const summary = keyOf(this.#summary) === this.#dismissed ? undefined : this.#summary;
    set(this, "data-tint", summary !== undefined && summary.election.term % 6);
    say(this.#headline, summary?.headline ?? "");
    say(this.#details, summary?.details ?? "");
  }
}

/** Identifies an election. Its term alone does not, because a term can occur again after a restore. */
function keyOf(summary: ElectionSummary | undefined): string {
  return summary ? `${summary.self} ${summary.election.term}` : "";
}
