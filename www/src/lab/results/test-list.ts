// Shows the tests as squares, with a row for each part. A square selects its test, and a letter selects its part.

import { button, h, say, set } from "../../ui/dom";
import type { Model } from "../model";
import type { TestRuns } from "../run/test-runs";

export function testSquares({ runs, files, gaps }: Model): HTMLElement {
  const element = h("div", { class: "parts", role: "group", "aria-label": "Tests" });
  let all: readonly TestRuns[] = [],
    parts: readonly string[] = [],
    letters: HTMLElement[] = [],
    squares: HTMLElement[] = [];
  const build = () => {
    ({ all, parts } = runs);
    letters = parts.map((part) =>
      button(part, () => runs.choose(part), { class: "quiet", title: `Part ${part}`, "aria-label": `Part ${part}` }),
    );
    squares = all.map((test) => button("", () => runs.select(test), { class: "square" }));
    element.replaceChildren(
      ...parts.map((part, i) => h("div", {}, letters[i]!, ...squares.filter((_, k) => all[k]!.test.part === part))),
    );
  };
  const draw = () => {
    if (runs.all !== all) build();
    // If the tabs above the editor switch between the Raft and a service, only the tests of the selected tab are shown.
    const hasTabs = !files.readOnly && Boolean(gaps.lab.services[files.service]?.gaps.length),
      ofRaft = (part: string) => runs.raft.some(({ test }) => test.part === part);
    letters.forEach((letter, i) => {
      set(letter, "aria-pressed", String(runs.part === "" || runs.part === parts[i]));
      letter.parentElement!.hidden = hasTabs && runs.part !== "" && ofRaft(parts[i]!) !== ofRaft(runs.part);
    });
    all.forEach((test, i) => {
      const square = squares[i]!;
      say(square, test.sign);
      set(square, "data-finding", test.onlyFindings);
      set(square, "data-state", test.state);
      set(square, "data-earlier", test.outdated);
      set(square, "aria-pressed", String(runs.selected === test));
      square.title = `${test.test.name}: ${test.stateText}`;
      set(square, "aria-label", square.title);
    });
  };
  for (const emitter of [runs.changed, runs.ended, files.replaced]) emitter.on(draw);
  draw();
  return element;
}
