// The results of the class's quizzes, with a row per student and a column per kind of question.

import { drawOnce, h, say } from "../../ui/dom";
import { count } from "../../ui/labels";
import { ownValue } from "../../ui/own";
import { at } from "../../ui/site";
import { meanOf } from "../../membership/result";
import { quizTotals, submissions } from "../model/board";
import type { Activities } from "./activities";
import { markOf, quizTime, type CountedResult, type Result } from "../model/marks";

const selfCheckNote = "A quiz is a self-check, because its answers are in each student's browser. For marks, ";
const unsubmittedNote =
  "An answer sheet that is not submitted shows the answers that have arrived. " +
  "If that student's page is not connected, any others follow when it reconnects.";

export class QuizPanel {
  #title = h("h2", { "aria-live": "polite" });
  #quizMenu = h("select", { "aria-label": "Quiz" });
  #table = h("table");
  #note = h("p", { class: "summary" });
  /** Whether the class was at the quiz in the last redraw. Between changes, the teacher folds and unfolds the panel. */
  #wasAtQuiz = false;
  readonly element = h(
    "details",
    { class: "results", "aria-label": "Quiz results", hidden: true },
    h("summary", {}, this.#title),
    this.#quizMenu,
    this.#table,
    this.#note,
    h("p", { class: "summary" }, selfCheckNote, printedExamLink(), "."),
  );

  constructor(readonly activities: Activities) {
    this.#quizMenu.addEventListener("change", () => this.draw());
  }

  draw(): void {
    const { timeLeft, room, isAtQuiz, isQuizLive } = this.activities;
    const quizzes = room.quizzes;
    const latest = String(this.activities.quiz?.at);
    if (isAtQuiz !== this.#wasAtQuiz) this.element.open = this.#wasAtQuiz = isAtQuiz;
    this.element.hidden = quizzes.length === 0;
    this.#quizMenu.hidden = quizzes.length < 2;
    drawOnce(this.#quizMenu, quizzes, () =>
      quizzes.map((quiz, i) =>
        h("option", { value: quiz, selected: quiz === latest }, `Quiz ${i + 1}, ${quizTime(quiz)}`),
      ),
    );
    const quiz = this.#quizMenu.value,
      running = isQuizLive && quiz === latest;
    const taken = room.people.flatMap(({ name, results }) => (results[quiz] ? [{ name, result: results[quiz] }] : []));
    const minutes = Math.ceil(timeLeft / 60_000),
      { done, of } = submissions(room.people, quiz, running);
    say(
      this.#title,
      `${running && timeLeft > 0 ? `Quiz: ${count(minutes, "minute")} left` : "Quiz"}. ` +
        `${done} of ${of} submitted.`,
    );
    say(this.#note, !running && done < taken.length ? unsubmittedNote : "");
    drawOnce(this.#table, [taken, running], () => (taken.length > 0 ? rows(taken, running) : []));
  }
}

function printedExamLink(): HTMLElement {
  return h("a", { href: at("docs/teach/grading/#check-authorship"), target: "_blank" }, "print an exam");
}

function rows(taken: readonly { name: string; result: CountedResult }[], running: boolean): HTMLElement[] {
  const results = taken.map(({ result }) => result);
  const totals = quizTotals(results);
  const kinds = totals.map(({ text }) => text);
  const mark = ({ right, open }: Result, kind: string) => {
    const is = open?.includes(kind) ? undefined : ownValue(right, kind);
    return h("td", { "data-right": is === undefined ? "" : String(is) }, is === undefined ? "–" : is ? "✓" : "✗");
  };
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
      h(
        "tr",
        { class: "totals" },
        h("th", { scope: "row" }, "All students"),
        h("td", {}, `mean ${meanOf(results)}`),
        ...totals.map(({ done, of }) => h("td", {}, `${done} of ${of}`)),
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
          markCell(result, running),
          ...kinds.map((kind) => mark(result, kind)),
        ),
      ),
    ),
  ];
}

function markCell(result: CountedResult, running: boolean): HTMLElement {
  const cell = h("td", {}, markOf(result));
  if (!result.done) cell.append(running ? " so far" : h("small", {}, " not submitted"));
  for (const mark of result.otherMarks) cell.append(h("small", {}, ` another answer sheet has ${mark}`));
  return cell;
}
