// The navigation above the editor: a tab for each part of the lab (Raft, database, shards), a numbered step for each
// gap of the current part, and the task of the current gap.

import { button, drawOnce, h, say, set } from "../../ui/dom";
import { count } from "../../ui/labels";
import { lessonOfGap, lessons } from "../../ui/progress";
import { at } from "../../ui/site";
import type { Model } from "../model";
import { showIntroduction } from "./introduction";
import { guidedServices } from "./services";

/**
 * Builds the navigation. The callback `openService` opens the service in a folder, and first adds its files if the
 * student does not have them yet.
 */
export function gapPath({ gaps, files, runs }: Model, openService: (folder: string) => void): HTMLElement {
  const parts = [{ folder: "", title: "Raft" }, ...guidedServices(gaps.lab.services)].map(({ folder, title }) => {
    const tab = button(title, () => (folder ? openService(folder) : gaps.resume("")));
    return { folder, tab, score: tab.appendChild(h("small")) };
  });
  const steps = h("ol", { class: "gaps", "aria-label": "Gaps to fill" });
  const title = h("strong"),
    task = h("span"),
    lesson = h("a", { target: "_blank", rel: "noopener", title: "The lesson about this rule" }),
    introduction = button("Introduction", () => showIntroduction(files.service), { class: "link" });
  const unfinished = h("span"),
    toRaft = button("Finish your Raft", () => gaps.resume(""), { class: "link" }),
    warning = h("p", { class: "warning" }, unfinished, " ", toRaft);
  const tabs = h("nav", { class: "chapters segments", "aria-label": "Parts of the lab" });
  tabs.append(...parts.map(({ tab }) => tab));
  const text = h("p", {}, title, " ", task, " ", lesson, " ", introduction);
  const element = h("section", { class: "path", "aria-label": "Your task" }, h("div", {}, tabs, steps), text, warning);
  const draw = () => {
    const current = gaps.current(),
      here = files.folder,
      all = gaps.stepsIn(here);
    element.hidden = files.readOnly && !current;
    for (const { folder, tab, score } of parts) {
      const own = gaps.stepsIn(folder);
      say(score, own.length > 0 ? ` ${own.filter(({ done }) => done).length}/${own.length}` : "");
      set(tab, "aria-current", folder === here && "true");
      tab.hidden = files.readOnly && own.length === 0;
    }
    const numbers = all.map(({ number }) => number);
    const stepTo = (number: number) => button("", () => gaps.go(number));
    drawOnce(steps, numbers, () => numbers.map((number) => h("li", {}, stepTo(number))));
    all.forEach(({ number, title, done }, i) => {
      const step = steps.children[i]!.firstElementChild as HTMLButtonElement;
      say(step, done ? "✓" : String(number));
      step.title = `${number} ${title}`;
      set(step, "aria-label", `${done ? "✓" : number} ${title}`);
      set(step, "aria-current", number === current?.number && "step");
      set(step, "data-done", done);
    });
    text.hidden = !current;
    const unsolved = here ? gaps.stepsIn("").filter(({ done }) => !done).length : 0;
    warning.hidden = unsolved === 0;
    say(unfinished, `These tests can fail because your Raft has ${count(unsolved, "unsolved gap")}.`);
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
