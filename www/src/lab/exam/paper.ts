// One student's exam: the questions, the answers given, and their storage. It does not touch the DOM.

import { membership } from "../../class/entry";
import { forget, remember, remembered } from "../../client/web-storage";
import { noteExam } from "../../ui/progress";
import type { Timeline } from "../../pictures/timeline";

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
}

/** The start and end of a class test, by the teacher's clock. */
export interface ClassTest {
  at: number;
  ends: number;
}

/** The result that the teacher receives: which kinds of questions were answered correctly, and which were skipped. */
export interface Result {
  test: string;
  done: boolean;
  right: Record<string, boolean>;
  open?: string[];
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

/** Returns the class's current or most recent test. */
export function classTest(): ClassTest | undefined {
  return readTest(membership().exam ?? "");
}

export function readTest(text: string): ClassTest | undefined {
  try {
    const { at, ends } = JSON.parse(text) as ClassTest;
    return Number.isSafeInteger(at) && Number.isSafeInteger(ends) ? { at, ends } : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the remaining time of a class test in milliseconds, by the teacher's clock. */
export function timeLeft(test: ClassTest | undefined): number {
  return test ? Math.max(0, test.ends - Date.now() - (membership().ahead ?? 0)) : 0;
}

/** Returns a new exam, which belongs to the running class test if there is one. */
export function newExam(questions: Question[], own: boolean): ExamState {
  const test = classTest();
  return {
    test: test && timeLeft(test) > 0 ? String(test.at) : "",
    own,
    questions,
    given: questions.map(() => null),
    done: false,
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

/** Stores an exam so that it survives a reload, and reports a class test's result to the teacher. */
export function storeExam(paper: ExamState): void {
  remember(key, JSON.stringify(paper));
  if (paper.test) noteExam(JSON.stringify(resultOf(paper)));
}

export function forgetExam(): void {
  forget(key);
}

export function resultOf({ test, done, questions, given }: ExamState): Result {
  // When time runs out, every exam is marked done, but an exam without any answer does not count as submitted.
  const isHandedIn = done && given.some((choice) => choice !== null);
  const right = Object.fromEntries(questions.map((question, i) => [question.kind, given[i] === question.right]));
  const open = questions.filter((_, i) => given[i] === null).map(({ kind }) => kind);
  return { test, done: isHandedIn, right, ...(open.length > 0 && { open }) };
}

export function readResult(text: string): Result | undefined {
  if (text === "") return undefined; // the board asks for each row, and an exception is slow
  try {
    const { test, done, right, open } = JSON.parse(text) as Result;
    return {
      test: String(test),
      done: done === true,
      right: Object.fromEntries(Object.entries(right).map(([kind, is]) => [kind, is === true])),
      ...(Array.isArray(open) && { open: open.map(String) }),
    };
  } catch {
    return undefined;
  }
}
