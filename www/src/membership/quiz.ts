// The course of a class's quiz. Its clock only closes the papers, because a page that is offline may have missed an
// extension. The teacher ends the quiz, and that reveals the solutions.

import { membership } from "./entry";

/** A quiz. Its times are by the teacher's clock. */
export interface Quiz {
  /** The start, which identifies the quiz. */
  at: number;
  /** When the papers close. */
  ends: number;
  /** Whether the teacher has ended it. A quiz that an earlier release has stored lacks this, and ends by the clock. */
  ended?: boolean;
  /** Orders the quizzes in place of `at`, because the teacher's clock may have been set back between them. */
  order?: number;
}

/** A quiz occupies the class for at most this many milliseconds after its time is up. */
export const quizAftermath = 60 * 60_000;

export function readQuiz(text: string): Quiz | undefined {
  if (text === "") return undefined; // an exception is slow
  try {
    const { at, ends, ended, order } = JSON.parse(text) as Required<Quiz>;
    if (!Number.isSafeInteger(at) || !Number.isSafeInteger(ends)) return undefined;
    return { at, ends, ...(typeof ended === "boolean" && { ended }), ...(Number.isSafeInteger(order) && { order }) };
  } catch {
    return undefined;
  }
}

export function orderOf(quiz: Quiz | undefined): number {
  return quiz?.order ?? quiz?.at ?? 0;
}

/** Returns the time for answers that remains, in milliseconds. */
export function timeLeft(quiz: Quiz | undefined, now: number): number {
  return quiz && !quiz.ended ? Math.max(0, quiz.ends - now) : 0;
}

export function hasEnded(quiz: Quiz, now: number): boolean {
  return quiz.ended ?? now >= quiz.ends;
}

/** Reports whether a quiz is running, or can still be extended. */
export function isLive(quiz: Quiz | undefined, now: number): boolean {
  return quiz !== undefined && !hasEnded(quiz, now) && now < quiz.ends + quizAftermath;
}

/** Returns the current or most recent quiz of this student's class. */
export function classQuiz(): Quiz | undefined {
  return readQuiz(membership().exam ?? "");
}

/** Returns the time by the clock of this student's teacher. */
export function classTime(): number {
  return Date.now() + (membership().ahead ?? 0);
}

/** Returns the quiz of this student's class while it is live. */
export function liveQuiz(): Quiz | undefined {
  const quiz = classQuiz();
  return isLive(quiz, classTime()) ? quiz : undefined;
}
