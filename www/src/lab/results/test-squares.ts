// Shows the tests as squares, with a row for each part. A click on a square shows its result, one on a
// letter chooses the part. The last row offers the next service.

import { button, h, say, set } from "../../ui/dom";
import type { Model } from "../model";
import { nextService } from "../gaps/next-service";
import type { TestRuns, TestState } from "../run/test-runs";

const signs: Record<TestState, string> = {
  idle: "",
  waiting: "·",
  running: "…",
  passed: "✓",
  failed: "✗",
  skipped: "–",
};

export function testSquares({ runs, files, gaps }: Model, addService: () => void): HTMLElement {
  const element = h("div", { class: "parts", role: "group", "aria-label": "Tests" });
  const add = button("", addService),
    offer = h("div", { class: "offer" }, add);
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
      offer,
    );
  };
  const draw = () => {
    if (runs.all !== all) build();
    const next = nextService(gaps.lab.services, files.service);
    offer.hidden = !next || files.readOnly;
    if (next) {
      say(add, `+ ${next.name} on it`);
      add.title = `Part ${next.part}: ${gaps.lab.services[next.folder]!.title}, and the course's tests`;
    }
    letters.forEach((letter, i) => set(letter, "aria-pressed", String(runs.part === "" || runs.part === parts[i])));
    all.forEach((test, i) => {
      const square = squares[i]!;
      say(square, signs[test.state]);
      set(square, "data-state", test.state);
      set(square, "data-earlier", test.outdated);
      set(square, "aria-pressed", String(runs.selected === test));
      square.title = `${test.test.name}: ${test.words}`;
      set(square, "aria-label", square.title);
    });
  };
  for (const emitter of [runs.changed, runs.ended, files.replaced]) emitter.on(draw);
  draw();
  return element;
}
