// /lab/exam/ asks questions about paused runs of Raft. They are runs of the student's own Raft if the lab page has
// generated the questions (lab.ts), and otherwise runs of the reference Raft.

import { awaitPerson, membership } from "../../membership/entry";
import { button, h, say, set } from "../../ui/dom";
import { startAt } from "../../ui/heading";
import { count } from "../../ui/labels";
import { PageHeader } from "../../ui/page-header";
import { stateTable } from "../../pictures/state-table";
import { legend, Trace } from "../../pictures/trace";
import { plainTrack } from "../../pictures/trace-rows";
import { noteWork, progress } from "../../ui/progress";
import { at } from "../../ui/site";
import { storeForOffline } from "../../ui/offline";
import { applyTheme } from "../../ui/theme";
import { addPracticeTabs } from "../practice";
import {
  answer,
  handIn,
  isOpen,
  isOver,
  isSamePaper,
  latest,
  loadPaper,
  storePaper,
  storedPaper,
  newPaper,
  readQuestions,
  type Paper,
} from "../../membership/paper";
import { printable } from "./print";
import type { Sheet } from "./sheet-json";
import { liveQuiz } from "../../membership/quiz";
import { choose, chooseForSeat, maxPool, runNumbers, shuffled } from "./questions";
import { QuizStatus } from "./quiz-status";
import { meta } from "../../platform/meta";

applyTheme();
customElements.define("tabraft-header", PageHeader);

const introduction =
  "Each question pauses a real run of Raft. The trace lists what has happened so far, and the table shows the " +
  "servers now. Use the rules of Figure 2 to choose an answer.";

class PaperPage {
  #trace = new Trace();
  #state = h("div");
  #steps = h("ol", { class: "steps", "aria-label": "Questions" });
  #status = new QuizStatus();
  #panel = h("section", { class: "panel", "aria-label": "Question" });
  /** These buttons stay at the bottom of the window, so that a second tap on Next never hits a choice. */
  #buttons = h("div", { class: "actions" });
  #side = h(
    "div",
    { class: "side" },
    this.#status.element,
    this.#steps,
    this.#panel,
    h("div", { class: "foot" }, this.#status.unsent, this.#buttons),
  );
  #print = h("div", { class: "print" });
  #index: number;
  #drawn = "";

