// The banner for a Raft that passes all tests.

import { button, h, say } from "../../ui/dom";
import type { Model } from "../model";

export function hasWrittenRaft({ runs, files }: Model): boolean {
  return files.service === "" && runs.idle && runs.raft.every((test) => test.passedEveryTime && !test.filesChanged);
}

export function allPassed(model: Model, { runInTabs, share }: Record<"runInTabs" | "share", () => void>): HTMLElement {
  const { runs, files } = model;
  const text = h("p");
  const element = h(
    "section",
    { class: "all-passed", "aria-label": "All tests pass", hidden: true },
    h("h2", {}, "You have written Raft."),
    text,
    h(
      "div",
      { class: "actions" },
      button("Run it in tabs", runInTabs, { class: "primary" }),
      button("Share", share, { title: "Copies a link that opens your Raft" }),
    ),
  );
  const draw = () => {
    element.hidden = !hasWrittenRaft(model);
    say(text, `It passes all ${runs.raft.length} tests. Now run one server in each tab, and disconnect the leader.`);
  };
  for (const emitter of [runs.changed, files.settled]) emitter.on(draw);
  draw();
  return element;
}
