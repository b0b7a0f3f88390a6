// <stage-rules> shows whether Raft's safety properties hold. Its checkboxes inject bugs, to show why each rule is
// needed.

import { drawOnce, h, popover, say, set } from "../ui/dom";
import type { Player } from "../simulator/player";
import type { Bug, Property } from "../simulator/stage";

export class StageRules extends HTMLElement {
  #summary = h("span");
  #properties = h("ul");
  #bugs = h("div", { class: "flaws" });
  #boxes = new Map<string, HTMLInputElement>();

  start(player: Player): void {
    const { stage } = player;
    this.append(
      popover(
        this.#summary,
        this.#properties,
        h("fieldset", {}, h("legend", {}, "Remove a rule to see why Raft needs it"), this.#bugs),
      ),
    );
    this.#drawProperties(stage.lights); // names the button before the first frame
    player.watch(({ moment }) => {
      this.#drawProperties(stage.lights);
      for (const bug of stage.bugs) {
        const box = this.#boxes.get(bug.name) ?? this.#addBox(bug, player);
        box.checked = bug.on; // this also undoes a change that the simulator has refused
        box.disabled = moment.broken !== null;
        set(box.parentElement!, "title", box.disabled && "Start over first");
      }
    });
  }

  #drawProperties(properties: readonly Property[]): void {
    const broken = properties.some(({ holds }) => !holds);
    set(this, "data-broken", broken);
    say(this.#summary, broken ? "✕ Safety violated" : "✓ Safety holds");
    drawOnce(this.#properties, properties, () =>
      properties.map(({ name, text, holds }) => h("li", { "data-holds": holds }, h("strong", {}, name), ` ${text}`)),
    );
  }

  #addBox({ name, label }: Bug, player: Player): HTMLInputElement {
    const box = h("input", { type: "checkbox" });
    box.addEventListener("change", () => void player.run(`bug ${name} ${box.checked ? "on" : "off"}`));
    this.#boxes.set(name, box);
    this.#bugs.append(h("label", {}, box, label));
    return box;
  }
}
