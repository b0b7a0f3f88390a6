// <learn-lesson> shows a lesson's text, question and goals, and checks off each goal when it is reached.
//
// Students guess first and then experiment. The answer is revealed after the goal that demonstrates it.

import { button, adaptToTouch, h, say, set } from "../ui/dom";
import { inDisplayOrder } from "../ui/choices";
import { startAt } from "../ui/heading";
import { gapOfLesson } from "../ui/progress";
import { at } from "../ui/site";
import { stepTime } from "../simulator/player";
import type { Bug, Goal, Lesson, Opened } from "../simulator/stage";

export interface LessonContext {
  /** The lesson's position, from 1, and the number of lessons. */
  nth: number;
  last: number;
  guess: number | undefined;
  /** True if the lesson was completed earlier, in which case the link to the next one is shown at once. */
  done: boolean;
  /** The lab gap that linked to this lesson, or 0. */
  gap: number;
  /** Address of the same lesson in real tabs. */
  realTabs: string;
  guessed(choice: number): void;
  run(commands: string): void;
  takeStep(): Promise<void>;
  /** Returns to the beginning of the lesson. */
  back(): void;
}

export class LearnLesson extends HTMLElement {
  #goals: HTMLElement[] = [];
  #choices: HTMLButtonElement[] = [];
  #verdict = h("span");
  #explanation = h("p", { class: "why", role: "status" });
  #nextLinks = h("div", { class: "end" });
  #hintButton = h("button");
  #hintText = h("p", { class: "hint", role: "status" });
  /** How many hints were shown for the next goal. */
  #hintsShown = 0;
  #stuck = h("p", { class: "hint", role: "status" });
  #actions: HTMLButtonElement[] = [];
  #primary = h("button");
  #startOver = h("button");
  #lesson: Lesson | null = null;
  #guess: number | undefined;
  #done = false;
  /** The number of goals that are reached. */
  #reached = 0;
  /** True until the student guesses, skips the question, or reaches a goal. Meanwhile the step's button only skips. */
  #isAsking = false;
  #scrollTimer = 0;
  /** What was last scrolled into view, until the student acts or scrolls. */
  #inView: HTMLElement[] = [];
  #offered = { label: "", playing: false };

