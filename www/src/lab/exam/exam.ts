// /lab/exam/ asks questions about paused runs of Raft. They are runs of the student's own Raft if the lab page has
// generated the questions (lab.ts), and otherwise runs of the reference Raft.

import { membership } from "../../class/entry";
import { button, h, say, set } from "../../ui/dom";
import { startAt } from "../../ui/heading";
import { PageHeader } from "../../room/elements/page-header";
import { stateTable } from "../../pictures/state-table";
import { legend, Trace } from "../../pictures/trace";
import { plainTrack } from "../../pictures/trace-rows";
import { noteWork, progress } from "../../ui/progress";
import { at } from "../../ui/site";
import { storeForOffline } from "../../ui/offline";
import { applyTheme } from "../../ui/theme";
import { addPracticeTabs } from "../practice";
import {
  classTest,
  choose,
  chooseForSeat,
  storeExam,
  storedExam,
  newExam,
  maxPool,
  readQuestions,
  runNumbers,
  shuffled,
  timeLeft,
  type ExamState,
} from "./paper";
import { printable, type Sheet } from "./print";

applyTheme();
customElements.define("tabraft-header", PageHeader);

const introduction =
  "Each question pauses a real run of Raft. The trace lists what has happened so far, and the table shows the " +
  "servers now. Use the rules of Figure 2 to choose an answer.";

class Exam {
  #trace = new Trace();
  #state = h("div");
  #steps = h("ol", { class: "steps", "aria-label": "Questions" });
  #clock = h("p", { class: "clock", role: "timer" });
  /** The clock is silent for screen readers, so this gives the time at first, when it is extended, and near its end. */
  #timeNote = h("p", { class: "offscreen", role: "status" });
  #lastLeft = Infinity;
  #panel = h("section", { class: "panel", "aria-label": "Question" });
  #print = h("div", { class: "print" });
  #index: number;
  #drawn = "";

  constructor(public exam: ExamState) {
    this.#index = Math.max(0, exam.given.indexOf(null));
    document.body.append(
      h(
        "main",
        {},
        h(
          "section",
          { class: "run", "aria-label": "The run so far" },
          this.#trace.element,
          legend(),
          h("h2", {}, "The servers now"),
          this.#state,
        ),
        h("div", { class: "side" }, this.#steps, this.#clock, this.#timeNote, this.#panel),
      ),
      this.#print,
    );
    if (exam.test === "" || this.#timeLeft === 0) addPracticeTabs("exam");
    noteWork(""); // clear the activity, or the board would show the student as stuck in a lesson
    setInterval(() => this.#tick(), 1000);
    this.#tick();
    this.#drawRun();
    if (exam.test !== "") this.#startQuiz();
  }

  /** The teacher's quiz has replaced whatever the student was doing. */
  #startQuiz(): void {
    say(document.querySelector("tabraft-header h1")!, "Quiz");
    document.title = "Quiz · tabraft";
    startAt(this.#panel.querySelector("h2")!);
    this.#lastLeft = 0; // so that the next tick announces the time
  }

  /**
   * Shows the whole run that the current question is about, because the answer may depend on any of its steps or log
   * entries.
   */
  #drawRun(): void {
    const { story: timeline } = this.exam.questions[this.#index]!;
    const track = plainTrack(timeline);
    this.#state.replaceChildren(stateTable(timeline, timeline.events.length, { columns: Infinity }));
    this.#trace.show([track], track.steps.at(-1));
  }

  /** A sentence that says which run the current question is about. */
  get #runLabel(): string {
    const { questions, own } = this.exam;
    const runs = runNumbers(questions);
    const run = `run ${runs[this.#index]} of ${own ? "your Raft" : "the reference Raft"}`;
    const isOther = this.#index > 0 && runs[this.#index] !== runs[this.#index - 1];
    return isOther ? `This is a different run: ${run}.` : `This is ${run}.`;
  }

  /** The remaining time of a class test, in milliseconds. Practice has no limit. */
  get #timeLeft(): number {
    const { test } = this.exam,
      now = classTest();
    return test === "" ? Infinity : String(now?.at) === test ? timeLeft(now) : 0;
  }

  /** True once the solutions may be shown: after submitting and, in a class test, after the time is up. */
  get #showsAllSolutions(): boolean {
    return this.exam.done && (this.exam.test === "" || this.#timeLeft === 0);
  }

  /**
   * Reports whether the solution of a question may be shown. In practice mode, it is shown once the student answers.
   */
  #showsSolution(index: number): boolean {
    return this.#showsAllSolutions || (this.exam.test === "" && this.exam.given[index] !== null);
  }

