// A person's progress: lessons, gaps, tests, bugs found, and whether their own Raft has run in tabs. It is kept in
// localStorage, shown in "My progress", and reported to the teacher in a class.

import { keep, pagePerson, perClass, personal } from "../membership/person";
import { remembered, rememberedAs } from "../platform/web-storage";

/** The lessons' permanent ids by title, in lesson order (raft/stage/lessons). An id is not a lesson's position. */
export const lessonIds = {
  "Leader election": 1,
  "Committing a write": 2,
  "Losing the leader": 3,
  "A split vote": 4,
  "No quorum": 5,
  "A network partition": 6,
  "The election restriction": 7,
  "Repairing logs": 8,
  "Figure 8 of the Raft paper": 9,
  "A stale read": 10,
  Linearizability: 105,
  "Exactly once": 107,
  "Persisting the vote": 11,
  "Membership changes": 12,
  Snapshots: 130,
};

export const lessons: readonly number[] = Object.values(lessonIds);

/** For each gap, from gap 1, the id of the lesson that explains its rule. */
export const lessonOfGap: readonly number[] = [
  lessonIds["Leader election"], // When to vote
  lessonIds["A network partition"], // A new term
  lessonIds["A split vote"], // Count the votes
  lessonIds["Committing a write"], // Commit
  lessonIds["Repairing logs"], // The consistency check
  lessonIds["The election restriction"], // The election restriction
  lessonIds["Figure 8 of the Raft paper"], // Entries of earlier terms
  lessonIds["Persisting the vote"], // Survive a crash
  lessonIds["Repairing logs"], // Merge the entries
  lessonIds["Losing the leader"], // Find the leader
  lessonIds["Linearizability"], // Answer the right client
  lessonIds["Exactly once"], // Detect duplicates
  lessonIds["A stale read"], // Linearizable reads
  lessonIds["A network partition"], // Losing leadership
  lessonIds["Snapshots"], // Compact the log
];

/** Returns the gap that implements a lesson's rule, or 0. If several gaps do, it prefers the gap numbered `from`. */
export function gapOfLesson(lesson: number, from = 0): number {
  return lessonOfGap[from - 1] === lesson ? from : lessonOfGap.indexOf(lesson) + 1;
}

/** The personal localStorage keys. Users have data under them, so they must not change. */
const keys = {
  lessons: "tabraft.learn",
  bugs: "tabraft.bugs",
  lab: "tabraft.lab",
  place: "tabraft.place",
  quizResult: "tabraft.exam.result",
  failure: "tabraft.failure",
  code: "tabraft.code",
};

/** The window event that this page dispatches when it records progress. Other tabs get a "storage" event instead. */
export const noted = "tabraft-noted";

/** Progress in the lab: the solved gaps and passed tests, their totals, and whether the student's Raft has run in
 * tabs. */
export interface LabProgress {
  gaps: number[];
  gapsOf: number;
  tests: number;
  testsOf: number;
  inTabs: boolean;
  /** The number of key-value service tests passed, and their total. */
  service: number;
  serviceOf: number;
  /** The number of sharded service tests passed, and their total. */
  shards: number;
  shardsOf: number;
  /** The solved gaps of the services. `gaps` has only those of the Raft. */
  laterGaps: number[];
  /** The ids of the passed tests, and the rules that the latest runs provably violated. */
  passed: string[];
  broken: string[];
}

/** What fails in the lab at present, for the teacher of a class. */
export interface Failure {
  /** A heading that is the same for all students with this failure: "ReElection fails". */
  title: string;
  /** What the lab has told the student about it. */
  why: string;
  /** The rule that the run provably violated, or "". */
  rule: string;
}

/** Progress in a lesson: the guess, whether it is complete, and a link to the saved session if it is partly done. */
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
  /** Where the user last worked: "lesson 3", "gap 2", "part B", "lab" or "". */
  work: string;
  /** A Failure as JSON, or "". */
  failure: string;
  /** The result of the class's latest quiz: a Result as JSON (membership/result.ts), or "". */
  quizResult: string;
}

/** Records progress in the lab. Absent fields are unchanged. */
export function noteLab(change: Partial<LabProgress> & ServiceGaps): void {
  note(personal(keys.lab), { ...rememberedAs(personal(keys.lab), {}), ...change });
}

