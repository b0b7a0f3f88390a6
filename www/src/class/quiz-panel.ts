// The results of the class's quizzes, with a row per student and a column per kind of question.

import { drawOnce, h, say } from "../ui/dom";
import { count } from "../ui/labels";
import { ownValue } from "../ui/own";
import type { Result } from "../lab/exam/paper";
import { countCorrect } from "./board";
import type { Activities } from "./activities";
import { quizTime } from "./results";

export class QuizPanel {
  #title = h("h2");
  #quizMenu = h("select", { "aria-label": "Quiz" });
  #table = h("table");
  readonly element = h(
    "section",
    { class: "results", "aria-label": "Quiz results", hidden: true },
    h("div", { role: "status" }, this.#title),
    this.#quizMenu,
    this.#table,
  );

  constructor(readonly activities: Activities) {
    this.#quizMenu.addEventListener("change", () => this.draw());
  }

  draw(): void {
    const { timeLeft, room } = this.activities;
    const tests = room.quizzes;
    this.element.hidden = tests.length === 0;
    this.#quizMenu.hidden = tests.length < 2;
    drawOnce(this.#quizMenu, tests, () =>
      tests.map((test, i) =>
        h("option", { value: test, selected: i === tests.length - 1 }, `Quiz ${i + 1}, ${quizTime(test)}`),
      ),
    );
    const test = this.#quizMenu.value,
      running = timeLeft > 0 && test === tests.at(-1);
    const taken = room.people.flatMap(({ name, results }) => (results[test] ? [{ name, result: results[test] }] : []));
    const minutes = Math.ceil(timeLeft / 60_000),
      done = taken.filter(({ result }) => result.done).length;
    say(
      this.#title,
      `${running ? `Quiz: ${count(minutes, "minute")} left` : "Quiz"}. ` +
        `${done} of ${room.people.length} submitted.`,
    );
    drawOnce(this.#table, [taken, running], () => (taken.length > 0 ? rows(taken, running) : []));
  }
}

function rows(taken: readonly { name: string; result: Result }[], running: boolean): HTMLElement[] {
  const kinds = [...new Set(taken.flatMap(({ result }) => Object.keys(result.right)))];
  const mark = ({ right, open }: Result, kind: string) => {
    const is = open?.includes(kind) ? undefined : ownValue(right, kind);
    return h("td", { "data-right": is === undefined ? "" : String(is) }, is === undefined ? "–" : is ? "✓" : "✗");
  };
  const correct = (kind: string) => taken.filter(({ result }) => ownValue(result.right, kind)).length;
  return [
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        h("th", { scope: "col" }, "Name"),
        h("th", { scope: "col" }, "Correct"),
        ...kinds.map((kind) => h("th", { scope: "col" }, kind)),
      ),
    ),
    h(
      "tbody",
      {},
      ...taken.map(({ name, result }) =>
        h(
          "tr",
          {},
          h("th", { scope: "row" }, name),
          h(
            "td",
            {},
            `${countCorrect(result)} of ${Object.keys(result.right).length}${running && !result.done ? " so far" : ""}`,
          ),
          ...kinds.map((kind) => mark(result, kind)),
        ),
      ),
    ),
    h(
      "tfoot",
      {},
      h(
        "tr",
        {},
        h("th", { scope: "row" }, "All students"),
        h("td", {}),
        ...kinds.map((kind) => h("td", {}, `${correct(kind)} of ${taken.length}`)),
      ),
    ),
  ];
}
