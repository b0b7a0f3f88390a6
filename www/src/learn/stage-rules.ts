// <stage-rules> shows whether Raft's safety properties hold. Its checkboxes inject bugs, to show why each rule is
// needed.

import { h, popover, say, set } from "../ui/dom";
import type { Player } from "./player";

export class StageRules extends HTMLElement {
  #summary = h("span");
  #properties = h("ul");
  #bugs = h("div", { class: "flaws" });

  start(player: Player): void {
    const { stage } = player;
    this.append(
      popover(
        this.#summary,
        this.#properties,
        h("fieldset", {}, h("legend", {}, "Remove a rule to see why Raft needs it"), this.#bugs),
      ),
    );
    let drawn = "";
    const boxes = new Map<string, HTMLInputElement>();
    player.watch(() => {
      const now = JSON.stringify([stage.lights, stage.flaws]);
      if (now === drawn) return;
      drawn = now;
      const broken = stage.lights.some((light) => !light.holds);
      set(this, "data-broken", broken);
      say(this.#summary, broken ? "✕ Safety violated" : "✓ Safety holds");
      this.#properties.replaceChildren(
        ...stage.lights.map((light) =>
          h("li", { "data-holds": light.holds }, h("strong", {}, light.name), ` ${light.text}`),
        ),
      );
      for (const bug of stage.flaws) {
        let box = boxes.get(bug.name);
        if (!box) {
          box = h("input", { type: "checkbox" });
          box.addEventListener("change", () => void stage.run(`bug ${bug.name} ${box!.checked ? "on" : "off"}`));
          boxes.set(bug.name, box);
          this.#bugs.append(h("label", {}, box, bug.label));
        }
        box.checked = bug.on;
      }
    });
  }
}
