// The navigation above the editor: a tab for each part of the lab (Raft, database, shards), a numbered step for each
// gap of the current part, and the task of the current gap.

import { button, drawOnce, h, say, set } from "../../ui/dom";
import { count, formatList } from "../../ui/labels";
import { lessonOfGap, lessons } from "../../ui/progress";
import { at } from "../../ui/site";
import type { Model } from "../model";
import { showIntroduction } from "./introduction";
import type { Navigation } from "./navigation";
import { guidedServices } from "../../coursework/services";

export function gapPath({ gaps, files, runs }: Model, navigation: Navigation): HTMLElement {
  navigation.needsIntroduction.on(showIntroduction);
  const parts = [{ folder: "", title: "Raft" }, ...guidedServices(gaps.lab.services)].map(({ folder, title }) => {
    const tab = button(title, () => (folder ? void navigation.openService(folder) : gaps.resume("")));
    return { folder, tab, score: tab.appendChild(h("small")) };
  });
  const steps = h("ol", { class: "gaps", "aria-label": "Gaps to fill" });
  const title = h("strong"),
    task = h("span"),
    lesson = h("a", { target: "_blank", rel: "noopener", title: "The lesson about this rule" }),
    introduction = button("Introduction", () => showIntroduction(files.service), { class: "link" });
  const unfinished = h("span"),
    toRaft = button("Go to your Raft", () => gaps.resume(""), { class: "link" }),
    warning = h("p", { class: "warning" }, unfinished, " ", toRaft);
  const tabs = h("nav", { class: "chapters segments", "aria-label": "Parts of the lab" });
  tabs.append(...parts.map(({ tab }) => tab));
  const text = h("p", {}, title, " ", task, " ", lesson, " ", introduction);
  const row = h("div", {}, tabs, steps);
  const status = h("p", { class: "check-status", role: "status" });
  const element = h("section", { class: "path", "aria-label": "Your task" }, row, text, warning, status);
  const scoreOf = (folder: string) => {
    const { done, of } = gaps.scoreIn(folder);
    if (of === 0) return "";
    return gaps.awaitsCheck(folder) ? " checking…" : ` ${done}/${of}`;
  };
  const draw = () => {
    const current = gaps.current(),
      here = files.folder,
      all = gaps.stepsIn(here);
    element.hidden = files.readOnly && !current;
    for (const { folder, tab, score } of parts) {
      say(score, scoreOf(folder));
      set(tab, "aria-current", folder === here && "true");
      tab.hidden = files.readOnly && gaps.stepsIn(folder).length === 0;
    }
    const numbers = all.map(({ number }) => number);
    const stepTo = (number: number) => button("", () => gaps.go(number));
    drawOnce(steps, numbers, () => numbers.map((number) => h("li", {}, stepTo(number))));
    all.forEach((gap, i) => {
      const { number, title, done } = gap,
        fails = gaps.fails(gap);
      const step = steps.children[i]!.firstElementChild as HTMLButtonElement;
      say(step, done ? "✓" : String(number));
      step.title = `${number} ${title}${fails ? ": fails a case" : ""}`;
      set(step, "aria-label", `${done ? "✓" : number} ${title}`);
      set(step, "aria-current", number === current?.number && "step");
      set(step, "data-done", done);
      set(step, "data-wrong", fails);
    });
    text.hidden = !current;
    const unsolved = gaps.stepsIn("").filter(({ done }) => !done).length;
    const isChecking = parts.some(({ folder }) => gaps.awaitsCheck(folder));
    say(
      status,
      isChecking
        ? "Your answers are being checked. Their ticks follow in a moment."
        : missingText(gaps.missingIn(here)),
    );
    warning.hidden = here === "" || isChecking || (unsolved === 0 && runs.replicates);
    const lack = unsolved > 0 ? count(unsolved, "unsolved gap") : "not passed part B yet";
    say(unfinished, `These tests can fail because your Raft has ${lack}.`);
    if (!current) return;
    say(title, `Gap ${current.number}: ${current.title}.`);
    say(task, current.rule);
    introduction.hidden = here === "";
    const number = lessonOfGap[current.number - 1];
    lesson.hidden = number === undefined;
    if (number) {
      set(lesson, "href", at(`learn/#lesson=${number}&gap=${current.number}`));
      say(lesson, `Lesson\u00a0${lessons.indexOf(number) + 1}`);
    }
  };
  for (const emitter of [files.replaced, runs.changed, gaps.changed]) emitter.on(draw);
  draw();
  return element;
}

function missingText(numbers: readonly number[]): string {
  if (numbers.length === 0) return "";
  const which = `${numbers.length === 1 ? "function of gap" : "functions of gaps"} ${formatList(numbers.map(String))}`;
  return `Your files lack the ${which}. See File, Earlier versions.`;
}