  constructor(public paper: Paper) {
    this.#index = Math.max(0, paper.given.indexOf(null));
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
        this.#side,
      ),
      this.#print,
    );
    if (!this.#isInQuiz) addPracticeTabs("exam");
    noteWork(""); // clear the activity, or the board would show the student as stuck in a lesson
    for (const event of ["storage", "pageshow"]) addEventListener(event, () => void this.#followOtherTabs());
    setInterval(() => this.#tick(), 1000);
    this.#tick();
    this.#drawRun();
    if (paper.test !== "") this.#startQuiz();
  }

  /** The teacher's quiz has replaced whatever the student was doing. */
  #startQuiz(): void {
    say(document.querySelector("tabraft-header h1")!, "Quiz");
    document.title = "Quiz · tabraft";
    startAt(this.#panel.querySelector("h2")!);
    this.#status.announceSoon();
  }

  async #followOtherTabs(): Promise<void> {
    const stored = storedPaper();
    if (!stored || stored.at === this.paper.at) return;
    const paper = isSamePaper(stored, this.paper) ? latest(this.paper) : await loadPaper();
    if (paper) this.#show(paper);
  }

  /** Shows the stored paper, which may be another one than before. */
  #show(paper: Paper): void {
    const isNew = !isSamePaper(paper, this.paper);
    this.paper = paper;
    this.#status.draw(paper);
    if (!isNew) return this.#draw();
    this.#go(0);
    if (paper.test !== "") this.#startQuiz();
  }

  /**
   * Shows the whole run that the current question is about, because the answer may depend on any of its steps or log
   * entries.
   */
  #drawRun(): void {
    const { story: timeline } = this.paper.questions[this.#index]!;
    const track = plainTrack(timeline);
    this.#state.replaceChildren(stateTable(timeline, timeline.events.length, { columns: Infinity }));
    this.#trace.show([track], track.steps.at(-1));
  }

  /** A sentence that says which run the current question is about. */
  get #runLabel(): string {
    const { questions, own } = this.paper;
    const runs = runNumbers(questions);
    const run = `run ${runs[this.#index]} of ${own ? "your Raft" : "the reference Raft"}`;
    const isOther = this.#index > 0 && runs[this.#index] !== runs[this.#index - 1];
    return isOther ? `This is a different run: ${run}.` : `This is ${run}.`;
  }

  /** True while the paper belongs to the class's live quiz. */
  get #isInQuiz(): boolean {
    return this.paper.test === String(liveQuiz()?.at);
  }

  /**
   * Reports whether the solution of a question may be shown. In practice mode, it is shown once the student answers.
   */
  #showsSolution(index: number): boolean {
    return isOver(this.paper) || (this.paper.test === "" && this.paper.given[index] !== null);
  }

  #tick(): void {
    this.#status.draw(this.paper);
    if (this.#drawn === "") this.#draw();
    else if (this.#drawn !== this.#phase) this.#showOutcome();
  }

  get #phase(): string {
    return [isOpen(this.paper), isOver(this.paper), this.#isInQuiz].join();
  }

  /** Redraws the panel, which removes the control that has the focus, and moves the focus to the result. */
  #showOutcome(): void {
    this.#draw();
    this.#side.querySelector<HTMLElement>(isOpen(this.paper) ? "h2" : ".sum, .handed-in")?.focus();
  }

  get #unanswered(): number {
    return this.paper.given.filter((one) => one === null).length;
  }

  #handIn(): void {
    const warning = `You have not answered ${count(this.#unanswered, "question")}. Hand in anyway? That is final.`;
    if (this.paper.test !== "" && this.#unanswered > 0 && !confirm(warning)) return;
    this.#show(handIn(this.paper));
    this.#showOutcome();
  }

  #draw(): void {
    this.#drawn = this.#phase;
    const { questions, given } = this.paper,
      done = !isOpen(this.paper),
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
      ...(isOver(this.paper) ? [h("p", { class: "sum", tabindex: -1 }, this.#score)] : []),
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
    );
    this.#buttons.replaceChildren(...this.#actions());
  }

  /**
   * Returns a link to questions about the student's own Raft, if that Raft has passed a test. The lab page generates
   * them.
   */
  #ownQuestions(): (string | HTMLElement)[] {
    const offered = this.paper.test === "" && !this.paper.own && progress().tests > 0;
    return offered ? [" ", h("a", { href: at("lab/#exam") }, "Use my own Raft")] : [];
  }

  get #score(): string {
    const { questions, given } = this.paper,
      right = questions.filter((one, i) => one.right === given[i]).length;
    return `${right} of ${questions.length} correct.`;
  }

  #actions(): HTMLElement[] {
    const { test: quiz, given } = this.paper,
      done = !isOpen(this.paper),
      last = this.#index === given.length - 1;
    const next = button("Next", () => this.#go(this.#index + 1), {
      class: last || (given[this.#index] === null && !done) ? "" : "primary",
    });
    next.disabled = last; // it keeps its place, or one tap too many would press another button
    const open = this.#unanswered;
    if (!done) {
      const label = quiz === "" ? "Show all solutions" : "Hand in";
      const finish = button(label, () => this.#handIn(), { class: open === 0 ? "finish primary" : "finish" });
      finish.disabled = quiz !== "" && open === given.length;
      return [
        next,
        ...(open > 0 && last ? [h("span", { class: "soft" }, `${open} unanswered`)] : []),
        ...(last || open === 0 ? [finish] : []),
      ];
    }
    const again = button("New questions", () => void this.#loadNewPaper(), { class: last ? "primary" : "" });
    if (!isOver(this.paper)) {
      const state = this.paper.done ? "Handed in." : "Your answers are kept.";
      const text = `${state} The solutions appear when your teacher ends the quiz.`;
      return [h("p", { class: "handed-in", tabindex: -1 }, text), ...(this.#isInQuiz ? [] : [again])];
    }
    return [next, again, button("Print", () => this.#printAll())];
  }

  #go(place: number): void {
    this.#index = place;
    this.#draw();
    this.#drawRun();
    this.#panel.querySelector("h2")!.focus();
  }

  #choose(choice: number): void {
    this.#show(answer(this.paper, this.#index, choice));
    this.#side.querySelector<HTMLElement>(".why, [aria-pressed=true]:enabled, .handed-in")?.focus();
  }

  async #loadNewPaper(): Promise<void> {
    if (this.paper.own) return location.assign(at("lab/#exam"));
    this.#show(await referencePaper());
  }

  #printAll(): void {
    this.#print.replaceChildren(printable([{ name: "", questions: this.paper.questions }]));
    print();
  }
}

/** Returns a paper about runs of the reference Raft. */
async function referencePaper(): Promise<Paper> {
  const address = meta("exam");
  const pool = readQuestions(await (await fetch(address)).json(), maxPool);
  const quiz = liveQuiz();
  const questions = quiz ? chooseForSeat(pool, membership().seat ?? 0, quiz) : choose(pool, Math.random);
  const paper = newPaper(
    questions.map((question) => shuffled(question, Math.random)),
    false,
  );
  return storePaper(paper);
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
  await awaitPerson();
  const kept = await loadPaper(),
    quiz = liveQuiz();
  const isOld = location.hash === "#new" || (quiz !== undefined && kept?.test !== String(quiz.at));
  if (isOld) history.replaceState(null, "", location.pathname);
  new PaperPage(kept && !isOld ? kept : await referencePaper());
}
void main().then(storeForOffline);
