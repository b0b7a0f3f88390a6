// What a person has done in this browser: lessons, gaps, tests, bugs found, and a Raft of their own in
// tabs. The pages note it in localStorage. The first page shows it, and a class tells it to the teacher.

import { remember, remembered, rememberedAs } from "../client/web-storage";

/** The numbers by which links name the lessons, in the order of the lessons (raft/stage/lessons). */
export const lessons: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 105, 107, 11, 12];

/** The lesson that explains the rule of each gap, from gap 1 on: those of the Raft, then those of a service. */
export const lessonOfGap: readonly number[] = [1, 6, 4, 2, 8, 7, 9, 11, 8, 3, 105, 107, 10, 6, 8];

/** The first gap in the service with shards. No lesson explains them. */
export const firstOfShards = lessonOfGap.length + 1;

/** Returns the gap in which people write the rule of a lesson, or 0. Of several gaps it is the one from which
 * they came. */
export function gapOfLesson(lesson: number, from = 0): number {
  return lessonOfGap[from - 1] === lesson ? from : lessonOfGap.indexOf(lesson) + 1;
}

/** Where the pages note what was done. Browsers have these keys, so they stay. */
const keys = {
  lessons: "tabraft.learn",
  bugs: "tabraft.bugs",
  lab: "tabraft.lab",
  place: "tabraft.place",
  exam: "tabraft.exam.result",
};

/** The event of the window when this page has noted something. Other tabs get "storage". */
export const noted = "tabraft-noted";

/** What the lab notes: the filled gaps and the passed tests, the number of all of them, and whether
 * the own Raft has run in tabs. */
export interface LabProgress {
  gaps: number[];
  gapsOf: number;
  tests: number;
  testsOf: number;
  inTabs: boolean;
  /** The passed tests of a service on the own Raft, and the number of all of them. */
  service: number;
  serviceOf: number;
  /** The same of the service with shards. */
  shards: number;
  shardsOf: number;
  /** The ids of the passed tests, and the rules that the last runs certainly broke. */
  passed: string[];
  broken: string[];
}

/** What is noted of a lesson: the guess, whether all goals were reached, and a link to the story in which some
 * of them were. */
export interface LessonProgress {
  guess?: number;
  done?: boolean;
  story?: string | undefined;
}

export interface Progress extends LabProgress {
  lessons: number[];
  /** The guesses, by the lesson's number. */
  guesses: Record<string, number>;
  bugs: number[];
  /** Where the person worked last: "lesson 3", "gap 2" or "". */
  work: string;
  /** The result of the last test of the class: a Result as JSON (lab/exam/paper.ts), or "". */
  exam: string;
}

/** Notes what was done in the lab. Absent fields stay as they are. */
export function noteLab(change: Partial<LabProgress>): void {
  note(keys.lab, { ...rememberedAs<Partial<LabProgress>>(keys.lab, {}), ...change });
}

/** Notes what was done in a lesson. Absent fields stay as they are. */
export function noteLesson(number: number, change: LessonProgress): void {
  const all = lessonProgress();
  note(keys.lessons, { ...all, [number]: { ...all[number], ...change } });
}

/** Notes where the person works: "lesson 3" or "gap 2". */
export function noteWork(work: string): void {
  if (remembered(keys.place) !== work) note(keys.place, work);
}

/** Notes how far a test of the class is. */
export function noteExam(result: string): void {
  note(keys.exam, result);
}

function note(key: string, value: object | string): void {
  remember(key, typeof value === "string" ? value : JSON.stringify(value));
  window.dispatchEvent(new Event(noted));
}

/** Returns what is noted of each lesson, by its number. */
export function lessonProgress(): Record<number, LessonProgress> {
  return rememberedAs(keys.lessons, {});
}

/** Returns all that was done in this browser. */
export function progress(): Progress {
  const lab = rememberedAs<Partial<LabProgress>>(keys.lab, {}),
    lessons = Object.entries(lessonProgress());
  return {
    lessons: lessons.filter(([, its]) => its?.done).map(([number]) => Number(number)),
    guesses: Object.fromEntries(
      lessons.flatMap(([number, its]) => (typeof its?.guess === "number" ? [[number, its.guess]] : [])),
    ),
    bugs: list(rememberedAs(keys.bugs, [])),
    work: remembered(keys.place) ?? "",
    exam: remembered(keys.exam) ?? "",
    gaps: list(lab.gaps),
    gapsOf: Number(lab.gapsOf) || 9,
    tests: Number(lab.tests) || 0,
    testsOf: Number(lab.testsOf) || 28,
    inTabs: lab.inTabs === true,
    service: Number(lab.service) || 0,
    serviceOf: Number(lab.serviceOf) || 23,
    shards: Number(lab.shards) || 0,
    shardsOf: Number(lab.shardsOf) || 23,
    passed: names(lab.passed),
    broken: names(lab.broken),
  };
}

function list(found: unknown): number[] {
  return Array.isArray(found) ? found.filter((n): n is number => typeof n === "number") : [];
}
function names(found: unknown): string[] {
  return Array.isArray(found) ? found.filter((name): name is string => typeof name === "string") : [];
}
