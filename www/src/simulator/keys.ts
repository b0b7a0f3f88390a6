// The simulator's keyboard shortcuts, and the help dialog with the shortcuts and a legend.

import { button, dialog, h, showOnce } from "../ui/dom";
import { onShortcut, shortcutSwitch } from "../ui/shortcuts";
import type { Player } from "./player";
import type { StageControls } from "./stage-controls";
import type { StageScene } from "./stage-scene";
import type { KeyMove } from "./view";

interface Key {
  keys: string[];
  shown: string;
  does: string;
  run: () => void;
}

/** Symbols and terms that the pictures do not explain themselves. */
const legend = [
  ["number in a circle", "the server's term, which increases with each election"],
  ["ring around it", "the time left until its election timeout"],
  ["candidate", "a server that is asking for votes"],
  ["pre-candidate", "a server that first checks whether it could win"],
  ["quorum", "a majority of the voting servers"],
  ["committed", "every future leader will have the entry"],
  ["dashed box", "an entry not yet known to be committed"],
  ["solid box", "a committed entry"],
  ["config", "a configuration entry, which lists the servers"],
  ["old, joint, new", "the configurations before, during and after a membership change"],
  ["no-op", "the empty entry with which a leader begins its term"],
  ["line in the diagram", "a server: thick if it leads, dashed if it is cut off, absent if it is stopped"],
];

/** The playground's further keys. They are RaftScope's, which many lecturers know. */
const playgroundKeys: [key: string, move: KeyMove, does: string][] = [
  ["c", "write", "write to the leader"],
  ["r", "restartLeader", "restart the leader"],
  ["b", "restartAll", "restart all stopped servers"],
  ["t", "timeOutOne", "one server times out now"],
  ["a", "timeOutTwo", "two time out at once"],
  ["f", "fork", "after a rewind, forget the later moves"],
];

function playgroundKeysOf(player: Player): Key[] {
  const moves = player.stage.view.playground?.keyMoves;
  if (!moves) return [];
  return playgroundKeys.map(([key, move, does]) => ({
    keys: [key],
    shown: key.toUpperCase(),
    does,
    run: () => void player.run(moves[move] ?? ""),
  }));
}

/**
 * Installs the shortcuts, which are inactive while a form field has the focus. The returned function opens the help
 * dialog.
 */
export function listenToKeys(player: Player, scene: StageScene, controls: StageControls): { help: () => void } {
  const keys = (): Key[] => [
    // A presenter's remote control sends a period.
    { keys: [" ", "."], shown: "Space", does: "play or pause", run: () => controls.toggle() },
    { keys: ["ArrowRight"], shown: "→", does: "next event", run: () => controls.step(1) },
    { keys: ["ArrowLeft"], shown: "←", does: "previous event", run: () => controls.step(-1) },
    { keys: ["Home"], shown: "Home", does: "to the beginning", run: () => controls.jump("begin") },
    { keys: ["End"], shown: "End", does: "to the end", run: () => controls.jump("end") },
    { keys: ["+", "="], shown: "+", does: "faster", run: () => controls.faster(1) },
    { keys: ["-"], shown: "−", does: "slower", run: () => controls.faster(-1) },
    ...Array.from({ length: 10 }, (_, i) => ({
      keys: [String(i)],
      shown: i === 0 ? "0, 1, …" : "",
      does: "actions for S0, S1, …",
      run: () => scene.pickByName(`S${i}`),
    })),
    { keys: ["m"], shown: "M", does: "actions for the next message", run: () => scene.pickMessage() },
    { keys: ["o"], shown: "O", does: "back to the earlier attempt", run: () => controls.otherBranch() },
    ...playgroundKeysOf(player),
    { keys: ["?"], shown: "?", does: "this list", run: () => help() },
    // <tabraft-header> handles this key.
    ...(document.querySelector("tabraft-header")
      ? [{ keys: [], shown: "H", does: "large text, for a lecture hall", run: () => {} }]
      : []),
  ];
  const help = () => {
    const shown = dialog(
      { class: "keys", "aria-labelledby": "keys-title" },
      h(
        "div",
        { class: "columns" },
        h(
          "section",
          {},
          h("h2", { id: "keys-title" }, "Legend"),
          table(legend.map(([sign, means]) => [h("strong", {}, sign!), means!])),
        ),
        h(
          "section",
          {},
          h("h2", {}, "Keys"),
          table(
            keys()
              .filter((key) => key.shown !== "")
              .map((key) => [h("kbd", {}, key.shown), key.does]),
          ),
          h("p", {}, "In the diagram, ↑ and ↓ go from step to step. It omits heartbeats that change nothing."),
          shortcutSwitch(),
        ),
      ),
      button("Done", () => shown.close(), { class: "primary" }),
    );
    showOnce(shown);
    shown.scrollTop = 0; // focusing the last button has scrolled the dialog down
  };
  onShortcut((event) => {
    const target = event.target as HTMLElement;
    if (event.ctrlKey || event.altKey || event.metaKey || document.querySelector("dialog[open]")) return;
    if (
      target.matches("input[type=text], select, textarea") ||
      (event.key === " " && target.matches("button, summary, input[type=checkbox]"))
    )
      return;
    const key = keys().find((candidate) => candidate.keys.includes(event.key));
    if (!key) return;
    event.preventDefault();
    key.run();
  });
  return { help };
}

function table(rows: [Node, string][]): HTMLElement {
  return h(
    "table",
    {},
    h("tbody", {}, ...rows.map(([what, means]) => h("tr", {}, h("td", {}, what), h("td", {}, means)))),
  );
}
