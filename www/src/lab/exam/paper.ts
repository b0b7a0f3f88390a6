// One student's exam: the questions, the answers given, and their storage. It does not touch the DOM.
//
// All tabs of a browser share one paper. Each change is made to the stored paper, and not to a tab's copy.

import { membership } from "../../class/entry";
import { readRecord } from "../../class/papers";
import { forget, remember, remembered } from "../../client/web-storage";
import { noteExam, progress } from "../../ui/progress";
import type { Timeline } from "../../pictures/timeline";
import { classTest, classTime, hasEnded, liveTest, timeLeft, type ClassTest } from "./quiz";
import { countAnswers, readResult, type Result } from "./result";

/** The JSON of exam.Question in raft/lab/harness/exam. */
export interface Question {
  kind: string;
  story: Timeline;
  text: string;
  choices: string[];
  right: number;
  why: string;
  own?: boolean;
}

export interface ExamState {
  /** The start time of the class test, which identifies it, or "" for practice. */
  test: string;
  /** True if the questions are about the student's own Raft. */
  own: boolean;
  questions: Question[];
  /** The chosen answers, by question. */
  given: (number | null)[];
  done: boolean;
  /** See Result.at. */
  at?: number;
  /** See Result.paper. */
  id?: number;
}

const key = "tabraft.exam";
const maxChoices = 8;
const maxQuestions = 20;
/** The largest number of questions to choose from. */
export const maxPool = 500;

/** Validates questions from a student's program, which is untrusted. */
export function readQuestions(given: unknown, most = maxQuestions): Question[] {
  if (!Array.isArray(given)) return [];
  return (given as Question[]).slice(0, most).flatMap((q) => {
    const { kind, story: timeline, text, choices, right, why, own } = q ?? {};
    const isValid =
      Array.isArray(choices) && choices.length <= maxChoices && Number.isInteger(right) && choices[right] !== undefined;
    if (!isValid || !Array.isArray(timeline?.events) || !Array.isArray(timeline.servers)) return [];
    return [
      {
        kind: String(kind),
        story: timeline,
        text: String(text),
        choices: choices.map(String),
        right,
        why: String(why),
        ...(own && { own }),
      },
    ];
  });
}

/** Chooses one question of each kind. `random` returns a number in [0, 1). */
export function choose(pool: readonly Question[], random: () => number): Question[] {
  return [...new Set(pool.map(({ kind }) => kind))].map((kind) => {
    const all = pool.filter((question) => question.kind === kind);
    return all[Math.floor(random() * all.length)]!;
  });
}

/**
 * Chooses one question of each kind for a seat in a class test. Two seats get the same question, or questions with the
 * same text, only if the pool has too few different ones.
 */
export function chooseForSeat(pool: readonly Question[], seat: number, test: ClassTest): Question[] {
  return [...new Set(pool.map(({ kind }) => kind))].map((kind, k) => {
    const all = pool.filter((question) => question.kind === kind),
      start = (test.at + k) % all.length;
    const rotated = [...all.slice(start), ...all.slice(0, start)],
      repeats = (i: number) => rotated.slice(0, i).filter(({ text }) => text === rotated[i]!.text).length;
    const order = rotated.map((_, i) => i).sort((a, b) => repeats(a) - repeats(b));
    // If there are more seats than questions, shift each kind differently, so that seats get different combinations.
    return rotated[order[(seat + k * Math.floor(seat / all.length)) % all.length]!]!;
  });
}

/**
 * Returns a question with its choices in random order. The pool is small and public, so its letters could be learned.
 */
export function shuffled(question: Question, random: () => number): Question {
  const order = question.choices
    .map((_, index) => ({ index, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ index }) => index);
  return { ...question, choices: order.map((index) => question.choices[index]!), right: order.indexOf(question.right) };
}

/**
 * Numbers the runs that the questions are about, from 1. Two questions are about the same run if one timeline is a
 * prefix of the other. Each timeline's last event is ignored: it is the message that the question asks about, which a
 * longer timeline may omit.
 */
export function runNumbers(questions: readonly Question[]): number[] {
  const texts = questions.map(({ story: timeline }) => JSON.stringify(timeline.events.slice(0, -1)).slice(0, -1));
  const runs: string[] = []; // the longest timeline of each run so far
  return texts.map((text) => {
    const known = runs.findIndex((run) => run.startsWith(text) || text.startsWith(run));
    if (known < 0) return runs.push(text);
    if (text.length > runs[known]!.length) runs[known] = text;
    return known + 1;
  });
}

/** Returns a new exam, which belongs to the class's quiz if one is live. */
export function newExam(questions: Question[], own: boolean): ExamState {
  return {
    test: String(liveTest()?.at ?? ""),
    own,
    questions,
    given: questions.map(() => null),
    done: false,
    id: crypto.getRandomValues(new Uint32Array(1))[0]!,
  };
}

export function storedExam(): ExamState | undefined {
  try {
    const kept = JSON.parse(remembered(key) ?? "null") as ExamState | null,
      questions = readQuestions(kept?.questions);
    return kept && questions.length > 0 && questions.length === kept.questions.length && Array.isArray(kept.given)
      ? { ...kept, questions }
      : undefined;
  } catch {
    return undefined;
  }
}

