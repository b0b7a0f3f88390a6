// <learn-lesson> shows a lesson's text, question and goals, and checks off each goal when it is reached.
//
// Students guess first and then experiment. The answer is revealed after the goal that demonstrates it. Whatever
// depends on the run is drawn by `draw`, from the view of the moment.

import { button, adaptToTouch, drawOnce, h, say, set } from "../ui/dom";
import { inDisplayOrder } from "../ui/choices";
import { startAt } from "../ui/heading";
import { gapOfLesson } from "../ui/progress";
import { at } from "../ui/site";
import { stepTime } from "../simulator/player";
import type { Lesson, Opened } from "../simulator/stage";
import { emptyView, type View } from "../simulator/view";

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
  #why = h("span");
  #explanation = h("p", { class: "why", role: "status" });
  #shared = h("p", { class: "shared" });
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
  #view = emptyView;
  #playing = false;
  /** Tells the style sheet how high the question is, so that a phone keeps the picture above it. */
  #questionSize = new ResizeObserver(([question]) => {
    const height = question!.borderBoxSize[0]!.blockSize;
    document.body.style.setProperty("--question-height", `${height}px`);
  });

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
    this.#view = emptyView;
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
        this.#drawAnswer();
      }),
    );
    this.#goals = lesson.goals.map(() => h("li", {}, h("span")));
    this.#reached = 0;
    this.#explanation.hidden = true;
    this.#explanation.replaceChildren();
    this.#hintsShown = 0;
    this.#hintButton = button(
      "Hint",
      () => {
        this.#hintsShown++;
        this.#drawHint();
      },
      { class: "quiet" },
    );
    this.#actions = lesson.actions.map(({ label, command }, i) =>
      button(label, () =>
        context.run(this.#actions[i]!.getAttribute("aria-pressed") === "true" ? `${command} off` : command),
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
        : h("a", { href: "#play", class: "next" }, "Playground"),
      ...(context.nth < context.last ? [] : [h("a", { href: at("lab/bugs/") }, "Find the bug")]),
      ...(gap > 0 ? [h("a", { href: at(`lab/#gap=${gap}`), title: `Gap ${gap} of the lab` }, "Implement it")] : []),
      ...(lesson.realTabs
        ? [h("a", { href: context.realTabs, class: "real", title: lesson.realTabs }, "In real tabs")]
        : []),
    );
    this.#shared.replaceChildren(
      "This run came with a link. To complete the lesson, ",
      h("a", { href: `#${context.nth}` }, "take it yourself"),
      ".",
    );
    const question = h("fieldset", {}, h("legend", {}, lesson.question.text), choices, this.#explanation);
    this.#questionSize.disconnect();
    this.#questionSize.observe(question, { box: "border-box" });
    return h(
      "section",
      { class: "tasks", "aria-label": "Question and goals" },
      question,
      this.#stuck,
      this.#hintText,
      h("ul", { class: "goals", "aria-label": "Goals" }, ...this.#goals),
      this.#primary,
      h("div", { class: "actions" }, ...this.#actions, this.#startOver, this.#hintButton),
      this.#nextLinks,
      this.#shared,
    );
  }

  /** Draws all that depends on the run. */
  draw(view: View, playing: boolean): void {
    if (!this.#lesson) return;
    const isNewlyStuck = view.stuck !== "" && view.stuck !== this.#view.stuck,
      wasRevealed = !this.#explanation.hidden,
      before = this.#reached;
    this.#view = view;
    this.#playing = playing;
    this.#reached = view.done.filter(Boolean).length;
    if (this.#reached !== before) this.#hintsShown = 0; // they were for another goal
    if (this.#reached > 0 || view.stuck !== "") this.#setAsking(false);
    this.#drawGoals(this.#lesson);
    this.#drawButtons(this.#lesson);
    this.#drawHint();
    this.#drawAnswer();
    say(this.#stuck, view.stuck);
    this.#shared.hidden = !view.shared || this.#done;
    if (isNewlyStuck) this.#bringIntoView([this.#stuck]);
    else if (this.#reached > before) {
      const right = this.#choices[this.#lesson.question.right]!,
        isNews = !this.#explanation.hidden && (this.#isFinished || !wasRevealed);
      const answer = isNews ? [this.#explanation, this.#verdict, right] : [];
      this.#bringIntoView([this.#goals[this.#reached] ?? this.#nextLinks, ...answer]);
    }
  }

  get #isFinished(): boolean {
    return this.#reached === this.#goals.length;
  }

  /** Checks off the goals that are reached. Later goals stay hidden because they could give away the answer. */
  #drawGoals({ goals }: Lesson): void {
    this.#goals.forEach((element, i) => {
      const isDone = i < this.#reached,
        text = i <= this.#reached ? goals[i]!.text : "";
      say(element.firstElementChild!, text);
      set(element, "title", text || false);
      set(element, "data-done", isDone);
      set(element, "data-next", i === this.#reached);
      set(element, "aria-label", text ? `${text}${isDone ? ", reached" : ""}` : `Goal ${i + 1}`);
    });
  }

  /** The buttons for further experiments appear after the last goal. After a violation, no command is accepted. */
  #drawButtons({ actions }: Lesson): void {
    const { bugs, lights, step } = this.#view,
      isViolated = lights.some(({ holds }) => !holds);
    this.#actions.forEach((element, i) => {
      const bug = bugs.find(({ name }) => actions[i]!.command === `bug ${name}`);
      if (bug) set(element, "aria-pressed", String(bug.on));
      set(element, "hidden", !this.#isFinished);
      set(element, "disabled", isViolated);
      set(element, "title", isViolated && "Rewind or start over first");
    });
    const hadFocus = this.#isFinished && document.activeElement === this.#primary;
    this.#nextLinks.hidden = !this.#isFinished && !this.#done;
    set(this.#nextLinks, "data-again", !this.#isFinished);
    if (hadFocus) this.#nextLinks.querySelector("a")!.focus();
    this.#primary.hidden = this.#isFinished;
    this.#startOver.hidden = step.command === "back";
    this.#drawPrimary();
  }

  #drawHint(): void {
    const { hints } = this.#view,
      hint = this.#hintsShown > 0 ? hints[(this.#hintsShown - 1) % hints.length] : undefined;
    this.#hintButton.hidden = this.#hintText.hidden = hints.length === 0;
    say(this.#hintText, adaptToTouch(hint ?? ""));
    say(this.#hintButton, hint && hints.length > 1 ? "Another hint" : "Hint");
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

  #setAsking(isAsking: boolean): void {
    this.#isAsking = isAsking;
    set(this, "data-asking", isAsking);
    this.#drawPrimary();
  }

  #drawPrimary(): void {
    const action = this.#isAsking ? "Skip the question" : this.#view.step.label;
    say(this.#primary, action || (this.#playing ? "Watch…" : "Continue"));
    set(this.#primary, "aria-disabled", !action && this.#playing && "true"); // unlike disabled, it keeps the focus
  }

  /** Notes that the lesson is completed, so that its answer and its links stay after a rewind. */
  completed(): void {
    this.#done = true;
  }

  /** Adopts a guess that was made in the teacher's poll. */
  guessed(choice: number | undefined): void {
    if (choice === undefined || choice === this.#guess) return;
    this.#guess = choice;
    this.#drawAnswer();
  }

  /** Marks the guess. Once the answer is revealed, it also shows the right choice and the explanation. */
  #drawAnswer(): void {
    const question = this.#lesson?.question;
    if (!question) return;
    const revealed = (this.#done && this.#guess !== undefined) || this.#reached >= question.seen;
    if (revealed || this.#guess !== undefined) this.#setAsking(false);
    this.#choices.forEach((choice, i) => {
      set(choice, "aria-pressed", String(i === this.#guess));
      set(choice, "data-right", revealed && i === question.right);
      choice.disabled = revealed;
    });
    const news = revealed && this.#explanation.hidden;
    this.#explanation.hidden = !revealed;
    if (revealed) say(this.#verdict, verdictOn(this.#guess, question));
    drawOnce(this.#why, this.#view.why, () => withStoryLink(this.#view.why));
    if (!news) return;
    this.#explanation.replaceChildren(this.#verdict, this.#why);
    // On a small screen the question has a scrollbar, which can hide the explanation.
    if (this.#reached > 0) this.#explanation.scrollIntoView({ block: "nearest" });
  }
}

/** A wrong guess is quoted, because a phone shows only the right choice above the verdict. */
function verdictOn(guess: number | undefined, { choices, right }: Lesson["question"]): string {
  if (guess === undefined) return "";
  return guess === right ? "Correct. " : `Not quite. You guessed “${choices[guess]}”. `;
}

/** Returns a text in which words such as "story prevote" are a link to that scenario. */
function withStoryLink(text: string): HTMLElement[] {
  return text.split(/\b(story \w+)/).map((part, i) => {
    const element = i % 2 === 0 ? h("span") : h("a", { href: `#${part.replace(" ", "=")}` });
    say(element, part);
    return element;
  });
}