  connectedCallback(): void {
    for (const kind of ["pointerdown", "wheel", "keydown"])
      document.addEventListener(kind, () => (this.#inView = []), { capture: true, passive: true });
  }

  /** Shows a lesson, or the title and description of a scenario. */
  show({ lesson, title, text }: Opened, context: LessonContext): void {
    const [first = title, ...more] = text;
    this.replaceChildren(
      h(
        "section",
        { class: "say", "aria-labelledby": "lesson-title" },
        h("h1", { id: "lesson-title" }, ...first.split(/(?<=[.?] )/).map((sentence) => h("span", {}, sentence))),
        ...more.map((paragraph) => h("p", {}, paragraph)),
      ),
    );
    this.#lesson = lesson;
    this.#setAsking(lesson !== null);
    if (lesson) this.append(this.#tasks(lesson, context));
  }

  /** Moves the view and the focus to the title, also if goals were reached earlier. */
  startAtTitle(): void {
    clearTimeout(this.#scrollTimer);
    this.#inView = [];
    startAt(this.querySelector("h1")!);
  }

  #tasks(lesson: Lesson, context: LessonContext): HTMLElement {
    this.#guess = context.guess;
    this.#done = context.done;
    const choices = h("div", { class: "choices" });
    this.#choices = lesson.question.choices.map((text, i) =>
      button(text, () => {
        // A phone shows only the chosen answer. Tapping it again shows the other choices.
        set(choices, "data-all", i === this.#guess && !choices.hasAttribute("data-all"));
        this.#guess = i;
        context.guessed(i);
        this.#answer(false);
      }),
    );
    this.#goals = lesson.goals.map(() => h("li", {}, h("span")));
    this.#reached = 0;
    this.#explanation.hidden = true;
    this.#explanation.replaceChildren();
    this.#hintsShown = 0;
    say(this.#hintText, "");
    this.#hintButton = button(
      "Hint",
      () => {
        const { hints } = lesson.goals[this.#reached]!;
        say(this.#hintText, adaptToTouch(hints[this.#hintsShown++ % hints.length]!));
        if (hints.length > 1) say(this.#hintButton, "Another hint");
      },
      { class: "quiet" },
    );
    this.#actions = lesson.actions.map(({ label, commands }, i) =>
      button(label, () =>
        context.run(this.#actions[i]!.getAttribute("aria-pressed") === "true" ? `${commands} off` : commands),
      ),
    );
    choices.append(...inDisplayOrder(this.#choices, lesson.question.choices));
    let running: Promise<unknown> | undefined; // a second click must not repeat the step
    const press = () => {
      if (!this.#isAsking) running ??= context.takeStep().finally(() => (running = undefined));
      this.#setAsking(false);
    };
    this.#primary = button("Continue", press, { class: "primary step" });
    this.#startOver = button("Start over", context.back, { class: "quiet", title: "To the beginning of this lesson" });
    const gap = gapOfLesson(lesson.number, context.gap);
    this.#nextLinks.replaceChildren(
      context.nth < context.last
        ? h("a", { href: `#${context.nth + 1}`, class: "next" }, "Next lesson")
        : h("a", { href: at("lab/bugs/"), class: "next" }, "Find the bug"),
      ...(gap > 0 ? [h("a", { href: at(`lab/#gap=${gap}`), title: `Gap ${gap} of the lab` }, "Implement it")] : []),
      ...(lesson.realTabs
        ? [h("a", { href: context.realTabs, class: "real", title: lesson.realTabs }, "In real tabs")]
        : []),
    );
    const tasks = h(
      "section",
      { class: "tasks", "aria-label": "Question and goals" },
      h("fieldset", {}, h("legend", {}, lesson.question.text), choices, this.#explanation),
      this.#stuck,
      this.#hintText,
      h("ul", { class: "goals", "aria-label": "Goals" }, ...this.#goals),
      this.#primary,
      h("div", { class: "actions" }, ...this.#actions, this.#startOver, this.#hintButton),
      this.#nextLinks,
    );
    this.goals(lesson.goals, "");
    return tasks;
  }

  /**
   * Checks off the goals that are reached, and returns whether all of them are. Later goals stay hidden because they
   * could give away the answer. The buttons for further experiments appear after the last goal. If the next
   * goal has become unreachable, `stuck` explains why.
   */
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
    for (const action of this.#actions) action.hidden = !all;
    this.#nextLinks.hidden = !all && !this.#done;
    if (all && document.activeElement === this.#primary) this.#nextLinks.querySelector("a")!.focus();
    this.#primary.hidden = all;
    set(this.#nextLinks, "data-again", !all);
    this.#hintButton.hidden = this.#hintText.hidden = all || stuck !== ""; // a hint does not hold at a dead end
    const isNewlyStuck = stuck !== "" && stuck !== this.#stuck.textContent,
      wasRevealed = !this.#explanation.hidden;
    say(this.#stuck, stuck);
    if (reached !== this.#reached) {
      // Reset the hints, which were for another goal.
      this.#hintsShown = 0;
      say(this.#hintText, "");
      say(this.#hintButton, "Hint");
    }
    this.#answer((this.#done && this.#guess !== undefined) || reached >= (this.#lesson?.question.seen ?? Infinity));
    if (reached > 0) this.#setAsking(false);
    if (isNewlyStuck) this.#bringIntoView([this.#stuck]);
    else if (reached > this.#reached) {
      const answer = all || !wasRevealed ? [this.#explanation, this.#verdict] : [];
      this.#bringIntoView([all ? this.#nextLinks : this.#goals[next]!, ...answer]);
    }
    this.#reached = reached;
    return all;
  }

  /**
   * Scrolls to each element in turn, so that the last one wins if a small screen cannot show all. It first waits for
   * the step's animation, during which the logs above the text can grow.
   */
  #bringIntoView(elements: HTMLElement[]): void {
    clearTimeout(this.#scrollTimer);
    this.#scrollTimer = window.setTimeout(() => {
      this.#inView = elements;
      this.keepInView();
    }, stepTime + 50);
  }

  /** Repeats the last scrolling, because on a slow phone the picture can grow over the text even later. */
  keepInView(): void {
    for (const element of this.#inView) element.scrollIntoView({ block: "nearest" });
  }

  /** Names the next action on the primary button. `label` is empty if only time has to pass. */
  offer(label: string, playing: boolean): void {
    this.#offered = { label, playing };
    this.#drawPrimary();
    this.#startOver.hidden = label === "Start over";
  }

  #setAsking(isAsking: boolean): void {
    this.#isAsking = isAsking;
    set(this, "data-asking", isAsking);
    this.#drawPrimary();
  }

  #drawPrimary(): void {
    const { label, playing } = this.#offered;
    const action = this.#isAsking ? "Skip the question" : label;
    say(this.#primary, action || (playing ? "Watch…" : "Continue"));
    set(this.#primary, "aria-disabled", !action && playing && "true"); // unlike disabled, it keeps the focus
  }

  /** Adopts a guess that was made in the teacher's poll. */
  guessed(choice: number | undefined): void {
    if (choice === undefined || choice === this.#guess) return;
    this.#guess = choice;
    this.#answer(!this.#explanation.hidden);
  }

  /** Marks the buttons whose injected bugs are active. */
  markBugs(bugs: readonly Bug[]): void {
    this.#lesson?.actions.forEach(({ commands }, i) => {
      const bug = bugs.find(({ name }) => commands === `bug ${name}`);
      if (bug) set(this.#actions[i]!, "aria-pressed", String(bug.on));
    });
  }

  /** Disables the lesson's buttons after a safety violation, because the simulator accepts no more commands. */
  violated(violated: boolean): void {
    for (const action of this.#actions) {
      set(action, "disabled", violated);
      set(action, "title", violated && "Start over first");
    }
  }

  /** Marks the guess. If revealed is true, it also shows the right answer. */
  #answer(revealed: boolean): void {
    const question = this.#lesson?.question;
    if (!question) return;
    if (revealed || this.#guess !== undefined) this.#setAsking(false);
    this.#choices.forEach((choice, i) => {
      set(choice, "aria-pressed", String(i === this.#guess));
      set(choice, "data-right", revealed && i === question.right);
      choice.disabled = revealed;
    });
    const news = revealed && this.#explanation.hidden;
    this.#explanation.hidden = !revealed;
    const verdict = this.#guess === undefined ? "" : this.#guess === question.right ? "Correct. " : "Not quite. ";
    if (revealed) say(this.#verdict, verdict);
    if (!news) return;
    this.#explanation.replaceChildren(this.#verdict, ...withStoryLink(question.why));
    // On a small screen the question has a scrollbar, which can hide the explanation.
    this.#explanation.scrollIntoView({ block: "nearest" });
  }
}

/** Returns a text in which words such as "story prevote" are a link to that scenario. */
function withStoryLink(text: string): HTMLElement[] {
  return text.split(/\b(story \w+)/).map((part, i) => {
    const element = i % 2 === 0 ? h("span") : h("a", { href: `#${part.replace(" ", "=")}` });
    say(element, part);
    return element;
  });
}