/** Reports whether the stored paper belongs to the live quiz, and has an answer. */
export function hasBegunQuiz(): boolean {
  const paper = storedExam();
  return paper?.test === String(liveTest()?.at) && paper.given.some((choice) => choice !== null);
}

/** Reports whether the student has a paper of the class's quiz that takes answers. */
export function hasOpenQuiz(): boolean {
  const paper = liveTest() && storedExam();
  return paper !== undefined && paper.test !== "" && isOpen(paper);
}

/** Stores a new exam, unless the student has begun the live quiz. Returns the exam that is stored then. */
export function storeExam(paper: ExamState): ExamState {
  return hasBegunQuiz() ? storedExam()! : write(paper);
}

/** Records an answer on the paper that a tab shows, if that is still open. Returns the stored paper. */
export function answer(shown: ExamState, index: number, choice: number): ExamState {
  return change(shown, (paper) => {
    const given = paper.given.map((old, i) => (i === index ? choice : old));
    return { ...paper, given, done: paper.test === "" && !given.includes(null) };
  });
}

/** Hands in the paper that a tab shows, if that is still open. Returns the stored paper. */
export function handIn(shown: ExamState): ExamState {
  return change(shown, (paper) => ({ ...paper, done: true }));
}

function change(shown: ExamState, edit: (paper: ExamState) => ExamState): ExamState {
  const stored = storedExam() ?? shown;
  return isSamePaper(stored, shown) && isOpen(stored) ? write(edit(stored)) : stored;
}

/** Stores a paper so that it survives a reload, and reports a quiz's result to the teacher. */
function write(changed: ExamState): ExamState {
  const paper = { ...changed, at: Math.max(classTime(), (changed.at ?? 0) + 1) };
  remember(key, JSON.stringify(paper));
  if (paper.test) noteExam(JSON.stringify(resultOf(paper)));
  return paper;
}

/** Reports whether two exams differ at most in their answers. */
export function isSamePaper(a: ExamState, b: ExamState): boolean {
  const textOf = ({ test, questions }: ExamState) => JSON.stringify([test, readQuestions(questions)]);
  return textOf(a) === textOf(b);
}

/** Returns the time that is left for a paper, in milliseconds. Practice has no limit. */
export function timeFor({ test }: ExamState): number {
  if (test === "") return Infinity;
  const quiz = classTest();
  return String(quiz?.at) === test ? timeLeft(quiz, classTime()) : 0;
}

/** Reports whether a paper takes answers. */
export function isOpen(paper: ExamState): boolean {
  return !paper.done && timeFor(paper) > 0;
}

/** Reports whether all solutions may be shown. For a quiz, the teacher must have ended it, or begun another. */
export function isOver({ test, done }: Pick<ExamState, "test" | "done">): boolean {
  if (test === "") return done;
  const quiz = classTest();
  return quiz !== undefined && (String(quiz.at) !== test || hasEnded(quiz, classTime()));
}

/** Reports whether a paper belongs to the quiz of a class that this browser has left. */
export function hasLeftClass({ test }: ExamState): boolean {
  return test !== "" && classTest() === undefined;
}

/** Submits the answers of a quiz that is over. From this the teacher learns that none of them is still on its way. */
export function collectExam(): void {
  const result = readResult(progress().exam);
  if (!result || result.done || countAnswers(result) === 0 || !isOver(result)) return;
  noteExam(JSON.stringify({ ...result, done: true, collected: true }));
}

/** Reports whether the teacher has yet to confirm this browser's answers in the class's latest quiz. */
export function hasUnsentAnswers(): boolean {
  const { facts, delivered } = membership();
  const text = facts?.["exam"]?.[1] ?? "";
  const result = readResult(text);
  return text !== delivered && result?.test === String(classTest()?.at) && countAnswers(result) > 0;
}

/** Returns the student's paper from another device, if the teacher counts it in place of this one. */
export function countedInstead(paper: ExamState): Result | undefined {
  const [counted] = teachersPapers();
  return counted && isOtherPaper(counted, paper) ? counted : undefined;
}

/** Reports whether the teacher has this student's answers on another paper of the same quiz. */
export function hasOtherPaper(paper: ExamState): boolean {
  return teachersPapers().some((result) => isOtherPaper(result, paper));
}

/** Returns what the teacher has of this student in the latest quiz. The paper that counts comes first. */
function teachersPapers(): Result[] {
  return readRecord([0, membership().counted ?? ""]).papers;
}

function isOtherPaper(result: Result, { test, id }: ExamState): boolean {
  return result.test === test && result.paper !== undefined && result.paper !== id && countAnswers(result) > 0;
}

export function forgetExam(): void {
  forget(key);
}

export function resultOf({ test, done, questions, given, at, id }: ExamState): Result {
  const isSubmitted = done && given.some((choice) => choice !== null);
  const right = Object.fromEntries(questions.map((question, i) => [question.kind, given[i] === question.right]));
  const open = questions.filter((_, i) => given[i] === null).map(({ kind }) => kind);
  return {
    test,
    done: isSubmitted,
    right,
    ...(open.length > 0 && { open }),
    ...(at !== undefined && { at }),
    ...(id !== undefined && { paper: id }),
  };
}
