// What the teacher does with the whole class, and what the projector shows of it. The elements of teacher.ts show
// it, and call it when the teacher presses something.

import { Emitter } from "../ui/emitter";
import { readTest, type ClassTest } from "../lab/exam/paper";
import type { Stage } from "../learn/stage";
import type { Story } from "../pictures/story";
import { readPlan, type Plan } from "../ui/disclosure";
import { answers, common, mistakes, sums, type Asked, type LessonTitle, type Mistake, type Picture } from "./board";
import type { Classroom } from "./classroom";
import { readQuestion, type Question } from "./question";
import { testsOf } from "./results";
import { codeWords } from "./seal";

/** The part of lab.json that this page needs. */
export interface Lab {
  tests: { id: string }[];
  gaps: unknown[];
  rules: Record<string, string>;
}

/** A test of the class lasts so many milliseconds. */
const testLasts = 10 * 60_000;

export class Lead {
  /** Both are empty until they are loaded. */
  lessons: readonly LessonTitle[] = [];
  lab: Lab = { tests: [], gaps: [], rules: {} };
  /** Says what came of the teacher's last act. */
  readonly told = new Emitter<string>();

  /** stage has the lessons and their questions. */
  constructor(
    readonly room: Classroom,
    readonly stage: Promise<Pick<Stage, "lesson">>,
  ) {}

  /** Takes everybody to a lesson. */
  to(lesson: number): void {
    this.room.say("go", `lesson ${lesson}`);
    this.told.emit("");
  }

  get paused(): boolean {
    return this.room.said("pause") === "on";
  }

  pause(): void {
    this.room.say("pause", this.paused ? "" : "on");
  }

  /** How much the lab tells the class. */
  get plan(): Plan {
    return readPlan(this.room.said("tells"));
  }

  tells(plan: Plan): void {
    this.room.say("tells", plan.length > 0 ? JSON.stringify(plan) : "");
  }

  /** The test that the class has, or had last. */
  get test(): ClassTest | undefined {
    return readTest(this.room.said("exam"));
  }

  /** All tests of the class, the first one first. */
  get tests(): string[] {
    return testsOf(this.room.kept);
  }

  /** The milliseconds that the class still has for its test. */
  get timeLeft(): number {
    return Math.max(0, (this.test?.ends ?? 0) - Date.now());
  }

  /** Begins a test for everybody, or ends it. */
  exam(): void {
    const { test } = this,
      now = Date.now();
    if (test && this.timeLeft > 0) this.room.say("exam", JSON.stringify({ ...test, ends: now }));
    else {
      this.room.say("exam", JSON.stringify({ at: now, ends: now + testLasts }));
      this.room.say("go", "exam");
    }
  }

  /** Asks a lesson's question. Another call shows the answer, and the next one ends it. */
  async ask(lesson: number): Promise<void> {
    const { room } = this,
      asked = readQuestion(room.said("ask"));
    if (room.said("answer") && !asked) {
      room.say("answer", "");
      return;
    }
    const known = await (await this.stage).lesson(asked?.lesson ?? lesson);
    const { text, choices, right, why } = known.question;
    const question: Question = { lesson: known.number, about: "", text, choices };
    // The answer takes the place of what is said before the question.
    if (asked) room.say("answer", JSON.stringify({ ...question, right, why }));
    room.say("ask", asked ? "" : JSON.stringify({ ...question, about: known.text.slice(1).join(" ") }));
  }

  /** The question that the class answers, or has answered. */
  get question(): Asked | undefined {
    const question = readQuestion(this.room.said("ask") || this.room.said("answer"));
    if (!question) return undefined;
    const { lesson, choices, ...words } = question,
      given = answers(this.room.people, lesson, choices.length);
    return { ...words, choices: choices.map((text, i) => ({ text, people: given[i]! })) };
  }

  /** The rules that people of the class break now. */
  get mistakes(): Mistake[] {
    return mistakes(this.room.people, this.lab.rules);
  }

  /** Finds a run that broke a rule, for everybody to see. */
  findRun(rule: string, show: (run: { title: string; story: Story }) => void): void {
    this.told.emit("Looking for such a run…");
    this.room.wantRun(rule, (story) => {
      this.told.emit(story ? "" : "Nobody has such a run open now. It is there when somebody runs the test again.");
      if (story) show({ title: this.mistakes.find((one) => one.rule === rule)?.text ?? "", story });
    });
  }

  /** Returns what the projector shows. link is for students, and address is what they can type. */
  picture(link: string, address: string): Picture {
    const { room, question, test } = this,
      { people } = room;
    const writing = people.filter((one) => one.here || one.results[String(test?.at)]);
    const done = writing.filter((one) => one.results[String(test?.at)]?.done).length;
    return {
      code: codeWords(room.code),
      address,
      link,
      here: people.filter((one) => one.here).length,
      paused: this.paused,
      sums: sums(people, this.lessons, this.lab.tests.length),
      mistakes: common(this.mistakes),
      ...(question && { question }),
      ...(test && this.timeLeft > 0 && { test: { ends: test.ends, done, of: writing.length } }),
    };
  }
}