/** The number of solved gaps in the database or in the sharded service, and their total. */
type ServiceGaps = Partial<Record<"serviceGaps" | "shardsGaps", { done: number; of: number }>>;

export function serviceGaps(): ServiceGaps {
  return rememberedAs<ServiceGaps>(personal(keys.lab), {});
}

/** Records that the user has written or opened code in the lab. */
export function noteCode(): void {
  keep(personal(keys.code), "1");
}

export function hasWorkedInLab(id = pagePerson()): boolean {
  const { gaps, laterGaps, tests } = progress(id);
  return Boolean(Number(remembered(personal(keys.code, id)))) || gaps.length + laterGaps.length + tests > 0;
}

/** Reports whether a person has done anything that a teacher would see, or that others should not. */
export function hasWork(id: string): boolean {
  const { lessons: finished, guesses, bugs } = progress(id);
  return finished.length + Object.keys(guesses).length + bugs.length > 0 || hasWorkedInLab(id);
}

/** Records that the user has solved a puzzle. */
export function noteBug(number: number): void {
  note(personal(keys.bugs), [...new Set([...progress().bugs, number])]);
}

/** Records progress in a lesson. Absent fields are unchanged. */
export function noteLesson(number: number, change: LessonProgress): void {
  const all = lessonProgress();
  note(personal(keys.lessons), { ...all, [number]: { ...all[number], ...change } });
}

/** Records where the user is working: see Progress.work. */
export function noteWork(work: string): void {
  if (remembered(personal(keys.place)) !== work) note(personal(keys.place), work);
}

/** A Failure's explanation is cut to this many characters, so that it fits into a class's message. */
const maxExplanation = 300;

/** Records what fails in the lab, or that nothing does. */
export function noteFailure(failure: Failure | undefined): void {
  const shorten = (text: string) => (text.length > maxExplanation ? `${text.slice(0, maxExplanation)}…` : text);
  const text = failure ? JSON.stringify({ ...failure, why: shorten(failure.why) }) : "";
  if ((remembered(personal(keys.failure)) ?? "") !== text) note(personal(keys.failure), text);
}

/** Records the current result of the class's quiz. */
export function noteQuizResult(result: string): void {
  note(perClass(keys.quizResult), result);
}

function note(key: string, value: object | string): void {
  keep(key, typeof value === "string" ? value : JSON.stringify(value));
  window.dispatchEvent(new Event(noted));
}

/** Returns the progress in each lesson, by id. */
export function lessonProgress(id = pagePerson()): Record<number, LessonProgress> {
  return rememberedAs(personal(keys.lessons, id), {});
}

/** Returns all of a person's progress. */
export function progress(id = pagePerson()): Progress {
  const lab = rememberedAs<Partial<LabProgress>>(personal(keys.lab, id), {}),
    lessons = Object.entries(lessonProgress(id));
  return {
    lessons: lessons.filter(([, its]) => its?.done).map(([number]) => Number(number)),
    guesses: Object.fromEntries(
      lessons.flatMap(([number, its]) => (typeof its?.guess === "number" ? [[number, its.guess]] : [])),
    ),
    bugs: list(rememberedAs(personal(keys.bugs, id), [])),
    work: remembered(personal(keys.place, id)) ?? "",
    failure: remembered(personal(keys.failure, id)) ?? "",
    quizResult: remembered(perClass(keys.quizResult, id)) ?? "",
    gaps: list(lab.gaps),
    gapsOf: Number(lab.gapsOf) || 9,
    tests: Number(lab.tests) || 0,
    testsOf: Number(lab.testsOf) || 28,
    inTabs: lab.inTabs === true,
    service: Number(lab.service) || 0,
    serviceOf: Number(lab.serviceOf) || 23,
    shards: Number(lab.shards) || 0,
    shardsOf: Number(lab.shardsOf) || 23,
    laterGaps: list(lab.laterGaps),
    passed: names(lab.passed),
    broken: names(lab.broken),
  };
}

/** Returns the number of finished lessons, solved gaps and passed tests. */
export function countDone({ lessons: finished, gaps, passed }: Progress): number {
  return finished.length + gaps.length + passed.length;
}

function list(found: unknown): number[] {
  return Array.isArray(found) ? found.filter((n): n is number => typeof n === "number") : [];
}
function names(found: unknown): string[] {
  return Array.isArray(found) ? found.filter((name): name is string => typeof name === "string") : [];
}
