// The playground's panel, which takes the place of a lesson's question and goals.

import { button, h, say, set } from "../ui/dom";
import type { Player } from "../simulator/player";
import { bugSwitches, switches } from "./switches";

const sizes = [3, 5, 7];

/** Returns the panel. It follows the simulator from now on, so a page makes only one. */
export function playgroundPanel(player: Player): HTMLElement {
  const starts = sizes.map((size) =>
    button(String(size), () => void player.open(`#play=${size}`), { "aria-label": `Start with ${size} servers` }),
  );
  return h(
    "section",
    { class: "playground", "aria-label": "Moves and switches" },
    h("div", { class: "actions" }, h("strong", {}, "Start with"), ...starts, "servers"),
    clusterMoves(player),
    bugSwitches(player),
    switches(player, "Add an extension of the paper", "extension", (view) => view.playground?.extensions ?? []),
  );
}

/** Returns the buttons for the moves that concern no single server. */
function clusterMoves(player: Player): HTMLElement {
  const moves = () => player.stage.view.playground?.clusterMoves ?? [];
  const group = h("div", { class: "actions" });
  const buttons: HTMLElement[] = [];
  const add = (i: number) => {
    const run = () => {
      const command = moves()[i]?.command;
      if (command) void player.run(command);
    };
    return group.appendChild(button("", run));
  };
  player.watch(() =>
    moves().forEach(({ label, command }, i) => {
      const element = (buttons[i] ??= add(i));
      say(element, label);
      set(element, "aria-disabled", command === "" && "true"); // unlike disabled, it keeps the focus
    }),
  );
  return group;
}
