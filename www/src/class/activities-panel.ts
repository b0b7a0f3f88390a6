// The teacher's controls for the whole class, the poll results, and the most common mistakes.

import { button, drawOnce, h, popover, say, set } from "../ui/dom";
import { commonLesson, preloadText, mistakeText, type Poll } from "./board";
import type { Activities } from "./activities";

export class ActivitiesPanel {
  #activities: Activities;
  #lesson = h("select", { "aria-label": "Lesson" });
  #pause = button("Pause", () => this.#activities.togglePause(), {
    title: "Covers every student's screen until you resume",
  });
  #poll = button("", () => void this.#activities.advancePoll(Number(this.#lesson.value) || 1), {
    title: "Asks the class this lesson's question",
  });
  #startQuiz = button("Start a 10-minute quiz", () => this.#activities.toggleQuiz(), {
    title: "Questions about a run of Raft, using the student's own code if there is any",
  });
  #endQuiz = button("End the quiz", () => this.#activities.toggleQuiz(), { hidden: true });
  /** The poll results. They are placed above the board, because they do not fit below the buttons on a laptop. */
  readonly answers = h("section", { class: "panel answers", "aria-label": "Poll results", hidden: true });
  #readiness = h("p", { class: "summary", role: "status" });
  #mistakes = h("ul", { class: "wrong", "aria-label": "Common mistakes" });
  readonly element: HTMLElement;

  constructor(
    activities: Activities,
    openRoom: () => void,
    readonly showRun: (rule: string) => void,
  ) {
    this.#activities = activities;
    this.element = h(
      "section",
      { class: "panel activities", "aria-label": "Class activities" },
      this.#lesson,
      h(
        "div",
        { class: "actions" },
        button("Send everyone here", () => activities.sendToLesson(Number(this.#lesson.value))),
        this.#poll,
        this.#pause,
        this.#endQuiz,
        popover(
          "More",
          this.#startQuiz,
          button("Form a cluster of all phones", openRoom, { title: "Each student's page becomes a Raft server" }),
        ),
      ),
      this.#readiness,
      this.#mistakes,
    );
  }

  /** Fills the lesson menu, and selects the lesson that most students are in. */
  listLessons(): void {
    this.#lesson.replaceChildren(
      ...this.#activities.lessons.map(({ number, title }, i) =>
        h("option", { value: number }, `Lesson ${i + 1}: ${title}`),
      ),
    );
    this.#lesson.value = String(commonLesson(this.#activities.room.people) || 1);
  }

  draw(): void {
    const { room, paused, question, mistakes } = this.#activities;
    this.#startQuiz.hidden = this.#activities.timeLeft > 0;
    this.#endQuiz.hidden = !this.#startQuiz.hidden;
    say(this.#readiness, preloadText(room.people));
    say(this.#pause, paused ? "Resume" : "Pause");
    set(this.#pause, "aria-pressed", String(paused));
    say(this.#poll, room.broadcastValue("ask") ? "Show the answer" : question ? "Close the poll" : "Start a poll");
    this.answers.hidden = !question;
    drawOnce(this.answers, question, () =>
      question ? [h("strong", {}, question.text), h("ol", {}, ...bars(question))] : [],
    );
    const title = "Shows a run with this mistake on the projector, anonymously";
    drawOnce(this.#mistakes, mistakes, () =>
      mistakes.map((one) =>
        h(
          "li",
          {},
          button(mistakeText(one), () => this.showRun(one.rule), { class: "quiet", title }),
        ),
      ),
    );
  }
}

function bars({ choices, right }: Poll): HTMLElement[] {
  const most = Math.max(1, ...choices.map(({ people }) => people));
  return choices.map(({ text, people }, i) =>
    h(
      "li",
      { "data-right": right === i },
      text,
      h("progress", { max: most, value: people, "aria-label": text }),
      String(people),
    ),
  );
}
