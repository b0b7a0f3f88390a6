// <learn-lesson> shows a lesson: its text, its question and its goals. A goal is ticked when it is
// reached.
//
// People first guess, and then try. The answer appears as soon as they have seen it: after the goal that
// shows it.

import { button, byHand, h, say, set } from "../ui/dom";
import { gapOfLesson } from "../ui/progress";
import { at } from "../ui/site";
import { stepTime } from "./player";
import type { Flaw, Goal, Lesson, Opened } from "./stage";

export interface Around {
  /** Which of all lessons it is, from 1, and how many there are. */
  nth: number;
  last: number;
  guess: number | undefined;
  /** True if all goals were reached before. Then people can go on at once. */
  done: boolean;
  /** The gap of the lab from which people came, or 0. */
  gap: number;
  /** Address of the same lesson in real tabs. */
  realTabs: string;
  guessed(choice: number): void;
  run(commands: string): void;
  /** Returns to the beginning of the lesson. */
  back(): void;
}

export class LearnLesson extends HTMLElement {
  #goals: HTMLElement[] = [];
  #choices: HTMLButtonElement[] = [];
  #why = h("p", { class: "why", role: "status" });
  #end = h("div", { class: "end" });
  #hint = h("button");
  #hinted = h("p", { class: "hint", role: "status" });
  /** How many hints were shown for the next goal. */
  #hints = 0;
  #stuck = h("p", { class: "hint", role: "status" });
  #actions: HTMLButtonElement[] = [];
  #lesson: Lesson | null = null;
  #guess: number | undefined;
  #done = false;
  /** The number of goals that are reached. */
  #reached = 0;

