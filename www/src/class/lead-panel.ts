// What the teacher presses for everybody, the answers to the question, and what several people got wrong.

import { button, drawOnce, h, say, set } from "../ui/dom";
import { commonLesson, labWords, mistakeWords, type Asked } from "./board";
import type { Lead } from "./lead";
import { TellsPanel } from "./tells-panel";

export class LeadPanel {
  #lead: Lead;
  #lesson = h("select", { "aria-label": "Lesson" });
  #pause = button("Pause", () => this.#lead.pause(), { title: "Everybody looks up until you press it again" });
  #idea = button("Who has an idea?", () => void this.#lead.ask(Number(this.#lesson.value) || 1), {
    title: "Asks the lesson's question. The answers appear as bars",
  });
  #exam = button("", () => this.#lead.exam(), {
    title: "Ten questions about a run of Raft: of the student's own, if there is one",
  });
  /** The bars. They stand above the board, since a laptop has no room for them below the buttons. */
  readonly answers = h("ol", { class: "panel answers", "aria-label": "Answers", hidden: true });
  #readiness = h("p", { class: "summary", role: "status" });
  #wrong = h("ul", { class: "wrong", "aria-label": "What several people got wrong" });
  #tells: TellsPanel;
  readonly element: HTMLElement;

  constructor(
    lead: Lead,
    openRoom: () => void,
    readonly showRun: (rule: string) => void,
  ) {
    this.#lead = lead;
    this.#tells = new TellsPanel(lead);
    this.element = h(
      "section",
      { class: "panel lead", "aria-label": "For everybody" },
      this.#lesson,
      h(
        "div",
        { class: "actions" },
        button("Everybody to this lesson", () => lead.to(Number(this.#lesson.value))),
        this.#idea,
        this.#pause,
        this.#exam,
        button("One Raft of all phones", openRoom, { title: "Opens real tabs: each phone is a server" }),
      ),
      this.#readiness,
      this.#wrong,
      this.#tells.element,
    );
  }

  /** Lists the lessons, and chooses that of most people. */
  listLessons(): void {
    this.#lesson.replaceChildren(
      ...this.#lead.lessons.map(({ number, title }, i) => h("option", { value: number }, `Lesson ${i + 1}: ${title}`)),
    );
    this.#lesson.value = String(commonLesson(this.#lead.room.people) || 1);
  }

  draw(): void {
    const { room, paused, question, mistakes } = this.#lead;
    say(this.#exam, this.#lead.timeLeft > 0 ? "End the test" : "A test of ten minutes");
    say(this.#readiness, labWords(room.people));
    this.#tells.draw();
    say(this.#pause, paused ? "Go on" : "Pause");
    set(this.#pause, "aria-pressed", String(paused));
    say(this.#idea, room.said("ask") ? "Show the answer" : question ? "Close the question" : "Who has an idea?");
    this.answers.hidden = !question;
    drawOnce(this.answers, question, () => bars(question));
    const title = "Shows such a run on the projector, without its author";
    drawOnce(this.#wrong, mistakes, () =>
      mistakes.map((one) =>
        h(
          "li",
          {},
          button(mistakeWords(one), () => this.showRun(one.rule), { class: "quiet", title }),
        ),
      ),
    );
  }
}

function bars(question?: Asked): HTMLElement[] {
  const { choices, right } = question ?? { choices: [] },
    most = Math.max(1, ...choices.map(({ people }) => people));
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
