// What somebody deserves whose Raft passes all tests.

import { button, h, say } from "../../ui/dom";
import type { Model } from "../model";

export function allPassed({ runs, files }: Model, runInTabs: () => void): HTMLElement {
  const words = h("p");
  const element = h(
    "section",
    { class: "all-passed", "aria-label": "All tests pass", hidden: true },
    h("h2", {}, "You have written Raft."),
    words,
    h("div", { class: "actions" }, button("Run it in tabs", runInTabs, { class: "primary" })),
  );
  const draw = () => {
    element.hidden =
      files.service !== "" || !runs.idle || !runs.raft.every((test) => test.passedEveryTime && !test.earlier);
    say(
      words,
      `It passes all ${runs.raft.length} tests. Now be the network: each tab becomes a server of yours, ` +
        "and you cut the leader off.",
    );
  };
  for (const emitter of [runs.changed, files.rested]) emitter.on(draw);
  draw();
  return element;
}
