// The teacher's controls for the whole class: what it is doing now, and where it goes next. One button is primary, and
// leads through the hour. The file also draws the results of a poll.

import { button, drawOnce, h, popover, say, set } from "../../ui/dom";
import { count } from "../../ui/labels";
import { preloadText, type Poll } from "../model/board";
import type { Activities } from "./activities";
import { findActivity, headingOf, type Activity, type Course } from "../model/course";

export class ActivitiesPanel {
  #activities: Activities;
  #title = h("strong", { tabindex: -1 });
  #bar = h("progress", { "aria-label": "Progress of the class" });
  #score = h("p", { class: "summary" });
  #poll = button("", () => void this.#activities.advancePoll());
  #pause = button("Pause", () => this.#activities.togglePause(), {
    title: "Covers every student's screen until you resume",
  });
  #startQuiz = button("Start a 10-minute quiz", () => this.#activities.startQuiz(), {
    title: "A self-check with questions about runs of Raft, using the student's own code if there is any",
  });
  #endQuiz = button("End the quiz", () => this.#confirmEnd(), {
    hidden: true,
    title: "Collects the answer sheets, and shows the solutions",
  });
  #extendQuiz = button("5 more minutes", () => this.#activities.extendQuiz(), { hidden: true });
  #formCluster: HTMLButtonElement;
  #menu = h("select", { id: "next-activity" });
  /** True from the teacher's own choice in the menu until the class is sent there. Otherwise the menu suggests one. */
  #isChosen = false;
  #send = h("button", { type: "button", class: "send" });
  #note = h("p", { class: "summary", role: "status" });
  /** The poll results. They are placed above the board, because they do not fit below the buttons on a laptop. */
  readonly answers = h("section", { class: "panel answers", "aria-label": "Poll results", hidden: true });
  readonly element: HTMLElement;

  constructor(activities: Activities, formCluster: () => void) {
    this.#activities = activities;
    this.#formCluster = button("Form a cluster of all phones", formCluster, {
      title: "Each student's page becomes a Raft server",
    });
    const more = popover("More", this.#startQuiz, this.#formCluster);
    this.element = h(
      "section",
      { class: "panel activities", "aria-label": "Class activities" },
      h(
        "div",
        { class: "now" },
        h("h2", {}, "Now"),
        this.#title,
        this.#bar,
        this.#score,
        h("div", { class: "actions" }, this.#poll, this.#endQuiz, this.#extendQuiz, this.#pause, more),
      ),
      h(
        "div",
        { class: "next" },
        h("h2", {}, h("label", { for: "next-activity" }, "Next activity")),
        this.#menu,
        this.#send,
        this.#note,
      ),
    );
    this.#menu.addEventListener("change", () => {
      this.#isChosen = true;
      this.draw();
    });
    // A click changes what these buttons do, or where they are, so the second half of a double click would do more.
    const ignoreRepeat = (event: MouseEvent) => {
      if (event.detail > 1 && event.target !== this.#extendQuiz) event.stopPropagation();
    };
    this.element.addEventListener("click", ignoreRepeat, { capture: true });
    this.#send.addEventListener("click", () => {
      this.#isChosen = false;
      activities.sendTo(this.#menu.value);
      this.draw();
    });
  }

  draw(): void {
    const { room, paused, question, isQuizLive: isQuiz } = this.#activities;
    const isAsking = room.broadcastValue("ask") !== "";
    this.#drawNow();
    this.#drawNext(isQuiz);
    this.#startQuiz.hidden = this.#formCluster.hidden = isQuiz;
    this.#startQuiz.closest("details")!.hidden = isQuiz;
    this.#endQuiz.hidden = !this.#activities.canEndQuiz;
    this.#extendQuiz.hidden = !isQuiz;
    this.#pause.hidden = isQuiz && !paused;
    say(this.#pause, paused ? "Resume" : "Pause");
    say(this.#poll, isAsking ? "Show the answer" : question ? "Close the poll" : "Start a poll");
    this.#poll.hidden = !question && this.#activities.pollLesson === 0;
    // The primary button ends whatever holds the class up, or else moves it on.
    const primary = paused ? this.#pause : isQuiz ? this.#endQuiz : isAsking ? this.#poll : this.#send;
    for (const one of [this.#pause, this.#endQuiz, this.#poll, this.#send])
      one.classList.toggle("primary", one === primary);
    this.answers.hidden = !question;
    drawOnce(this.answers, question, () => (question ? pollResults(question) : []));
  }

  /** Ends the quiz. That cannot be undone, so the teacher is asked if students would lose time. */
  #confirmEnd(): void {
    const { room, quiz, timeLeft } = this.#activities;
    const writing = room.people.filter(({ here, results }) => here && !results[String(quiz?.at)]?.done).length;
    const warning = `End the quiz early, with ${count(writing, "student")} still writing? That shows the solutions.`;
    if (timeLeft > 0 && writing > 0 && !confirm(warning)) return;
    this.#activities.endQuiz();
    this.#title.focus(); // the button disappears
  }

  #drawNow(): void {
    const { title, totals } = this.#activities.now;
    const [total] = totals;
    say(this.#title, title || "No activity");
    this.#bar.hidden = !total;
    say(this.#score, total ? `${total.done} of ${total.of} ${total.text}` : "");
    if (!total) return;
    set(this.#bar, "max", total.of);
    set(this.#bar, "value", total.done);
  }

  #drawNext(isQuiz: boolean): void {
    const { course, room, next } = this.#activities;
    drawOnce(this.#menu, course.length, () => menuGroups(course));
    if (!this.#isChosen && next && this.#menu.value !== next.id) this.#menu.value = next.id;
    const chosen = findActivity(course, this.#menu.value);
    say(this.#send, chosen ? `Send everyone to ${chosen.label}` : "Loading the activities…");
    this.#send.disabled = !chosen || isQuiz;
    const readiness = chosen && chosen.kind !== "lesson" ? preloadText(room.people) : "";
    say(this.#note, isQuiz ? "End the quiz first." : readiness);
  }
}

function menuGroups(course: Course): HTMLElement[] {
  const groups: [string, (activity: Activity) => boolean][] = [
    ["Lessons", ({ kind }) => kind === "lesson"],
    ["Lab: fill the gaps in a Raft", ({ kind, service }) => kind === "gap" && !service],
    ["Lab: fill the gaps in its services", ({ kind, service }) => kind === "gap" && service !== ""],
    ["Lab: whole parts", ({ kind }) => kind === "part"],
  ];
  return groups.flatMap(([label, belongs]) => {
    const options = course.filter(belongs).map((activity) => h("option", { value: activity.id }, headingOf(activity)));
    return options.length > 0 ? [h("optgroup", { label }, ...options)] : [];
  });
}

function pollResults({ text, choices, right, why, answered, of }: Poll): HTMLElement[] {
  const most = Math.max(1, ...choices.map(({ people }) => people));
  const bars = choices.map((choice, i) =>
    h(
      "li",
      { "data-right": right === i },
      h("span", {}, right === i ? `✓ ${choice.text}` : choice.text),
      h("progress", { max: most, value: choice.people, "aria-label": choice.text }),
      h("b", {}, String(choice.people)),
    ),
  );
  const turnout = `${answered} of ${of} answered. Students who have guessed in the lesson are not asked again.`;
  return [h("strong", {}, text), h("ol", {}, ...bars), h("p", { class: "summary" }, why ?? turnout)];
}
