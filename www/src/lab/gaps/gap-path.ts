// Shows the gaps as a path above the editor: a number for each, ✓ when it is done, and the rule of the
// gap where the student is.

import { button, h, say, set } from "../../ui/dom";
import { lessonOfGap, lessons } from "../../ui/progress";
import { at } from "../../ui/site";
import type { Model } from "../model";

export function gapPath({ gaps, files, runs }: Model): HTMLElement {
  const steps = h("ol", { class: "gaps", "aria-label": "Gaps to fill" });
  const title = h("strong"),
    rule = h("span"),
    test = h("span", { class: "test" }),
    lesson = h("a", { target: "_blank", rel: "noopener", title: "The lesson about this rule" });
  const element = h(
    "section",
    { class: "path", "aria-label": "Your way" },
    steps,
    h("p", {}, title, " ", rule, " ", test, " ", lesson),
  );
  let shown = 0;
  const draw = () => {
    const all = gaps.steps(),
      current = gaps.current(all);
    element.hidden = !current;
    if (!current) return;
    while (steps.childElementCount < all.length) {
      const i = steps.childElementCount; // other files have other gaps here
      steps.append(
        h(
          "li",
          {},
          button("", () => gaps.go(gaps.steps()[i]!.number)),
        ),
      );
    }
    while (steps.childElementCount > all.length) steps.lastElementChild!.remove();
    all.forEach(({ number, title, done }, i) => {
      const step = steps.children[i]!.firstElementChild as HTMLButtonElement;
      say(step, done ? "✓" : String(number));
      step.title = `${number} ${title}`;
      set(step, "aria-label", `${done ? "✓" : number} ${title}`);
      set(step, "aria-current", number === current.number && "step");
      set(step, "data-done", done);
    });
    const now = steps.children[all.indexOf(current)] as HTMLElement | undefined;
    if (now && current.number !== shown)
      steps.scrollLeft = now.offsetLeft - steps.offsetLeft - (steps.clientWidth - now.offsetWidth) / 2; // on a phone
    shown = current.number;
    say(title, `${current.number} ${current.title}`);
    say(rule, current.rule);
    const number = lessonOfGap[current.number - 1];
    lesson.hidden = number === undefined;
    if (number) {
      set(lesson, "href", at(`learn/#lesson=${number}&gap=${current.number}`));
      say(lesson, `Lesson ${lessons.indexOf(number) + 1}`);
    }
    say(test, `Then ${current.test} tests it.`);
    test.hidden = current.done;
  };
  for (const emitter of [files.replaced, files.rested, runs.ended, gaps.changed]) emitter.on(draw);
  draw();
  return element;
}
