// /lab/exam/ asks questions about a run: at the left what has happened so far, at the right the
// question. They are about the student's own Raft if the lab's page has made them (lab.ts), and else
// about the textbook's.

import { button, h, say, set } from "../../ui/dom";
import { PageHeader } from "../../room/elements/page-header";
import { StoryDiagram } from "../../pictures/diagram";
import { StoryLogs } from "../../pictures/logs";
import { momentOf } from "../../pictures/story";
import { noteWork } from "../../ui/progress";
import { at } from "../../ui/site";
import { applyTheme } from "../../ui/theme";
import {
  classTest,
  choose,
  keepPaper,
  keptPaper,
  newPaper,
  poolMost,
  readQuestions,
  timeLeft,
  type Paper,
} from "./paper";
import { printable, type Sheet } from "./print";

applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("story-diagram", StoryDiagram);
customElements.define("story-logs", StoryLogs);

class Exam {
  #diagram = document.createElement("story-diagram");
  #logs = document.createElement("story-logs");
  #steps = h("ol", { class: "steps", "aria-label": "Questions" });
  #clock = h("p", { class: "clock", role: "timer" });
  #panel = h("section", { class: "panel", "aria-label": "Question" });
  #print = h("div", { class: "print" });
  #place: number;
  #drawn = "";

  constructor(public paper: Paper) {
    this.#place = Math.max(0, paper.given.indexOf(null));
    this.#logs.most = 8;
    document.body.append(
      h(
        "main",
        {},
        h("section", { class: "run", "aria-label": "The run so far" }, this.#diagram, this.#logs),
        h("div", { class: "side" }, this.#steps, this.#clock, this.#panel),
      ),
      this.#print,
    );
    noteWork(""); // the teacher's board says how far the test is, and not who is stuck in a lesson
    setInterval(() => this.#tick(), 1000);
    this.#tick();
  }

  /** The milliseconds that a test of the class still has. Otherwise there is no limit. */
  get #left(): number {
    const { test } = this.paper,
      now = classTest();
    return test === "" ? Infinity : String(now?.at) === test ? timeLeft(now) : 0;
  }

  /** The right answers are there when nobody else answers any more. */
  get #isOpen(): boolean {
    return this.paper.done && (this.paper.test === "" || this.#left === 0);
  }

  #tick(): void {
    const left = this.#left,
      seconds = Math.ceil(left / 1000);
    const clock = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
    say(this.#clock, this.paper.test === "" ? "" : left > 0 ? `${clock} left` : "The time is up.");
    if (left === 0 && !this.paper.done) this.#handIn();
    const state = `${this.paper.done} ${this.#isOpen}`;
    if (state !== this.#drawn) this.#draw();
    this.#drawn = state;
  }

  #handIn(): void {
    this.paper.done = true;
    keepPaper(this.paper);
    this.#draw();
  }

  #draw(): void {
    const { questions, given, done } = this.paper,
      question = questions[this.#place]!;
    this.#steps.replaceChildren(
      ...questions.map((one, i) => {
        const step = button(String(i + 1), () => this.#go(i), {
          "aria-label": `Question ${i + 1}`,
          "aria-current": i === this.#place && "step",
        });
        set(step, "data-given", given[i] !== null);
        if (this.#isOpen) set(step, "data-right", String(given[i] === one.right));
        return h("li", {}, step);
      }),
    );
    this.#diagram.setStory({ servers: [], events: [], end: 0 });
    this.#diagram.setStory(question.story);
    this.#diagram.show(question.story.end, true);
    this.#logs.draw(question.story.servers, momentOf(question.story, question.story.events.length));
    this.#panel.replaceChildren(
      ...(this.#isOpen ? [h("p", { class: "sum", role: "status" }, this.#sum)] : []),
      h("h2", { tabindex: -1 }, question.text),
      h(
        "div",
        { class: "choices" },
        ...question.choices.map((choice, i) => {
          const isGiven = given[this.#place] === i;
          const one = button(choice, () => this.#choose(i), { "aria-pressed": String(isGiven) });
          one.disabled = done;
          if (this.#isOpen) set(one, "data-right", i === question.right ? "true" : isGiven ? "false" : "");
          return one;
        }),
      ),
      ...(this.#isOpen ? [h("p", { class: "why" }, question.why)] : []),
      h("div", { class: "actions" }, ...this.#actions()),
    );
  }

  get #sum(): string {
    const { questions, given, own } = this.paper,
      right = questions.filter((one, i) => one.right === given[i]).length;
    const whose = own ? "This was a run of your own Raft." : "This was a run of the textbook's Raft.";
    return `${right} of ${questions.length} are right. ${whose}`;
  }

  #actions(): HTMLElement[] {
    const { done, given, test } = this.paper,
      last = this.#place === given.length - 1;
    const next = button("Next", () => this.#go(this.#place + 1), {
      class: given[this.#place] === null && !done ? "" : "primary",
    });
    const open = given.filter((one) => one === null).length;
    if (!done) {
      const handIn = button("Hand in", () => this.#handIn(), { class: open === 0 ? "primary" : "" });
      return [
        ...(last ? [] : [next]),
        ...(last || open === 0 ? [handIn] : []),
        ...(open > 0 && last ? [h("span", { class: "soft" }, `${open} without an answer`)] : []),
      ];
    }
    if (!this.#isOpen) return [h("p", {}, "Handed in. The answers are here when the time is up.")];
    return [
      ...(last ? [] : [next]),
      ...(test === "" || this.#left === 0
        ? [
            h("a", { class: "quiet", href: at("lab/#exam") }, "Another one, about your own Raft"),
            button("Another one", () => void this.#another()),
          ]
        : []),
      button("Print", () => this.#printAll()),
    ];
  }

  #go(place: number): void {
    this.#place = place;
    this.#draw();
    this.#panel.querySelector("h2")!.focus();
  }

  #choose(choice: number): void {
    this.paper.given[this.#place] = choice;
    keepPaper(this.paper);
    this.#draw();
  }

  async #another(): Promise<void> {
    this.paper = await anyPaper();
    this.#go(0);
  }

  #printAll(): void {
    this.#print.replaceChildren(printable([{ name: "", questions: this.paper.questions }]));
    print();
  }
}

/** Returns an exam about runs of the textbook's Raft. */
async function anyPaper(): Promise<Paper> {
  const { content } = document.querySelector<HTMLMetaElement>("meta[name=exam]")!;
  const pool = readQuestions(await (await fetch(content)).json(), poolMost);
  const paper = newPaper(choose(pool, Math.random), false);
  keepPaper(paper);
  return paper;
}

async function begin(): Promise<void> {
  const data = document.getElementById("data")?.textContent;
  if (data) {
    // `tabraft lab grade` has written an exam for each person into the page
    const { sheets } = JSON.parse(data) as { sheets: Sheet[] };
    const read = sheets.map(({ name, questions }) => ({ name, questions: readQuestions(questions) }));
    document.body.append(printable(read));
    return;
  }
  const kept = keptPaper(),
    test = classTest();
  const isOld = location.hash === "#new" || (timeLeft(test) > 0 && kept?.test !== String(test!.at));
  if (isOld) history.replaceState(null, "", location.pathname);
  new Exam(kept && !isOld ? kept : await anyPaper());
}
void begin();
