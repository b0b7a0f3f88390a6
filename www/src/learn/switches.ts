// Checkboxes for the simulator's bugs or for the extensions of Raft.

import { h, set } from "../ui/dom";
import type { Player } from "../simulator/player";
import type { Switch, View } from "../simulator/view";

/** Returns checkboxes that run a command. They show the switches that `of` finds in the view of the moment. */
export function switches(
  player: Player,
  legend: string,
  command: "bug" | "extension",
  of: (view: View) => readonly Switch[],
): HTMLElement {
  const group = h("fieldset", { class: "switches" }, h("legend", {}, legend));
  const boxes = new Map<string, HTMLInputElement>();
  const add = ({ name, label }: Switch) => {
    const box = h("input", { type: "checkbox" });
    box.addEventListener("change", () => void player.run(`${command} ${name} ${box.checked ? "on" : "off"}`));
    boxes.set(name, box);
    group.append(h("label", {}, box, label));
    return box;
  };
  player.watch(({ moment }) => {
    for (const one of of(player.stage.view)) {
      const box = boxes.get(one.name) ?? add(one);
      box.checked = one.on; // this also undoes a change that the simulator has refused
      box.disabled = moment.broken !== null;
      set(box.parentElement!, "title", box.disabled && "Rewind or start over first");
    }
  });
  return group;
}

/** Returns the checkboxes that inject bugs. */
export function bugSwitches(player: Player): HTMLElement {
  return switches(player, "Remove a rule to see why Raft needs it", "bug", (view) => view.bugs);
}