  /** Shows a lesson, or the title and text of a story. */
  show({ lesson, title, text }: Opened, around: Around): void {
    const [first = title, ...more] = text;
    this.replaceChildren(
      h(
        "section",
        { class: "say", "aria-labelledby": "lesson-title" },
        h("p", { class: "which" }, lesson ? `Lesson ${around.nth} of ${around.last}: ${title}` : title),
        h("h1", { id: "lesson-title" }, first),
        ...more.map((paragraph) => h("p", {}, paragraph)),
      ),
    );
    this.#lesson = lesson;
    if (lesson) this.append(this.#tasks(lesson, around));
  }

  #tasks(lesson: Lesson, around: Around): HTMLElement {
    this.#guess = around.guess;
    this.#done = around.done;
    const choices = h("div", { class: "choices" });
    this.#choices = lesson.question.choices.map((text, i) =>
      button(text, () => {
        // A phone has room for the guess only. Another tap on it brings the other choices back.
        set(choices, "data-all", i === this.#guess && !choices.hasAttribute("data-all"));
        this.#guess = i;
        around.guessed(i);
        this.#answer(false);
      }),
    );
    this.#goals = lesson.goals.map(() => h("li", {}, h("span")));
    this.#reached = 0;
    this.#hints = 0;
    say(this.#hinted, "");
    this.#hint = button(
      "Hint",
      () => {
        const { hints } = lesson.goals[this.#reached]!;
        say(this.#hinted, byHand(hints[this.#hints++ % hints.length]!));
        if (hints.length > 1) say(this.#hint, "Another hint");
      },
      { class: "quiet" },
    );
    this.#actions = lesson.actions.map(({ label, commands }, i) =>
      button(label, () =>
        around.run(this.#actions[i]!.getAttribute("aria-pressed") === "true" ? `${commands} off` : commands),
      ),
    );
    choices.append(...this.#choices);
    const gap = gapOfLesson(lesson.number, around.gap);
    this.#end.replaceChildren(
      around.nth < around.last
        ? h("a", { href: `#${around.nth + 1}`, class: "next" }, "Next lesson")
        : h("a", { href: at("lab/bugs/"), class: "next" }, "Find the bug"),
      ...(gap > 0 ? [h("a", { href: at(`lab/#gap=${gap}`), title: `Gap ${gap} of the lab` }, "Program it")] : []),
      ...(lesson.realTabs
        ? [h("a", { href: around.realTabs, class: "real", title: lesson.realTabs }, "In real tabs")]
        : []),
    );
    const tasks = h(
      "section",
      { class: "tasks", "aria-label": "Question and goals" },
      h("fieldset", {}, h("legend", {}, lesson.question.text), choices, this.#why),
      this.#stuck,
      this.#hinted,
      h("ul", { class: "goals", "aria-label": "Goals" }, ...this.#goals),
      h(
        "div",
        { class: "actions" },
        ...this.#actions,
        button("Start over", around.back, { title: "To the beginning of this lesson" }),
        this.#hint,
      ),
      this.#end,
    );
    this.goals(lesson.goals, "");
    return tasks;
  }

  /** Ticks the goals that are reached. Returns whether all of them are. A later goal has no text yet, since it
   * could answer the question. For the same reason a rule can be taken away only after the first goal. stuck is
   * what keeps the student from reaching the next one. */
  goals(goals: readonly Goal[], stuck: string): boolean {
    const next = goals.findIndex((goal) => !goal.done);
    this.#goals.forEach((element, i) => {
      const text = goals[i]?.done || i === next ? goals[i]!.text : "";
      say(element.firstElementChild!, text);
      set(element, "title", text || false);
      set(element, "data-done", goals[i]?.done === true);
      set(element, "data-next", i === next);
      set(element, "aria-label", text ? `${text}${goals[i]?.done ? ", reached" : ""}` : `Goal ${i + 1}`);
    });
    const all = next < 0 && goals.length > 0,
      reached = all ? goals.length : Math.max(0, next);
    this.#lesson?.actions.forEach(({ commands }, i) => {
      this.#actions[i]!.hidden = commands.startsWith("flaw ") && !goals[0]?.done;
    });
    this.#end.hidden = !all && !this.#done;
    set(this.#end, "data-again", !all);
    this.#hint.hidden = this.#hinted.hidden = all;
    say(this.#stuck, stuck);
    if (reached !== this.#reached) {
      // the hints were for another goal
      this.#hints = 0;
      say(this.#hinted, "");
      say(this.#hint, "Hint");
    }
    this.#answer((this.#done && this.#guess !== undefined) || reached >= (this.#lesson?.question.seen ?? Infinity));
    if (reached > this.#reached) {
      // A small screen shows a part of the lesson only. The logs above it can grow until the step is shown.
      const ahead = all ? this.#end : this.#goals[next]!;
      setTimeout(() => ahead.scrollIntoView({ block: "nearest" }), stepTime + 50);
    }
    this.#reached = reached;
    return all;
  }

  /** Takes over a guess that was made elsewhere, when the teacher asked the class. */
  guessed(choice: number | undefined): void {
    if (choice === undefined || choice === this.#guess) return;
    this.#guess = choice;
    this.#answer(!this.#why.hidden);
  }

  /** Shows on the buttons which rules are switched off. */
  flaws(flaws: readonly Flaw[]): void {
    this.#lesson?.actions.forEach(({ commands }, i) => {
      const flaw = flaws.find(({ name }) => commands === `flaw ${name}`);
      if (flaw) set(this.#actions[i]!, "aria-pressed", String(flaw.on));
    });
  }

  /** Marks the guess. If revealed is true, it also shows the right answer. */
  #answer(revealed: boolean): void {
    const question = this.#lesson?.question;
    if (!question) return;
    this.#choices.forEach((choice, i) => {
      set(choice, "aria-pressed", String(i === this.#guess));
      set(choice, "data-right", revealed && i === question.right);
      choice.disabled = revealed;
    });
    const news = revealed && this.#why.hidden;
    this.#why.hidden = !revealed;
    const verdict =
      this.#guess === undefined ? "" : this.#guess === question.right ? "You guessed right. " : "Not quite. ";
    if (revealed) say(this.#why, verdict + question.why);
    if (news) this.#why.scrollIntoView({ block: "nearest" }); // on a small screen the question has little room, and scrolls
  }
}
