// <stage-rules> says whether what Raft promises holds. Its checkboxes switch off single rules of Raft, so
// that people see what they are for.

import { h, say, set } from "../ui/dom";
import type { Player } from "./player";

export class StageRules extends HTMLElement {
  #sum = h("span");
  #names = h("ul");
  #flaws = h("div", { class: "flaws" });

  start(player: Player): void {
    const { stage } = player;
    this.append(
      h(
        "details",
        {},
        h("summary", { title: "What Raft promises, and ways to break it" }, this.#sum),
        h(
          "div",
          { class: "all" },
          this.#names,
          h("fieldset", {}, h("legend", {}, "Take a rule away, and see what it was for"), this.#flaws),
        ),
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
      say(this.#sum, broken ? "✕ Rules" : "✓ Rules");
      this.#names.replaceChildren(
        ...stage.lights.map((light) =>
          h("li", { "data-holds": light.holds }, h("strong", {}, light.name), ` ${light.text}`),
        ),
      );
      for (const flaw of stage.flaws) {
        let box = boxes.get(flaw.name);
        if (!box) {
          box = h("input", { type: "checkbox" });
          box.addEventListener("change", () => void stage.run(`flaw ${flaw.name} ${box!.checked ? "on" : "off"}`));
          boxes.set(flaw.name, box);
          this.#flaws.append(h("label", {}, box, flaw.label));
        }
        box.checked = flaw.on;
      }
    });
  }
}
