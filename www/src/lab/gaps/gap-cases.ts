// Shows the cases of the gap where the student is, beside the code: what the paper says must follow, and what
// the student's code does. The first case in which they differ is the explanation.

import { button, h, renew, say, set } from "../../ui/dom";
import type { Case, Gap } from "./gaps";
import type { Model } from "../model";

/** Keeps the terms of a log in one line. */
const whole = (text: string) => text.replace(/(\d) (?=\d)/g, "$1\u00a0");

export function gapRows({ gaps, files, runs }: Model): HTMLElement {
  const title = h("h2", { tabindex: -1 });
  const rows = h("tbody");
  const should = h("th", { scope: "col" });
  const you = h("th", { scope: "col" }, "you");
  const place = button("", () => {
      if (code) files.show(code);
    }),
    hint = button("Hint", () => gaps.hint(shown!));
  const hints = h("div", { class: "hints", "aria-live": "polite" });
  const head = h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "What happens"), should, you));
  const table = h("table", {}, head, rows);
  const cases = h("details", {}, h("summary", {}, title), table, hints, h("div", { class: "actions" }, place, hint));
  const element = h("section", { class: "rows", "aria-label": "The cases of this gap" }, cases);
  let shown: Gap | undefined,
    code: Case["code"],
    before = "";
  const draw = () => {
    const step = (shown = gaps.current()),
      all = step ? gaps.cases(step) : [],
      help = step && gaps.helpOf(step.number);
    element.hidden = all.length === 0;
    if (!step || !help || element.hidden) return;
    const wrong = all.find(({ right }) => right === false);
    const tried = all.some(({ right, was }) => right !== undefined || was);
    ({ code } = wrong ?? {});
    set(element, "data-state", wrong ? "wrong" : step.done ? "right" : "open");
    say(should, step.number > gaps.lab.gaps.length ? "right" : "the paper"); // it has nothing about services
    say(
      title,
      wrong
        ? whole(`${wrong.case} ${wrong.why ?? help.you.replace("%s", wrong.you!)}`)
        : step.done
          ? `✓ Gap ${step.number} is right in all ${all.length} cases.`
          : `Gap ${step.number} is right when all of this follows:`,
    );
    you.hidden = !tried;
    say(you, all.some(({ was }) => was) ? "you, before this change" : "you");
    renew(
      rows,
      ...all.map((row) => {
        const { you: does, right } = row.was ?? row;
        return h(
          "tr",
          { "data-right": right === undefined ? false : String(right) },
          h("td", {}, whole(row.case)),
          h("td", {}, whole(row.paper)),
          ...(right === undefined
            ? []
            : [
                h(
                  "td",
                  {},
                  `${whole(does!)}\u00a0`,
                  h("b", { "aria-label": right ? "right" : "wrong" }, right ? "✓" : "✗"),
                ),
              ]),
        );
      }),
    );
    place.hidden = !code;
    if (code) say(place, `Go to ${code.file}:${code.line}`);
    const { hints: given, answer, more } = gaps.hints(step);
    hint.hidden = step.done || !more;
    say(hint, given.length > 0 ? "Show a right answer" : "Hint");
    renew(
      hints,
      ...given.map((text) => h("p", {}, text)),
      ...(answer
        ? [
            h("p", {}, `The rule: ${step.rule} This answer is right, and so are others:`),
            h("pre", { tabindex: 0 }, answer),
          ]
        : []),
    );
    // Right cases make room for the result of the test. Whoever opens them keeps them open.
    const now = `${step.number} ${step.done && runs.selected !== undefined}`;
    if (now !== before) cases.open = !now.endsWith("true");
    before = now;
  };
  for (const emitter of [gaps.changed, runs.changed, files.replaced, files.rested]) emitter.on(draw);
  draw();
  return element;
}
