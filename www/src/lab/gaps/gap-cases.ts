// The table of cases for the current gap: each question, the expected answer, and the answer of the student's code.

import { button, h, renew, say, set } from "../../ui/dom";
import type { Code } from "../../pictures/recording-json";
import type { Model } from "../model";
import type { Case } from "./verdicts";

/** Keeps a log such as "1 1 2", or a count such as "group 2: 6", on one line. */
const withNonBreakingSpaces = (text: string) => text.replace(/(\d|\d:|group) (?=\d)/g, "$1\u00a0");

function caseRow(row: Case): HTMLElement {
  const { you, right } = row.previous ?? row;
  const mark = h("b", { "aria-label": right ? "right" : "wrong" }, right ? "✓" : "✗");
  return h(
    "tr",
    { "data-right": right === undefined ? false : String(right) },
    h("td", {}, withNonBreakingSpaces(row.case)),
    h("td", {}, withNonBreakingSpaces(row.paper)),
    ...(right === undefined ? [] : [h("td", {}, mark, `\u00a0${withNonBreakingSpaces(you!)}`)]),
  );
}

export function gapCases({ gaps, files, runs }: Model): HTMLElement {
  const title = h("h2", { tabindex: -1 }),
    why = h("p", { class: "why" }),
    rows = h("tbody"),
    question = h("th", { scope: "col" }),
    yours = h("th", { scope: "col" }),
    hints = h("div", { class: "hints", "aria-live": "polite" });
  const goToLine = button("", () => code && files.show(code)),
    hint = button("Hint", () => {
      gaps.hint(gaps.current()!);
      details.open = true;
    });
  const head = h("thead", {}, h("tr", {}, question, h("th", { scope: "col" }, "Expected"), yours));
  const details = h("details", {}, h("summary", {}, title), why, goToLine, hints, h("table", {}, head, rows));
  const element = h("section", { class: "rows", "aria-label": "The cases of this gap" }, hint, details);
  let code: Pick<Code, "file" | "line"> | undefined,
    lastState = "";
  /** The student may have scrolled down to the picture. */
  const scrollToTop = () => element.parentElement?.scrollTo(0, 0);
  runs.started.on(scrollToTop);
  const draw = () => {
    const step = gaps.current(),
      all = step ? gaps.cases(step) : [];
    // Hide the cases of a solved gap while a failed test is shown, so that no green verdict appears above the failure.
    element.hidden = all.length === 0 || (step!.done && runs.selected?.state === "failed");
    if (!step || element.hidden) return;
    const wrong = all.find(({ right }) => right === false);
    code = wrong?.code ?? gaps.crashLine(step);
    set(element, "data-state", wrong ? "wrong" : step.done ? "right" : "open");
    const needed = wrong && gaps.wrongPrerequisite(step);
    if (needed) {
      set(element, "data-state", "open");
      say(title, `Gap ${step.number} cannot be judged until gap ${needed.number} is right.`);
    } else if (wrong) say(title, `✗ ${gaps.verdictOn(step)}`);
    else if (gaps.isUnchecked(step)) say(title, `Gap ${step.number} is unchecked: its cases cannot run on your code.`);
    else if (step.done) say(title, `✓ Gap ${step.number} passes all ${all.length} cases.`);
    else say(title, `Gap ${step.number} must get these ${all.length} cases right`);
    say(why, gaps.isUnchecked(step) ? gaps.whyUnchecked(step) : (wrong?.why ?? ""));
    say(question, gaps.helpOf(step.number)!.question || "Question");
    yours.hidden = !all.some(({ right, previous }) => right !== undefined || previous);
    say(yours, all.some(({ previous }) => previous) ? "Your last run" : "Your code");
    renew(rows, ...all.map(caseRow));
    goToLine.hidden = !code;
    if (code) say(goToLine, `Go to ${code.file}:${code.line}`);
    const { hints: given, answer, more } = gaps.hints(step);
    hint.hidden = step.done || !more;
    say(hint, given.length > 0 ? "Show a solution" : "Hint");
    const solution = answer ? [h("p", {}, "One possible solution:"), h("pre", { tabindex: 0 }, answer)] : [];
    renew(hints, ...given.map((text) => h("p", {}, text)), ...solution);
    // When a gap is solved, its table collapses once to make room for the test result. The student can open it again.
    const folded = step.done && runs.selected !== undefined,
      state = `${step.number} ${folded}`;
    if (state !== lastState) {
      details.open = !folded;
      scrollToTop();
    }
    lastState = state;
  };
  for (const emitter of [gaps.changed, runs.changed, files.replaced, files.settled]) emitter.on(draw);
  draw();
  return element;
}