  #tick(): void {
    const left = this.#timeLeft,
      seconds = Math.ceil(left / 1000);
    const clock = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
    say(this.#clock, this.exam.test === "" ? "" : left > 0 ? `${clock} left` : "The time is up.");
    this.#announceTime(left);
    if (left === 0 && !this.exam.done) this.#handIn();
    if (this.#drawn === "") this.#draw();
    else if (this.#drawn !== this.#phase) this.#showOutcome();
  }

  #announceTime(left: number): void {
    const minute = 60_000;
    if (left === 0) say(this.#timeNote, "The time is up.");
    else if (left <= minute) say(this.#timeNote, "Less than a minute is left.");
    else if (left > this.#lastLeft + minute) say(this.#timeNote, `Now ${Math.round(left / minute)} minutes are left.`);
    this.#lastLeft = left;
  }

  get #phase(): string {
    return `${this.exam.done} ${this.#showsAllSolutions}`;
  }

  /** Redraws the panel, which removes the control that has the focus, and moves the focus to the result. */
  #showOutcome(): void {
    this.#draw();
    this.#panel.querySelector<HTMLElement>(".sum, .handed-in")?.focus();
  }

  #handIn(): void {
    this.exam.done = true;
    storeExam(this.exam);
    this.#showOutcome();
  }

  #draw(): void {
    this.#drawn = this.#phase;
    const { questions, given, done } = this.exam,
      question = questions[this.#index]!,
      solved = this.#showsSolution(this.#index);
    const verdict = given[this.#index] === null ? "" : given[this.#index] === question.right ? "Correct." : "Wrong.";
    this.#steps.replaceChildren(
      ...questions.map((one, i) => {
        const step = button(String(i + 1), () => this.#go(i), {
          "aria-label": `Question ${i + 1}${given[i] === null ? "" : ", answered"}`,
          "aria-current": i === this.#index && "step",
        });
        set(step, "data-given", given[i] !== null);
        if (this.#showsSolution(i)) {
          set(step, "data-right", String(given[i] === one.right));
          set(step, "aria-label", `Question ${i + 1}: ${given[i] === one.right ? "correct" : "wrong"}`);
        }
        return h("li", {}, step);
      }),
    );
    this.#panel.replaceChildren(
      ...(this.#showsAllSolutions ? [h("p", { class: "sum", tabindex: -1 }, this.#score)] : []),
      ...(this.#index === 0 && !done ? [h("p", { class: "intro" }, introduction)] : []),
      h("p", { class: "soft" }, this.#runLabel, ...this.#ownQuestions()),
      h("h2", { tabindex: -1 }, question.text),
      h(
        "div",
        { class: "choices" },
        ...question.choices.map((choice, i) => {
          const isGiven = given[this.#index] === i;
          const one = button(choice, () => this.#choose(i), { "aria-pressed": String(isGiven) });
          one.disabled = done || solved;
          if (solved && (i === question.right || isGiven)) {
            set(one, "data-right", String(i === question.right));
            one.prepend(i === question.right ? "✓ " : "✗ ");
          }
          return one;
        }),
      ),
      ...(solved ? [h("p", { class: "why", tabindex: -1 }, `${verdict} ${question.why}`)] : []),
      h("div", { class: "actions" }, ...this.#actions()),
    );
  }

  /**
   * Returns a link to questions about the student's own Raft, if that Raft has passed a test. The lab page generates
   * them.
   */
  #ownQuestions(): (string | HTMLElement)[] {
    const offered = this.exam.test === "" && !this.exam.own && progress().tests > 0;
    return offered ? [" ", h("a", { href: at("lab/#exam") }, "Use my own Raft")] : [];
  }

  get #score(): string {
    const { questions, given } = this.exam,
      right = questions.filter((one, i) => one.right === given[i]).length;
    return `${right} of ${questions.length} correct.`;
  }

  #actions(): HTMLElement[] {
    const { done, given } = this.exam,
      last = this.#index === given.length - 1;
    const next = button("Next", () => this.#go(this.#index + 1), {
      class: given[this.#index] === null && !done ? "" : "primary",
    });
    const open = given.filter((one) => one === null).length;
    if (!done) {
      const label = this.exam.test === "" ? "Show all solutions" : "Hand in",
        handIn = button(label, () => this.#handIn(), { class: open === 0 ? "primary" : "" });
      return [
        ...(last ? [] : [next]),
        ...(last || open === 0 ? [handIn] : []),
        ...(open > 0 && last ? [h("span", { class: "soft" }, `${open} unanswered`)] : []),
      ];
    }
    if (!this.#showsAllSolutions) {
      const unsent = h("b", { class: "unsent" }, " Your teacher cannot be reached now, so keep this page open.");
      const text = "Handed in. The solutions appear when the time is up.";
      return [h("p", { class: "handed-in", tabindex: -1 }, text, unsent)];
    }
    return [
      ...(last ? [] : [next]),
      button("New questions", () => void this.#loadNewExam(), { class: last ? "primary" : "" }),
      button("Print", () => this.#printAll()),
    ];
  }

  #go(place: number): void {
    this.#index = place;
    this.#draw();
    this.#drawRun();
    this.#panel.querySelector("h2")!.focus();
  }

  #choose(choice: number): void {
    this.exam.given[this.#index] = choice;
    this.exam.done = this.exam.test === "" && !this.exam.given.includes(null);
    storeExam(this.exam);
    this.#draw();
    this.#panel.querySelector<HTMLElement>(".why, [aria-pressed=true]:enabled")!.focus();
  }

  async #loadNewExam(): Promise<void> {
    if (this.exam.own) return location.assign(at("lab/#exam"));
    this.exam = await referenceExam();
    this.#go(0);
  }

  #printAll(): void {
    this.#print.replaceChildren(printable([{ name: "", questions: this.exam.questions }]));
    print();
  }
}

/** Returns an exam about runs of the reference Raft. */
async function referenceExam(): Promise<ExamState> {
  const { content } = document.querySelector<HTMLMetaElement>("meta[name=exam]")!;
  const pool = readQuestions(await (await fetch(content)).json(), maxPool);
  const test = classTest();
  const questions =
    test && timeLeft(test) > 0 ? chooseForSeat(pool, membership().seat ?? 0, test) : choose(pool, Math.random);
  const paper = newExam(
    questions.map((question) => shuffled(question, Math.random)),
    false,
  );
  storeExam(paper);
  return paper;
}

async function main(): Promise<void> {
  const data = document.getElementById("data")?.textContent;
  if (data) {
    // `tabraft lab grade` has embedded an exam for each student, for printing.
    const { sheets } = JSON.parse(data) as { sheets: Sheet[] };
    const read = sheets.map(({ name, questions }) => ({ name, questions: readQuestions(questions) }));
    document.body.append(printable(read));
    return;
  }
  const kept = storedExam(),
    test = classTest();
  const isOld = location.hash === "#new" || (timeLeft(test) > 0 && kept?.test !== String(test!.at));
  if (isOld) history.replaceState(null, "", location.pathname);
  new Exam(kept && !isOld ? kept : await referenceExam());
}
void main().then(storeForOffline);
