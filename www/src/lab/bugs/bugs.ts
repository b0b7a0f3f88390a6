// /lab/bugs/ shows runs of Rafts that have one bug each. The reader finds the faulty step, the rule that it breaks,
// and the line of code that caused it. raft/lab/tool/mutants/puzzle.go records the runs when the site is built.

import { button, h, say, set } from "../../ui/dom";
import { PageHeader } from "../../ui/page-header";
import { stateTable } from "../../pictures/state-table";
import { messageFields } from "../../pictures/step-text";
import { stepsOf } from "../../pictures/step-grouping";
import { laneName, stepAt, type Step } from "../../pictures/steps";
import { seconds, type Violation } from "../../pictures/timeline";
import { legend, Trace } from "../../pictures/trace";
import type { Track } from "../../pictures/trace-rows";
import { awaitPerson } from "../../membership/entry";
import { noteBug, progress } from "../../ui/progress";
import { storeForOffline } from "../../ui/offline";
import { applyTheme } from "../../ui/theme";
import { addPracticeTabs } from "../practice";
import { splitSentence } from "../results/verdict";
import { meta } from "../../platform/meta";
import type { Puzzle } from "./puzzle-json";

/** The number of candidate steps that are shown unfolded. The reader must pick the faulty step among them. */
const suspectSteps = 12;
/** After this many wrong answers, the page offers the solution. */
const missesBeforeHelp = 2;
const ruleChoices = 4;
const logColumns = 6;

applyTheme();
customElements.define("tabraft-header", PageHeader);
addPracticeTabs("bugs");

async function main(): Promise<void> {
  const address = meta("bugs");
  await awaitPerson();
  const puzzles = (await (await fetch(address)).json()) as Puzzle[];
  const solved = new Set(progress().bugs);
  const links = puzzles.map((_, i) =>
    h("li", {}, h("a", { href: `#${i + 1}`, "aria-label": `Run ${i + 1}` }, String(i + 1))),
  );
  document.querySelector(".steps ol")!.append(...links);
  const page = document.body.appendChild(h("main"));
  const show = () => {
    const number = Math.min(Math.max(1, Number.parseInt(location.hash.slice(1), 10) || 1), puzzles.length);
    const markLinks = () =>
      links.forEach((link, i) => {
        set(link, "data-done", solved.has(i + 1));
        set(link.firstElementChild!, "aria-current", i + 1 === number ? "step" : false);
      });
    markLinks();
    new PuzzleView(page, puzzles, number - 1, () => {
      solved.add(number);
      noteBug(number);
      markLinks();
    });
  };
  addEventListener("hashchange", show);
  show();
}

/** Asks the three questions of one puzzle, one after another. */
class PuzzleView {
  #puzzle: Puzzle;
  #track: Track;
  /** The steps that prove the violation. The last of them is the faulty step. */
  #proof: Step[];
  #selected: Step | undefined;
  /** False once the reader has asked for a solution. */
  #unaided = true;
  #trace = new Trace((step) => this.#select(step));
  #state = h("div");
  #panel = h("section", { class: "panel", "aria-label": "Questions" });
  #stepText = h("p");
  #stepFields = h("code");
  #submitStep = button("This step is wrong", () => this.#checkStep(this.#selected!), { class: "primary" });
  #stepCard = h(
    "div",
    { class: "selected" },
    this.#stepText,
    this.#stepFields,
    this.#state,
    h("div", {}, this.#submitStep),
  );
  /** For the current question: the feedback, the container of the "Show me" button, and the number of wrong answers. */
  #feedback = h("p");
  #help = h("div");
  #misses = 0;

