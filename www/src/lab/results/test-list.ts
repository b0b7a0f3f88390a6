// Shows the lab's parts with their scores, and lists the tests of the chosen part.

import { button, h, say, set } from "../../ui/dom";
import type { Model } from "../model";
import type { TestRuns } from "../run/test-runs";

export function testList(model: Model): HTMLElement {
  const { runs, files, gaps } = model;
  const partTabs = h("div", { class: "segments", role: "group", "aria-label": "Parts" }),
    tests = h("div", { class: "test-names", role: "group", "aria-label": "Tests" }),
    element = h("div", { class: "parts" }, partTabs, tests);
  let all: readonly TestRuns[] = [],
    tabs: { part: string; tab: HTMLElement; score: HTMLElement }[] = [],
    rows: { test: TestRuns; row: HTMLElement; sign: HTMLElement }[] = [];
  const build = () => {
    ({ all } = runs);
    tabs = runs.parts.map((part) => {
      const tab = button(part, () => runs.choose(part), { title: `Part ${part}` });
      tab.prepend(h("span", { class: "offscreen" }, "Part "));
      return { part, tab, score: tab.appendChild(h("small")) };
    });
    rows = all.map((test) => {
      const row = button(test.test.name, () => runs.select(test), { class: "quiet", translate: "no" }),
        sign = h("span", { class: "sign", "aria-hidden": "true" });
      row.prepend(sign);
      return { test, row, sign };
    });
    partTabs.replaceChildren(...tabs.map(({ tab }) => tab));
    tests.replaceChildren(...rows.map(({ row }) => row));
  };
  const drawParts = () => {
    // If the tabs above the editor offer a choice between the Raft and a service, show only the parts that belong to
    // the selected tab.
    const hasTabs = !files.readOnly && Boolean(gaps.lab.services[files.service]?.gaps.length),
      ofRaft = (part: string) => runs.raft.some(({ test }) => test.part === part);
    for (const { part, tab, score } of tabs) {
      const own = all.filter(({ test }) => test.part === part),
        passed = own.filter(({ passedEveryTime }) => passedEveryTime).length;
      say(score, own.some((test) => test.runs > 0) ? ` ${passed}/${own.length}` : "");
      const failed = own.some((test) => test.failed && !test.onlyFindings);
      const outdated = own.some((test) => test.outdated);
      set(score, "data-state", !outdated && (failed ? "failed" : passed === own.length && "passed"));
      set(score, "title", outdated && "Includes results from before your last change");
      set(tab, "aria-current", runs.part === part && "true");
      tab.hidden = hasTabs && runs.part !== "" && ofRaft(part) !== ofRaft(runs.part);
    }
    partTabs.hidden = tabs.filter(({ tab }) => !tab.hidden).length < 2;
  };
  const draw = () => {
    if (runs.all !== all) build();
    drawParts();
    for (const { test, row, sign } of rows) {
      row.hidden = !runs.chosen.includes(test);
      say(sign, test.sign);
      set(sign, "data-finding", test.onlyFindings);
      set(sign, "data-state", test.state);
      set(sign, "data-earlier", test.outdated);
      set(row, "aria-pressed", String(runs.selected === test));
      set(row, "title", test.stateText);
      set(row, "aria-label", `${test.test.name}: ${test.stateText}`);
    }
  };
  for (const emitter of [runs.changed, runs.ended, files.replaced, gaps.changed]) emitter.on(draw);
  draw();
  return element;
}
