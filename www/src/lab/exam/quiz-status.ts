// What a student needs to know during a quiz, apart from the questions: the time, and what the teacher has received.

import { h, say } from "../../ui/dom";
import { countedInstead, hasOtherPaper, hasUnsentAnswers, isOver, timeFor, type Paper } from "../../membership/paper";
import { markOf } from "../../membership/result";

/** How long the teacher's confirmation may take before the student is warned, in milliseconds. */
const confirmationTimeout = 1500;
const unsentText = "Your latest answers have not reached your teacher, so keep this page open.";

export class QuizStatus {
  #clock = h("p", { class: "clock", role: "timer" });
  /** The clock is silent for screen readers, so this gives the time at first, when it is extended, and near its end. */
  #timeNote = h("p", { class: "offscreen", role: "status" });
  #elsewhere = h("p", { class: "elsewhere", role: "status" });
  #lastLeft = Infinity;
  #unsentSince = Infinity;
  readonly element = h("div", {}, this.#clock, this.#timeNote, this.#elsewhere);
  readonly unsent = h("p", { class: "unsent", role: "status" });

  draw(paper: Paper): void {
    say(this.#clock, clockText(paper));
    this.#announceTime(timeFor(paper));
    say(this.#elsewhere, elsewhereText(paper));
    const now = performance.now();
    this.#unsentSince = hasUnsentAnswers() ? Math.min(this.#unsentSince, now) : Infinity;
    say(this.unsent, now - this.#unsentSince > confirmationTimeout ? unsentText : "");
  }

  /** Makes the next redraw announce the time. */
  announceSoon(): void {
    this.#lastLeft = 0;
  }

  #announceTime(left: number): void {
    const minute = 60_000;
    if (left === Infinity) say(this.#timeNote, "");
    else if (left === 0) say(this.#timeNote, "The quiz takes no more answers.");
    else if (left <= minute) say(this.#timeNote, "Less than a minute is left.");
    else if (left > this.#lastLeft + minute) say(this.#timeNote, `Now ${Math.round(left / minute)} minutes are left.`);
    this.#lastLeft = left;
  }
}

function clockText(paper: Paper): string {
  if (paper.test === "") return "";
  if (isOver(paper)) return "Quiz: ended";
  const seconds = Math.ceil(timeFor(paper) / 1000);
  if (seconds === 0) return "Quiz: the time is up";
  return `Quiz: ${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")} left`;
}

function elsewhereText(paper: Paper): string {
  const other = countedInstead(paper);
  if (isOver(paper)) return other ? `Your teacher sees your other answer sheet, with ${markOf(other)} correct.` : "";
  // To say which paper is better would give the solutions away.
  return hasOtherPaper(paper) ? "You have another answer sheet. Your teacher sees the better one." : "";
}
