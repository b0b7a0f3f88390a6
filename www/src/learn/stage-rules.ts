// <stage-rules> shows whether Raft's safety properties hold. Its checkboxes inject bugs, to show why each rule is
// needed.

import { drawOnce, h, popover, say, set } from "../ui/dom";
import type { Player } from "../simulator/player";
import type { Property } from "../simulator/view";
import { bugSwitches } from "./switches";

export class StageRules extends HTMLElement {
  #summary = h("span");
  #properties = h("ul");

  start(player: Player): void {
    const { stage } = player;
    this.append(popover(this.#summary, this.#properties, bugSwitches(player)));
    this.#drawProperties(stage.view.lights);
    stage.listen(() => this.#drawProperties(stage.view.lights));
  }

  #drawProperties(properties: readonly Property[]): void {
    const broken = properties.some(({ holds }) => !holds);
    set(this, "data-broken", broken);
    say(this.#summary, broken ? "✕ Safety violated" : "✓ Safety holds");
    drawOnce(this.#properties, properties, () =>
      properties.map(({ name, text, holds }) => h("li", { "data-holds": holds }, h("strong", {}, name), ` ${text}`)),
    );
  }
}
