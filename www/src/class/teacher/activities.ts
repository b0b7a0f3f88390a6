// The model of the activities for the whole class: lessons, gaps, parts, polls, pauses and quizzes. It also derives the
// projector's state.

import { inDisplayOrder } from "../../ui/choices";
import { Emitter } from "../../ui/emitter";
import { hasEnded, isLive, orderOf, quizAftermath, readQuiz, timeLeft, type Quiz } from "../../membership/quiz";
import type { Stage } from "../../simulator/stage";
import type { Timeline } from "../../pictures/timeline";
import { readPlan, type Plan } from "../../membership/disclosure";
import {
  countVotes,
  projectorMistakes,
  projectorPoll,
  projectorTotals,
  mistakes,
  submissions,
  type Poll,
  type Mistake,
  type ProjectorState,
  type Student,
  type StepTotal,
} from "../model/board";
import type { Classroom } from "./classroom";
import { findActivity, headingOf, type Activity, type Course } from "../model/course";
import { maxQuizzes } from "../model/facts";
import { destinationOf, isPaused, inClassCluster } from "../model/member";
import { readQuestion, unknownGuess, unknownText, type Question } from "../model/question";
import { formatCode } from "../net/crypto";
import { commonActivity, nextActivity, totals } from "../model/standing";

/** The duration of a quiz, in milliseconds. */
const quizDuration = 10 * 60_000;
/** How much time extendQuiz adds, in milliseconds. */
const quizExtension = 5 * 60_000;

export class Activities {
  /** `course` and `rules`, which has the statement of each rule of Raft, are empty until they have been loaded. */
  course: Course = [];
  rules: Readonly<Record<string, string>> = {};
  /** Fires with the outcome of the teacher's last action. */
  readonly outcome = new Emitter<string>();
  /** Fires when the class gets something new to look at: a destination, a poll, or its answer. */
  readonly movedOn = new Emitter();

  /** stage is the simulator, which supplies the lessons and their questions. */
  constructor(
    readonly room: Classroom,
    readonly stage: Promise<Pick<Stage, "lesson">>,
  ) {}

  /** Sends all students to a destination: see "go" in member.ts. An open poll would cover it, so the poll ends. */
  sendTo(destination: string): void {
    this.room.refresh();
    this.#send(destination, this.current);
  }

