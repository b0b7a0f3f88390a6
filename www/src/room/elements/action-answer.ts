// The line that says why a button had no effect. It is cleared when the situation that it describes is over.

import type { State } from "../../client/api";
import { h, say } from "../../ui/dom";
import { live } from "../live";

export class ActionAnswer {
  readonly element = h("p", { class: "trouble", role: "alert" });
  #situation = "";

  constructor() {
    live.watch((state) => {
      if (situationOf(state) !== this.#situation) this.show("");
    });
  }

  show(text: string): void {
    this.#situation = live.state ? situationOf(live.state) : "";
    say(this.element, text);
  }
}

function situationOf({ leader, term, quorum, teaching }: State): string {
  return JSON.stringify([leader, term, quorum.alive, teaching]);
}
