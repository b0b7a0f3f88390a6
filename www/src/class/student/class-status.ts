// <class-status> is a student's item in the header: the name, the class, the number of completed steps, and the
// connection to the teacher. Clicking it opens a card with details. It also shows the dialogs that the teacher's
// commands open.

import { hasOpenQuiz } from "../../membership/paper";
import { inDisplayOrder } from "../../ui/choices";
import { copy } from "../../ui/clipboard";
import { button, drawOnce, h, say, set } from "../../ui/dom";
import { countDone, progress } from "../../ui/progress";
import { qrCode } from "../../ui/qr";
import { at, shareableLinks } from "../../ui/site";
import { pathOf } from "../model/course";
import type { Member } from "../model/member";
import { generatedName } from "../model/names";
import type { Mismatch } from "../model/protocol";
import { readQuestion, unknownGuess, unknownText, type Question } from "../model/question";

/** The state of the connection to the teacher's page. */
export type Connection = "here" | "away" | "offline" | "refused" | "out" | "full" | Mismatch;

const connectionText: Record<Connection, string> = {
  here: "Connected to your teacher.",
  away: "Your teacher is offline. Keep working: your progress is sent later.",
  offline: "You are offline. Keep working: your progress is sent when you reconnect.",
  refused: "This site's broker refuses the class. Tell your teacher, whose page says why. Your progress is kept.",
  out: "Your teacher has removed you from the class. If that was a mistake, ask to be restored.",
  full: "The class is full, so your teacher does not get your progress. Tell your teacher, who can make space.",
  older: "Your teacher's page is too old for this one. Ask your teacher to reload it. Your progress is kept.",
  newer: "This page is too old for your teacher's. Reload it. Your progress is kept.",
};

/** The header shows these labels instead of the progress count while there is a problem. */
const connectionLabel: Record<Exclude<Connection, "here">, string> = {
  away: "teacher away",
  offline: "offline",
  refused: "no connection",
  out: "removed",
  full: "class full",
  older: "teacher must reload",
  newer: "reload this page",
};

const deviceText =
  "Scan this or open the link on your other device. You keep your name and all that your teacher has counted, but " +
  "your code, your answer sheet and the lessons' check marks stay here. Anyone who has the link can act as you.";

interface StatusOptions {
  id: string;
  /** The class's code, formatted. */
  code: string;
  /** The link that joins the class as the same student on another device. */
  link: string;
  /** Returns why the name was refused, or "" if it was accepted. */
  rename(name: string): string;
  setNumber(number: string): void;
  leave(): void;
  /** The buttons that concern the person, and not the class. */
  actions: HTMLElement[];
}

