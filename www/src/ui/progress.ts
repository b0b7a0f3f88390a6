// The user's progress: lessons, gaps, tests, bugs found, and whether their own Raft has run in tabs. It is kept in
// localStorage, shown in "My progress", and reported to the teacher in a class.

import { fenceOffLateWrites, forget, remember, remembered, rememberedAs } from "../platform/web-storage";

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

/** The localStorage keys. Users have data under them, so they must not change. */
const keys = {
  lessons: "tabraft.learn",
  bugs: "tabraft.bugs",
  lab: "tabraft.lab",
  place: "tabraft.place",
  quizResult: "tabraft.exam.result",
  failure: "tabraft.failure",
  code: "tabraft.code",
};
/** The localStorage key of the latest FreshStart. */
const freshStartKey = "tabraft.afresh";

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
  /** How often the lesson was completed again, which on a shared computer may have been by somebody else. */
  repeats?: number;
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
  note(keys.lab, { ...rememberedAs<Partial<LabProgress>>(keys.lab, {}), ...change });
}

/** The number of solved gaps in the database or in the sharded service, and their total. */
type ServiceGaps = Partial<Record<"serviceGaps" | "shardsGaps", { done: number; of: number }>>;

export function serviceGaps(): ServiceGaps {
  return rememberedAs<ServiceGaps>(keys.lab, {});
}

/** Records a checksum of what the user has written in the lab, or 0 if that is nothing. */
export function noteCodeChecksum(checksum: number): void {
  if (checksum !== codeChecksum()) remember(keys.code, String(checksum));
}

export function codeChecksum(): number {
  return Number(remembered(keys.code)) || 0;
}

/** Records progress in a lesson. Absent fields are unchanged. */
export function noteLesson(number: number, change: LessonProgress): void {
  const all = lessonProgress();
  note(keys.lessons, { ...all, [number]: { ...all[number], ...change } });
}

/** Records where the user is working: see Progress.work. */
export function noteWork(work: string): void {
  if (remembered(keys.place) !== work) note(keys.place, work);
}

/** A Failure's explanation is cut to this many characters, so that it fits into a class's message. */
const maxExplanation = 300;

/** Records what fails in the lab, or that nothing does. */
export function noteFailure(failure: Failure | undefined): void {
  const shorten = (text: string) => (text.length > maxExplanation ? `${text.slice(0, maxExplanation)}…` : text);
  const text = failure ? JSON.stringify({ ...failure, why: shorten(failure.why) }) : "";
  if ((remembered(keys.failure) ?? "") !== text) note(keys.failure, text);
}

/** Records the current result of the class's quiz. */
export function noteQuizResult(result: string): void {
  note(keys.quizResult, result);
}

export function forgetQuizResult(): void {
  forget(keys.quizResult);
  fenceOffLateWrites(keys.quizResult);
}

/** Forgets the guesses. Unlike progress, they never pass to the next student at a computer. */
export function forgetGuesses(): void {
  const lessons = Object.entries(lessonProgress()).map(([number, its]) => [number, { ...its, guess: undefined }]);
  replaceLessons(Object.fromEntries(lessons) as Record<number, LessonProgress>);
  fenceOffLateWrites(keys.lessons);
}

export function replaceLessons(lessons: Record<number, LessonProgress>): void {
  remember(keys.lessons, JSON.stringify(lessons));
}

/** A new student's start at a computer that somebody else has used. */
export interface FreshStart {
  /** In milliseconds since 1970, or 0 if there was none. */
  at: number;
  /** The student whose code the lab has yet to set aside, or "". */
  codeOf: string;
}

export function freshStart(): FreshStart {
  return { at: 0, codeOf: "", ...rememberedAs(freshStartKey, {}) };
}

/** Forgets the progress of a previous student. `codeOf` is as for dropProgress. */
export function startAfresh(codeOf: string): void {
  for (const key of [keys.bugs, keys.place, keys.quizResult]) forget(key);
  dropProgress({}, codeOf);
}

/**
 * Goes back to some progress in the lessons. The lab's progress is forgotten too, unless `codeOf`, the author of its
 * code, is "". Only the lab can replace the code, which it does when it next runs.
 */
export function dropProgress(lessons: Record<number, LessonProgress>, codeOf: string): void {
  remember(freshStartKey, JSON.stringify({ at: Date.now(), codeOf: freshStart().codeOf || codeOf }));
  replaceLessons(lessons);
  if (codeOf) for (const key of [keys.lab, keys.failure, keys.code]) forget(key);
  Object.values(keys).forEach(fenceOffLateWrites);
}

export function noteCodeSetAside(): void {
  remember(freshStartKey, JSON.stringify({ ...freshStart(), codeOf: "" }));
}

function note(key: string, value: object | string): void {
  remember(key, typeof value === "string" ? value : JSON.stringify(value));
  window.dispatchEvent(new Event(noted));
}

/** Returns the progress in each lesson, by id. */
export function lessonProgress(): Record<number, LessonProgress> {
  return rememberedAs(keys.lessons, {});
}

/** Returns all progress stored in this browser. */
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
    failure: remembered(keys.failure) ?? "",
    quizResult: remembered(keys.quizResult) ?? "",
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

function list(found: unknown): number[] {
  return Array.isArray(found) ? found.filter((n): n is number => typeof n === "number") : [];
}
function names(found: unknown): string[] {
  return Array.isArray(found) ? found.filter((name): name is string => typeof name === "string") : [];
}