  /** `from` is the activity that the class leaves. */
  #send(destination: string, from: Activity | undefined): void {
    if (this.timeLeft === 0) this.endQuiz(); // its students may still wait for the solutions
    for (const key of ["ask", "answer"]) if (this.room.broadcastValue(key)) this.room.broadcast(key, "");
    this.room.broadcast("go", destination);
    const last = findActivity(this.course, destination) ?? from;
    if (last) this.room.broadcast("last", last.id);
    this.#uncover();
    this.outcome.emit("");
  }

  /** Ends whatever would hide a new activity from the class. */
  #uncover(): void {
    if (this.paused) this.togglePause();
    this.movedOn.emit();
  }

  get #destination(): string {
    return destinationOf(this.room.said, Date.now());
  }

  get #isCluster(): boolean {
    return this.#destination.startsWith("room ");
  }

  /** The activity to which the class was sent, or else the one that most students are in. */
  get current(): Activity | undefined {
    if (this.#isCluster || this.isAtQuiz) return undefined;
    return findActivity(this.course, this.#destination) ?? commonActivity(this.room.people, this.course);
  }

  /** The activity to suggest next. After a quiz or a cluster, the class continues where it was. */
  get next(): Activity | undefined {
    const last = this.current ?? findActivity(this.course, this.room.broadcastValue("last"));
    return nextActivity(this.room.people, this.course, last);
  }

  /** What the class is doing, and how far it has come. The first total is about that activity itself. */
  get now(): { title: string; totals: StepTotal[] } {
    const { people } = this.room;
    const { current } = this;
    if (current) return { title: headingOf(current), totals: totals(people, this.course, current) };
    if (this.isAtQuiz) return { title: this.#quizTitle, totals: [] };
    if (!this.#isCluster) return { title: "", totals: [] };
    const here = people.filter((one) => one.here);
    const done = here.filter(({ activity }) => activity === inClassCluster).length;
    const joined = { done, of: here.length, text: "joined as servers" };
    return { title: "The class is one Raft cluster", totals: here.length > 0 ? [joined] : [] };
  }

  /** The number of the lesson whose question a new poll asks, or 0 if the current activity has no question. */
  get pollLesson(): number {
    return this.current?.lesson ?? 0;
  }

  get paused(): boolean {
    return isPaused(this.room.said, Date.now());
  }

  /** Pauses or resumes the class. A quiz cannot be paused, because its clock would run on. */
  togglePause(): void {
    this.room.broadcast("pause", this.paused || this.isQuizLive ? "" : "on");
  }

  /** The disclosure plan, which says how much of a failed test the lab shows to students. */
  get plan(): Plan {
    return readPlan(this.room.broadcastValue("tells"));
  }

  setPlan(plan: Plan): void {
    this.room.broadcast("tells", plan.length > 0 ? JSON.stringify(plan) : "");
  }

  /** The running quiz, or the last one. */
  get quiz(): Quiz | undefined {
    return readQuiz(this.room.broadcastValue("exam"));
  }

  /** The time left in the quiz, in milliseconds. */
  get timeLeft(): number {
    return timeLeft(this.quiz, Date.now());
  }

  /** True from the start of a quiz until the teacher ends it. */
  get canEndQuiz(): boolean {
    const { quiz } = this;
    return quiz !== undefined && !hasEnded(quiz, Date.now());
  }

  /** Is like canEndQuiz, but a quiz that the teacher has forgotten does not hold up the class. */
  get isQuizLive(): boolean {
    return isLive(this.quiz, Date.now());
  }

  /** True during a quiz and the discussion of its results, until the class moves on. */
  get isAtQuiz(): boolean {
    if (this.isQuizLive) return true;
    const isRecent = Math.abs(Date.now() - (this.quiz?.ends ?? 0)) < quizAftermath;
    if (!isRecent || this.room.broadcastValue("go") !== "exam") return false;
    // Students also move on without being sent. The quiz's page reports no activity.
    const here = this.room.people.filter((one) => one.here);
    return 2 * here.filter(({ activity }) => activity !== "").length <= here.length;
  }

  get #quizTitle(): string {
    if (this.timeLeft > 0) return "Quiz";
    return this.isQuizLive ? "Quiz: the time is up" : "The quiz has ended";
  }

  /** Starts a quiz, unless one is live. */
  startQuiz(): void {
    this.room.refresh();
    if (this.isQuizLive) return;
    if (this.room.quizzes.length >= maxQuizzes) {
      this.outcome.emit(`A class holds ${maxQuizzes} quizzes. For more, choose Class and Start a new class.`);
      return;
    }
    const at = Date.now();
    const from = this.current;
    this.#setQuiz({ at, ends: at + quizDuration, ended: false, order: Math.max(at, orderOf(this.quiz) + 1) });
    this.#send("exam", from);
  }

  /** Ends the quiz, which collects the papers and shows the solutions. */
  endQuiz(): void {
    this.room.refresh();
    const { quiz } = this;
    if (!quiz || hasEnded(quiz, Date.now())) return;
    this.#setQuiz({ ...quiz, ends: Math.min(quiz.ends, Date.now()), ended: true });
  }

  /** Gives the quiz more time, also after 0:00. An ended quiz stays over, because its solutions have been shown. */
  extendQuiz(): void {
    this.room.refresh();
    const { quiz } = this;
    if (quiz && this.isQuizLive) this.#setQuiz({ ...quiz, ends: Math.max(quiz.ends, Date.now()) + quizExtension });
  }

  #setQuiz(quiz: Quiz): void {
    this.room.broadcast("exam", JSON.stringify(quiz));
  }

  /**
   * Advances the poll: the first call asks the question of pollLesson, the second reveals the answer, and the third
   * closes the poll.
   */
  async advancePoll(): Promise<void> {
    const { room } = this,
      asked = readQuestion(room.broadcastValue("ask"));
    if (room.broadcastValue("answer") && !asked) {
      room.broadcast("answer", "");
      return;
    }
    const known = await (await this.stage).lesson(asked?.lesson ?? this.pollLesson);
    const { text, choices, right, why } = known.question;
    const question: Question = { lesson: known.number, about: "", text, choices };
    // The explanation replaces the question's introduction.
    if (asked) room.broadcast("answer", JSON.stringify({ ...question, right, why }));
    room.broadcast("ask", asked ? "" : JSON.stringify({ ...question, about: known.text.slice(1).join(" ") }));
    this.#uncover();
  }

  /** The current poll. */
  get question(): Poll | undefined {
    const question = readQuestion(this.room.broadcastValue("ask") || this.room.broadcastValue("answer"));
    if (!question) return undefined;
    const { people } = this.room;
    const { lesson, choices, ...words } = question,
      given = countVotes(people, lesson, choices.length);
    const counted = choices.map((text, i) => ({ text, people: given[i]! })),
      unsure = people.filter(({ guesses }) => guesses[lesson] === unknownGuess).length;
    const shown = inDisplayOrder(counted, choices);
    if (words.right !== undefined) words.right = shown.indexOf(counted[words.right]!);
    const hasAnswered = ({ guesses }: Student) => guesses[lesson] !== undefined;
    return {
      ...words,
      choices: unsure > 0 ? [...shown, { text: unknownText, people: unsure }] : shown,
      answered: people.filter(hasAnswered).length,
      of: people.filter((one) => one.here || hasAnswered(one)).length,
    };
  }

  /** The rules that students' Rafts currently violate. */
  get mistakes(): Mistake[] {
    return mistakes(this.room.people, this.rules);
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
    const { room, question, quiz } = this,
      { people } = room;
    const results = people.flatMap((one) => one.results[String(quiz?.at)] ?? []);
    const review = this.isAtQuiz && !this.isQuizLive ? projectorTotals(results) : [];
    return {
      code: formatCode(room.code),
      address,
      link,
      here: people.filter((one) => one.here).length,
      paused: this.paused,
      ...this.now,
      mistakes: projectorMistakes(this.mistakes),
      ...(question && { question: projectorPoll(question) }),
      ...(review.length > 0 && { review }),
      ...(quiz && this.isQuizLive && { quiz: { ends: quiz.ends, ...submissions(people, String(quiz.at), true) } }),
    };
  }
}
