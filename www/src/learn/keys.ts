// The keys of the stage, and the dialog that explains the keys and the signs in the pictures.

import { button, dialog, h, onKey, showOnce } from "../ui/dom";
import type { StageControls } from "./stage-controls";
import type { StageScene } from "./stage-scene";

interface Key {
  keys: string[];
  shown: string;
  does: string;
  run: () => void;
}

/** Signs that the pictures themselves do not explain. */
const signs = [
  ["number in a circle", "the server's term: it grows with each election"],
  ["ring around it", "patience: how long it still waits for a leader"],
  ["candidate", "asks the others for their votes"],
  ["pre-candidate", "asks first whether it could win"],
  ["✓ x=1", "the server knows that this entry is committed"],
  ["committed", "no later leader can be without the entry"],
  ["dashed box", "an entry of which the server does not know this yet"],
  ["full box", "a committed entry"],
  ["members", "an entry that lists the servers"],
  ["new leader", "the first entry of a new leader"],
];

/** Listens to the keys, unless the focus is in a field. help opens the dialog. */
export function listenToKeys(scene: StageScene, controls: StageControls): { help: () => void } {
  const keys: Key[] = [
    { keys: [" "], shown: "Space", does: "play or pause", run: () => controls.toggle() },
    { keys: ["ArrowRight"], shown: "→", does: "one event on", run: () => controls.step(1) },
    { keys: ["ArrowLeft"], shown: "←", does: "one event back", run: () => controls.step(-1) },
    { keys: ["Home"], shown: "Home", does: "to the beginning", run: () => controls.jump("begin") },
    { keys: ["End"], shown: "End", does: "to the end", run: () => controls.jump("end") },
    { keys: ["+", "="], shown: "+", does: "faster", run: () => controls.faster(1) },
    { keys: ["-"], shown: "−", does: "slower", run: () => controls.faster(-1) },
    ...Array.from({ length: 7 }, (_, i) => ({
      keys: [String(i + 1)],
      shown: i === 0 ? "1, 2, …" : "",
      does: "what can be done to S1, S2, …",
      run: () => scene.pick({ server: i }),
    })),
    { keys: ["m"], shown: "M", does: "what can be done to the next message", run: () => scene.pickMessage() },
    { keys: ["o"], shown: "O", does: "back to the earlier attempt", run: () => controls.otherStory() },
    { keys: ["?"], shown: "?", does: "this list", run: () => help() },
    // The header of a page listens to it.
    ...(document.querySelector("tabraft-header")
      ? [{ keys: [], shown: "H", does: "larger text, for a hall", run: () => {} }]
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
          h("h2", { id: "keys-title" }, "Signs"),
          table(signs.map(([sign, means]) => [h("strong", {}, sign!), means!])),
        ),
        h(
          "section",
          {},
          h("h2", {}, "Keys"),
          table(keys.filter((key) => key.shown !== "").map((key) => [h("kbd", {}, key.shown), key.does])),
          h("p", {}, "In the diagram, the arrow keys go from row to row, and with Shift they stay on one server."),
        ),
      ),
      button("Done", () => shown.close(), { class: "primary" }),
    );
    showOnce(shown);
    shown.scrollTop = 0; // the focus on the button at its end has scrolled it down
  };
  onKey(document, (event) => {
    const target = event.target as HTMLElement;
    if (event.ctrlKey || event.altKey || event.metaKey || document.querySelector("dialog[open]")) return;
    if (
      target.matches("input[type=text], select, textarea") ||
      (event.key === " " && target.matches("button, summary, input[type=checkbox]"))
    )
      return;
    const key = keys.find((candidate) => candidate.keys.includes(event.key));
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