  constructor(
    page: HTMLElement,
    readonly puzzles: readonly Puzzle[],
    readonly index: number,
    readonly onSolved: () => void,
  ) {
    const { story: timeline, test } = (this.#puzzle = puzzles[index]!);
    const steps = stepsOf(timeline);
    this.#proof = (timeline.events.at(-1) as Violation).proof!.map((place) => stepAt(steps, place)!);
    const notable = steps.filter((step) => !step.routine || this.#proof.includes(step));
    // Vary the position of the faulty step among the candidates from puzzle to puzzle.
    const first = Math.max(0, notable.indexOf(this.#fault) - 4 - ((3 * index) % (suspectSteps - 4)));
    const suspects = notable.slice(first, first + suspectSteps);
    this.#track = { timeline, steps, visible: new Set([...this.#proof, ...suspects]), tags: new Map() };
    const run = h("section", { class: "run", "aria-label": "The run" }, this.#trace.element, legend());
    page.replaceChildren(run, this.#panel);
    this.#panel.append(
      h("h2", {}, `Run ${index + 1} of ${puzzles.length}: ${test}`),
      h(
        "p",
        {},
        "Every server runs the same Raft, which has one bug. One of the unfolded steps breaks a rule of Raft.",
      ),
    );
    this.#ask("Which step breaks a rule first?", h("p", {}, "Select a step to see the servers' state after it."));
    this.#feedback.before(this.#stepCard);
    this.#trace.show([this.#track], suspects[0]);
  }

  get #fault(): Step {
    return this.#proof.at(-1)!;
  }

  #ask(question: string, ...content: Node[]): void {
    this.#feedback = h("p", { role: "status", class: "said" });
    this.#help = h("div", { class: "actions" });
    this.#misses = 0;
    const heading = h("h3", { tabindex: -1 }, question);
    const isFirst = !this.#panel.querySelector("section");
    this.#panel.append(h("section", {}, heading, ...content, this.#feedback, this.#help));
    if (!isFirst) heading.focus(); // the button that had the focus is gone
  }

  /** Gives feedback on a wrong answer. `solve` reveals the solution, and is called if the reader asks for it. */
  #wrong(feedback: string, solve: () => void): void {
    say(this.#feedback, feedback);
    set(this.#feedback, "data-state", "failed");
    if (++this.#misses !== missesBeforeHelp) return;
    const giveUp = () => {
      this.#unaided = false;
      solve();
    };
    this.#help.append(button("Show me", giveUp));
  }

  #correct(feedback: string): void {
    say(this.#feedback, feedback);
    set(this.#feedback, "data-state", "good");
    this.#help.remove();
  }

  #select(step: Step): void {
    const { story: timeline } = this.#puzzle;
    const message = step.received ?? step.sent[0];
    this.#selected = step;
    say(this.#stepText, `${seconds(step.at)}: ${step.lane === null ? "" : laneName(timeline, step.lane)} ${step.text}`);
    say(this.#stepFields, message ? messageFields(message) : "");
    this.#state.replaceChildren(stateTable(timeline, step.end, { columns: logColumns, server: step.lane }));
  }

  #checkStep(step: Step): void {
    const fault = this.#fault;
    const offender = laneName(this.#puzzle.story, fault.lane!);
    const direction = step.start < fault.start ? "later" : "earlier";
    const wrong = (feedback: string) => this.#wrong(feedback, () => this.#showFault());
    if (step === fault) this.#showFault();
    else if (this.#proof.includes(step))
      wrong("This step matters, but it is allowed. Which later step contradicts it?");
    else if (step.lane === fault.lane) wrong(`${offender} is the right server, but look ${direction} in the run.`);
    else if (this.#misses > 0) wrong(`That is not the first violation. Look at ${offender}.`);
    else wrong(`That is not the first violation. Look ${direction} in the run.`);
  }

  #showFault(): void {
    for (const step of this.#proof) this.#track.tags.set(step, { kind: "evidence", text: "Evidence" });
    this.#track.tags.set(this.#fault, { kind: "fault", text: "Fault" });
    this.#trace.show([this.#track], this.#fault);
    this.#stepCard.previousElementSibling!.remove();
    this.#stepCard.remove();
    this.#trace.element.parentElement!.append(this.#state);
    this.#correct(splitSentence(this.#puzzle.finding.text)[0]); // the rest would give away the next answer
    this.#askRule();
  }

  #askRule(): void {
    const { sentence, where, text } = this.#puzzle.finding;
    // The wrong choices are the rules of other puzzles, in a fixed order.
    const others = this.puzzles.map((_, i) => this.puzzles[(this.index + 3 * i) % this.puzzles.length]!);
    const rules = [...new Set(others.map(({ finding }) => finding.sentence))].filter((rule) => rule !== sentence);
    rules.length = Math.min(rules.length, ruleChoices - 1);
    rules.splice(this.index % ruleChoices, 0, sentence);
    const solve = () => {
      list.remove();
      this.#correct(`${sentence} (${where}) ${splitSentence(text)[1]}`.trim());
      this.#askLine();
    };
    const choose = (rule: string) => (rule === sentence ? solve() : this.#wrong("This step obeys that rule.", solve));
    const choices = rules.map((rule) => button(rule, () => choose(rule)));
    const list = h("div", { class: "choices" }, ...choices);
    this.#ask("Which rule does it break?", list);
  }

  #askLine(): void {
    const { belief, finding, code } = this.#puzzle;
    const { file, lines, from, to, right } = code;
    const missing = from === to;
    const isAnswer = (i: number) => (missing ? i === from - 1 || i === from : i >= from && i < to);
    const hint = () => `Not that line. ${finding.hints[this.#misses % finding.hints.length]}`;
    const buttons = lines.map((text, i) =>
      button(text || " ", () => (isAnswer(i) ? solve() : this.#wrong(hint(), solve)), { class: "quiet" }),
    );
    const rows = buttons.map((line) => h("li", {}, line));
    const solve = () => {
      rows.forEach((row, i) => set(row, "data-wrong", i >= from && i < to));
      const fix = right.map((text) => h("li", { "data-right": true }, h("ins", {}, text)));
      if (missing) rows[from]!.before(...fix);
      else rows[to - 1]!.after(...fix);
      for (const line of buttons) line.disabled = true;
      this.#correct(`${missing ? "Code is missing here." : "This is the bug."} What the author thought: “${belief}”`);
      if (this.#unaided) this.onSolved();
      const next =
        this.index + 1 < this.puzzles.length
          ? h("a", { href: `#${this.index + 2}`, class: "next" }, "Next run")
          : h("a", { href: "../", class: "next" }, "Now write your own Raft");
      this.#panel.lastElementChild!.append(next);
      next.focus();
    };
    const listing = h("ol", { class: "code" }, ...rows);
    this.#ask("Which line is wrong, or where is one missing?", h("p", { class: "file" }, file), listing);
  }
}

void main().then(storeForOffline);
