// The line that says why a button had no effect. It is cleared when the situation that it describes is over.

import type { State } from "../../client/api";
import { h, say } from "../../ui/dom";
import { live } from "../live";

export class ActionAnswer {
  readonly element = h("p", { class: "trouble", role: "alert" });
  #situation = "";
  /** The last known leader. A follower forgets it during a pre-vote, which changes nothing else. */
  #leader = "";

  constructor() {
    live.watch((state) => {
      this.#leader = state.leader || this.#leader;
      if (this.#situationOf(state) !== this.#situation) this.show("");
    });
  }

  show(text: string): void {
    this.#situation = live.state ? this.#situationOf(live.state) : "";
    say(this.element, text);
  }

  #situationOf({ role, term, quorum, teaching }: State): string {
    return JSON.stringify([role === "stopped", this.#leader, term, quorum.alive, teaching]);
  }
}
