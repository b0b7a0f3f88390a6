// The model of the activities for the whole class: lessons, polls, pauses and quizzes. It also derives the projector's
// state.

import { inDisplayOrder } from "../ui/choices";
import { Emitter } from "../ui/emitter";
import { readTest, type ClassTest } from "../lab/exam/paper";
import type { Stage } from "../learn/stage";
import type { Timeline } from "../pictures/timeline";
import { readPlan, type Plan } from "../ui/disclosure";
import {
  countVotes,
  projectorMistakes,
  mistakes,
  totals,
  type Poll,
  type LessonTitle,
  type Mistake,
  type ProjectorState,
} from "./board";
import type { Classroom } from "./classroom";
import { readQuestion, unknownGuess, unknownText, type Question } from "./question";
import { quizzesOf } from "./results";
import { formatCode } from "./crypto";

/** The part of lab.json that this page needs. */
export interface Lab {
  tests: { id: string }[];
  gaps: unknown[];
  rules: Record<string, string>;
}

/** The duration of a quiz, in milliseconds. */
const quizDuration = 10 * 60_000;

export class Activities {
  /** `lessons` and `lab` are empty until they have been loaded. */
  lessons: readonly LessonTitle[] = [];
  lab: Lab = { tests: [], gaps: [], rules: {} };
  /** Fires with the outcome of the teacher's last action. */
  readonly outcome = new Emitter<string>();

  /** stage is the simulator, which supplies the lessons and their questions. */
  constructor(
    readonly room: Classroom,
    readonly stage: Promise<Pick<Stage, "lesson">>,
  ) {}

  /** Sends all students to a lesson. */
  sendToLesson(lesson: number): void {
    this.room.broadcast("go", `lesson ${lesson}`);
    this.outcome.emit("");
  }

  get paused(): boolean {
    return this.room.broadcastValue("pause") === "on";
  }

  togglePause(): void {
    this.room.broadcast("pause", this.paused ? "" : "on");
  }

  /** The disclosure plan, which says how much of a failed test the lab shows to students. */
  get plan(): Plan {
    return readPlan(this.room.broadcastValue("tells"));
  }

  setPlan(plan: Plan): void {
    this.room.broadcast("tells", plan.length > 0 ? JSON.stringify(plan) : "");
  }

  /** The running quiz, or the last one. */
  get quiz(): ClassTest | undefined {
    return readTest(this.room.broadcastValue("exam"));
  }

  /** The start times of all quizzes, oldest first. */
  get quizzes(): string[] {
    return quizzesOf(this.room.stored);
  }

  /** The time left in the quiz, in milliseconds. */
  get timeLeft(): number {
    return Math.max(0, (this.quiz?.ends ?? 0) - Date.now());
  }

  /** Starts a quiz, or ends the running one. */
  toggleQuiz(): void {
    const { quiz: test } = this,
      now = Date.now();
    if (test && this.timeLeft > 0) this.room.broadcast("exam", JSON.stringify({ ...test, ends: now }));
    else {
      this.room.broadcast("exam", JSON.stringify({ at: now, ends: now + quizDuration }));
      this.room.broadcast("go", "exam");
      for (const poll of ["ask", "answer"]) this.room.broadcast(poll, ""); // a poll's dialog would cover the quiz
    }
  }

  /**
   * Advances the poll: the first call asks a lesson's question, the second reveals the answer, and the third closes the
   * poll.
   */
  async advancePoll(lesson: number): Promise<void> {
    const { room } = this,
      asked = readQuestion(room.broadcastValue("ask"));
    if (room.broadcastValue("answer") && !asked) {
      room.broadcast("answer", "");
      return;
    }
    const known = await (await this.stage).lesson(asked?.lesson ?? lesson);
    const { text, choices, right, why } = known.question;
    const question: Question = { lesson: known.number, about: "", text, choices };
    // The explanation replaces the question's introduction.
    if (asked) room.broadcast("answer", JSON.stringify({ ...question, right, why }));
    room.broadcast("ask", asked ? "" : JSON.stringify({ ...question, about: known.text.slice(1).join(" ") }));
  }

  /** The current poll. */
  get question(): Poll | undefined {
    const question = readQuestion(this.room.broadcastValue("ask") || this.room.broadcastValue("answer"));
    if (!question) return undefined;
    const { lesson, choices, ...words } = question,
      given = countVotes(this.room.people, lesson, choices.length);
    const counted = choices.map((text, i) => ({ text, people: given[i]! })),
      unsure = this.room.people.filter(({ guesses }) => guesses[lesson] === unknownGuess).length;
    const shown = inDisplayOrder(counted, choices);
    if (words.right !== undefined) words.right = shown.indexOf(counted[words.right]!);
    return { ...words, choices: unsure > 0 ? [...shown, { text: unknownText, people: unsure }] : shown };
  }

  /** The rules that students' Rafts currently violate. */
  get mistakes(): Mistake[] {
    return mistakes(this.room.people, this.lab.rules);
  }

  /** Fetches a run that violated a rule, for the projector. */
  findRun(rule: string, show: (run: { title: string; story: Timeline }) => void): void {
    this.outcome.emit("Looking for a run with this mistake…");
    this.room.requestRun(rule, (timeline) => {
      this.outcome.emit(timeline ? "" : "No student has such a run open. Ask someone to run the failing test again.");
      if (timeline) show({ title: this.mistakes.find((one) => one.rule === rule)?.text ?? "", story: timeline });
    });
  }

  /**
   * Returns the projector's state. `link` is the URL in the QR code, and `address` is the address for students to type.
   */
  projectorState(link: string, address: string): ProjectorState {
    const { room, question, quiz: test } = this,
      { people } = room;
    const writing = people.filter((one) => one.here || one.results[String(test?.at)]);
    const done = writing.filter((one) => one.results[String(test?.at)]?.done).length;
    return {
      code: formatCode(room.code),
      address,
      link,
      here: people.filter((one) => one.here).length,
      paused: this.paused,
      totals: totals(people, this.lessons, this.lab.tests.length),
      mistakes: projectorMistakes(this.mistakes),
      ...(question && { question }),
      ...(test && this.timeLeft > 0 && { test: { ends: test.ends, done, of: writing.length } }),
    };
  }
}
