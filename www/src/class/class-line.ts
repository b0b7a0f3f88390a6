// <class-line> is a student's part of the header: the name, the number of dots, and whether the teacher's
// page is there. A click opens a card with the rest. It also covers the page while the teacher wants
// everybody to look up, or asks the class.

import { button, drawOnce, h, say, set } from "../ui/dom";
import { progress } from "../ui/progress";
import { qrCode } from "../ui/qr";
import { forOthers } from "../ui/site";
import type { Member } from "./member";
import { madeUpName } from "./names";
import { readQuestion, type Question } from "./question";

/** Whether the teacher's page is there, as the student's page knows it. */
export type Contact = "here" | "away" | "offline" | "out";

const words: Record<Contact, string> = {
  here: "Your teacher's page is here.",
  away: "Your teacher's page is away. Work on: it gets everything when it is back.",
  offline: "There is no connection to the class. Work on: everything is told when it is back.",
  out: "Your teacher has taken you off the list. If that was a mistake, ask to be brought back.",
};

/** What stands in the header in place of the number of dots. */
const short: Record<Exclude<Contact, "here">, string> = { away: "teacher away", offline: "offline", out: "not listed" };

interface Around {
  id: string;
  /** The link with which another device of this person joins. */
  link: string;
  /** Returns why the name was refused, or "". */
  rename(name: string): string;
  leave(): void;
}

export class ClassLine extends HTMLElement {
  #name = h("span", { class: "name", translate: "no" });
  #count = h("span", { class: "count" });
  #open = button("", () => this.#toggle(this.#card.hidden), { class: "quiet", "aria-expanded": "false" });
  #field = h("input", { type: "text", maxlength: 30, "aria-label": "Your name in this class", autocomplete: "off" });
  #refused = h("p", { class: "refused", role: "alert" });
  #contact = h("p", { role: "status" });
  #dots = h("dl");
  #device = h("div", { class: "device", hidden: true });
  #card = h("div", { class: "card", role: "region", "aria-label": "You in this class", hidden: true });
  #cover = h(
    "dialog",
    { class: "class-pause" },
    h("h2", {}, "Look up, please"),
    h("p", {}, "Your teacher has paused the class."),
  );
  #question = h("dialog", { class: "class-ask" });
  #asked = "";
  #paused = false;
  #played = false;

  begin({ id, link, rename, leave }: Around): void {
    let tries = 0;
    const form = h(
      "form",
      { class: "actions" },
      this.#field,
      h("button", { type: "submit" }, "Change"),
      button(
        "Another one",
        () => {
          this.#field.value = madeUpName(id, ++tries);
          say(this.#refused, rename(this.#field.value));
        },
        { class: "quiet" },
      ),
    );
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      say(this.#refused, rename(this.#field.value));
    });
    this.#open.append(h("i"), this.#name, this.#count);
    this.#card.append(
      h("strong", {}, "Your name in this class"),
      form,
      this.#refused,
      this.#contact,
      this.#dots,
      h(
        "p",
        {},
        "Your teacher sees this name and what you have done. The server does not. Other students see only the " +
          "name, and only while all phones are one Raft.",
      ),
      h(
        "div",
        { class: "actions" },
        button("Go on with another device", () => void this.#showDevice(link)),
        button("Leave the class", leave, { class: "quiet" }),
      ),
      this.#device,
    );
    this.append(this.#open, this.#card);
    document.body.append(this.#cover, this.#question);
    // The page can go on only when the teacher says so.
    this.#cover.addEventListener("cancel", (event) => event.preventDefault());
    this.#cover.addEventListener("close", () => {
      if (this.#paused) this.#cover.showModal();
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

  /** The link to the class is damaged, so the page does not know the class. */
  damaged(): void {
    this.append(h("p", { class: "refused", role: "alert" }, "The link to the class is damaged. Scan the code again."));
  }

  draw({ name, kept }: Member, contact: Contact): void {
    const { lessons: done, gaps, gapsOf, passed, testsOf } = progress();
    say(this.#name, name);
    say(this.#count, contact === "here" ? `${done.length + gaps.length + passed.length} ✓` : short[contact]);
    set(this, "data-contact", contact);
    this.#open.setAttribute(
      "aria-label",
      `${name}, ${done.length + gaps.length + passed.length} done. ${words[contact]}`,
    );
    say(this.#contact, words[contact]);
    if (kept && document.activeElement !== this.#field) this.#field.value = name;
    const dots = [
      ["Lessons", `${done.length} done`],
      ["Gaps", `${gaps.length} of ${gapsOf}`],
      ["Tests", `${passed.length} of ${testsOf}`],
    ];
    drawOnce(this.#dots, dots, () => dots.flatMap(([what, how]) => [h("dt", {}, what!), h("dd", {}, how!)]));
  }

  /** Covers the page, or uncovers it. The stage waits meanwhile. */
  pause(on: boolean): void {
    if (on === this.#paused) return;
    this.#paused = on;
    const { stage } = window;
    if (on) {
      this.#played = stage?.playing === true;
      stage?.pause();
      this.#cover.showModal();
    } else {
      this.#cover.close();
      if (this.#played) stage?.play();
    }
  }

  /** Shows a Question or its answer, or takes it away if asked is empty. Who has guessed in this lesson need not
   * do so again. */
  ask(asked: string, guessed: (lesson: number, choice: number) => void): void {
    if (asked === this.#asked) return;
    this.#asked = asked;
    this.#question.close();
    const question = readQuestion(asked),
      guess = question && progress().guesses[question.lesson];
    if (!question || (question.right === undefined && guess !== undefined)) return;
    this.#question.replaceChildren(h("h2", { tabindex: -1, autofocus: true }, question.text));
    if (question.right === undefined) this.#letGuess(question, guessed);
    else this.#answer(question, guess);
    this.#question.showModal();
  }

  #letGuess({ lesson, about, choices }: Question, guessed: (lesson: number, choice: number) => void): void {
    this.#question.prepend(h("p", {}, about));
    this.#question.append(
      ...choices.map((choice, i) =>
        button(choice, () => {
          this.#question.close();
          guessed(lesson, i);
        }),
      ),
      button("I do not know", () => this.#question.close(), { class: "quiet" }),
    );
  }

  #answer({ choices, right, why = "" }: Question, guess: number | undefined): void {
    const verdict = guess === undefined ? "" : guess === right ? "You guessed right. " : "Not quite. ";
    const words = choices.map((choice, i) => (i === guess ? `${choice} (your guess)` : choice));
    const items = words.map((choice, i) => h("li", { "data-right": i === right }, choice));
    const close = button("Close", () => this.#question.close());
    this.#question.append(h("ul", {}, ...items), h("p", {}, verdict + why), close);
  }

  #toggle(open: boolean): void {
    this.#card.hidden = !open;
    set(this.#open, "aria-expanded", String(open));
    if (!open) this.#device.hidden = true;
  }

  async #showDevice(link: string): Promise<void> {
    const [address = link] = await forOthers(new URL(link));
    this.#device.replaceChildren(
      qrCode(address, "QR code for your other device"),
      h("p", {}, "Scan this with your other device. Show it to nobody: whoever has it is you in this class."),
    );
    this.#device.hidden = false;
    this.#device.scrollIntoView({ block: "nearest" });
  }
}
