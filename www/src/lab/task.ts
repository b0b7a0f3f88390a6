// The task for a student whose Raft has no gaps: the steps of the chosen part, and its rules of Figure 2. The steps
// are the manual's, which index.html includes.

import { button, drawOnce, h } from "../ui/dom";
import type { Model } from "./model";
import type { Figure2Checklist } from "./results/figure";

/** Returns the manual's section for a part, which is headed like "A: leader election". */
function stepsOf(part: string): Node[] {
  const { content } = document.querySelector<HTMLTemplateElement>("template#steps")!;
  const heading = [...content.querySelectorAll("h3")].find(({ textContent }) => textContent.startsWith(`${part}:`));
  if (!heading) return [];
  const steps = h("div", { class: "part-steps" }, h("h2", {}, `Part ${heading.textContent}`));
  for (let next = heading.nextElementSibling; next && !next.matches("h3"); next = next.nextElementSibling)
    steps.append(next.cloneNode(true));
  for (const code of steps.querySelectorAll("code")) code.translate = false;
  return [steps];
}

/** The checklist moves into the task while that is shown, and otherwise back to its parent. */
export function task({ gaps, runs, files }: Model, figure: Figure2Checklist, runInTabs: () => void): HTMLElement {
  const steps = h("div"),
    home = figure.element.parentElement!;
  const offer = h(
    "p",
    { class: "in-tabs" },
    h("span", {}, "Part B passes, so your Raft can run a real cluster."),
    button("Run it in tabs", runInTabs),
  );
  const element = h("section", { class: "task", "aria-label": "Task", hidden: true }, offer, steps);
  const draw = () => {
    const part = gaps.current() ? "" : runs.part;
    drawOnce(steps, part, () => stepsOf(part));
    const shown = steps.hasChildNodes();
    // When all tests pass, the banner for that makes the offer. Beside a service, the button would run that service.
    offer.hidden = files.folder !== "" || !runs.replicates || runs.raft.every((test) => test.passedEveryTime);
    element.hidden = !shown && offer.hidden;
    if (shown !== element.contains(figure.element)) {
      (shown ? element : home).append(figure.element);
      figure.element.open = shown;
    }
    figure.draw(shown ? part : "");
  };
  for (const emitter of [gaps.changed, runs.changed, files.replaced]) emitter.on(draw);
  return element;
}
