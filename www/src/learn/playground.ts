// The playground's panel, which takes the place of a lesson's question and goals, and the ways that lead there.

import { button, h, popover, say, set } from "../ui/dom";
import type { Player } from "../simulator/player";
import type { Stage } from "../simulator/stage";
import { storyTitles } from "../simulator/stories";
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
    inheritedSettings(player),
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

/** Returns the note on the settings that came with a lesson or a story. */
function inheritedSettings(player: Player): HTMLElement {
  const text = h("span");
  const reset = button("Reset and restart the servers", () => void player.run(player.stage.view.playground!.reset));
  const note = h("div", { class: "actions", hidden: true }, text, reset);
  player.watch(() => {
    const inherited = player.stage.view.playground?.inherited ?? "";
    set(note, "hidden", inherited === "");
    say(text, `This run has ${inherited}.`);
  });
  return note;
}

/** Returns a button that continues the moment of a lesson or a story in the playground. */
export function continueButton(stage: Stage): HTMLElement {
  return button("Continue in the playground", () => void stage.playgroundLink().then((hash) => (location.hash = hash)));
}

/** The parts at which the paper's figures are set up. These stories open paused, and stop at each of their notes. */
const firstParts = new Map([
  ["conflict", "1"],
  ["figure8", "a"],
  ["figure8e", "e"],
]);

/** Returns the menu of the stories. */
export function storiesMenu(): HTMLElement {
  const link = (name: string, title: string, part = firstParts.get(name)) =>
    h("a", { href: `#story=${name}${part ? `&part=${part}` : ""}` }, title);
  const links = [...storyTitles].map(([name, title]) => link(name, title));
  links.splice(2, 0, link("figure8", "Figure 8 (c): the decisive moment", "d"));
  const menu = popover("Stories", ...links);
  menu.classList.add("stories");
  return menu;
}