export class ClassStatus extends HTMLElement {
  #name = h("span", { class: "name", translate: "no" });
  #code = "";
  #count = h("span", { class: "count" });
  #open = button("", () => this.#toggle(this.#card.hidden), { class: "quiet", "aria-expanded": "false" });
  #field = h("input", { type: "text", "aria-label": "Your name in this class", autocomplete: "off" });
  #number = h("input", { type: "text", maxlength: 100, autocomplete: "off" });
  #nameError = h("p", { class: "refused", role: "alert" });
  #connection = h("p", { role: "status" });
  #counts = h("dl");
  #device = h("div", { class: "device", hidden: true });
  #card = h("div", { class: "card", role: "region", "aria-label": "You in this class", hidden: true });
  #pauseDialog = h(
    "dialog",
    { class: "class-pause" },
    h("h2", {}, "Eyes up front, please"),
    h("p", {}, "Your teacher has paused the class."),
  );
  #question = h("dialog", { class: "class-ask" });
  #labNote = h("dialog", { class: "class-lab", "aria-label": "The class is in the lab" });
  #toQuiz = button("Back to the quiz", () => location.assign(at("lab/exam/")), { class: "primary to-quiz" });
  #shownPoll = "";
  #paused = false;
  #wasPlaying = false;

  begin({ id, code, link, rename, setNumber, leave, actions }: StatusOptions): void {
    this.#code = code;
    let tries = 0;
    const form = h(
      "form",
      { class: "actions" },
      this.#field,
      h("button", { type: "submit" }, "Rename"),
      button(
        "Random name",
        () => {
          this.#field.value = generatedName(id, ++tries);
          say(this.#nameError, rename(this.#field.value));
        },
        { class: "quiet" },
      ),
    );
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      say(this.#nameError, rename(this.#field.value));
    });
    this.#number.addEventListener("input", () => setNumber(this.#number.value));
    const who = h("span", { class: "who" }, this.#name, " ", h("span", { class: "code", translate: "no" }, code));
    this.#open.append(h("i"), who, " ", this.#count);
    this.#card.append(
      h("div", { class: "actions of-person" }, ...actions),
      h("strong", {}, `Your name in class ${code}`),
      form,
      this.#nameError,
      h("label", {}, "Student number, if your teacher asks for it", this.#number),
      this.#connection,
      this.#counts,
      h("p", {}, "Only your teacher sees your progress. Others see your name here, and in a cluster of the class."),
      h(
        "div",
        { class: "actions" },
        button("Continue on another device", () => void this.#showDevice(link)),
        button("Leave the class", leave, { class: "quiet" }),
      ),
      this.#device,
    );
    this.append(this.#open, this.#card, h("span", {}, this.#toQuiz));
    document.body.append(this.#pauseDialog, this.#question, this.#labNote);
    // Only the teacher can end a pause.
    this.#pauseDialog.addEventListener("cancel", (event) => event.preventDefault());
    this.#pauseDialog.addEventListener("close", () => {
      if (this.#paused) this.#pauseDialog.showModal();
    });
    document.addEventListener("pointerdown", ({ target }) => {
      if (!this.contains(target as Node)) this.#toggle(false);
    });
    this.addEventListener("keydown", ({ key }) => {
      if (key !== "Escape" || this.#card.hidden) return;
      this.#toggle(false);
      this.#open.focus();
    });
  }

  draw({ name, number, membership: kept }: Member, contact: Connection): void {
    const now = progress();
    const { lessons: done, gaps, gapsOf, passed, testsOf } = now;
    say(this.#name, name);
    const total = countDone(now);
    say(this.#count, contact === "here" ? `${total} ✓` : connectionLabel[contact]);
    set(this, "data-contact", contact);
    this.#toQuiz.hidden = location.href.startsWith(at("lab/exam/")) || !hasOpenQuiz();
    // The label begins with the visible text, which people who use voice control will say.
    const shown = contact === "here" ? `${total} done` : connectionLabel[contact];
    set(this.#open, "aria-label", `${name}, ${this.#code}, ${shown}. ${connectionText[contact]}`);
    say(this.#connection, connectionText[contact]);
    if (kept && document.activeElement !== this.#field) this.#field.value = name;
    if (document.activeElement !== this.#number) this.#number.value = number;
    const dots = [
      ["Lessons", `${done.length} done`],
      ["Gaps", `${gaps.length} of ${gapsOf}`],
      ["Tests", `${passed.length} of ${testsOf}`],
    ];
    drawOnce(this.#counts, dots, () => dots.flatMap(([what, how]) => [h("dt", {}, what!), h("dd", {}, how!)]));
  }

  /** Covers or uncovers the page. A lesson's simulation is paused while the page is covered. */
  pause(on: boolean): void {
    if (on === this.#paused) return;
    this.#paused = on;
    const { stage } = window;
    if (on) {
      this.#wasPlaying = stage?.playing === true;
      stage?.pause();
      this.#pauseDialog.showModal();
    } else {
      this.#pauseDialog.close();
      if (this.#wasPlaying) stage?.play();
    }
  }

  /** Tells a student on a phone that the class has gone to an activity of the lab, and how to follow on a laptop. */
  showLabNote(activity: string, code: string): void {
    const address = h("strong", { translate: "no" }, at("join").replace(/^https?:\/\//, ""));
    this.#labNote.replaceChildren(
      h("h2", {}, `The class is at ${activity} of the lab`),
      h("p", {}, "Writing code needs a laptop. Work with a neighbor, or join on a laptop with this address and code:"),
      h("p", { class: "typed" }, address, h("strong", { translate: "no" }, code)),
      h(
        "div",
        { class: "actions" },
        button("Stay here", () => this.closeLabNote(), { class: "primary" }),
        button("Open the lab anyway", () => location.assign(at(pathOf(activity))), { class: "quiet" }),
      ),
    );
    this.#labNote.showModal();
  }

  closeLabNote(): void {
    this.#labNote.close();
  }

  /**
   * Shows a poll question or its answer. `asked` is the Question as JSON, or "" to close the dialog. A student who has
   * already answered this question in the lesson is not asked again.
   */
  showPoll(asked: string, guessed: (lesson: number, choice: number) => void): void {
    if (asked === this.#shownPoll) return;
    this.#shownPoll = asked;
    this.#question.close();
    const question = readQuestion(asked),
      guess = question && progress().guesses[question.lesson];
    if (!question || (question.right === undefined && guess !== undefined)) return;
    this.#question.replaceChildren(h("h2", { tabindex: -1, autofocus: true }, question.text));
    if (question.right === undefined) this.#showChoices(question, guessed);
    else this.#showAnswer(question, guess);
    this.#question.showModal();
  }

  #showChoices({ lesson, about, choices }: Question, guessed: (lesson: number, choice: number) => void): void {
    const answer = (choice: number) => {
      this.#question.close();
      guessed(lesson, choice);
    };
    this.#question.prepend(h("p", {}, about));
    this.#question.append(
      ...inDisplayOrder(
        choices.map((choice, i) => button(choice, () => answer(i))),
        choices,
      ),
      button(unknownText, () => answer(unknownGuess), { class: "quiet" }),
    );
  }

  #showAnswer({ choices, right, why = "" }: Question, guess: number | undefined): void {
    const verdict = guess === undefined ? "" : guess === right ? "Correct. " : "Not quite. ";
    const words = choices.map((choice, i) => (i === guess ? `${choice} (your answer)` : choice));
    const items = words.map((choice, i) => h("li", { "data-right": i === right }, choice));
    const close = button("Close", () => this.#question.close());
    this.#question.append(h("ul", {}, ...inDisplayOrder(items, choices)), h("p", {}, verdict + why), close);
  }

  #toggle(open: boolean): void {
    this.#card.hidden = !open;
    set(this.#open, "aria-expanded", String(open));
    if (!open) this.#device.hidden = true;
  }

  async #showDevice(link: string): Promise<void> {
    const [address = link] = await shareableLinks(new URL(link));
    const outcome = h("p", { role: "status" });
    const copyLink = async () => say(outcome, (await copy(address)) ? "The link was copied." : address);
    this.#device.replaceChildren(
      h("p", {}, deviceText),
      qrCode(address, "QR code for your other device"),
      h(
        "div",
        { class: "actions" },
        button("Copy link", () => void copyLink()),
        outcome,
      ),
    );
    this.#device.hidden = false;
    this.#device.scrollIntoView({ block: "nearest" });
  }
}
