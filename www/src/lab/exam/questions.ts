// Chooses the questions of a paper from a pool.

import type { Question } from "../../membership/question-json";
import type { Quiz } from "../../membership/quiz";

/** The largest number of questions to choose from. */
export const maxPool = 500;

/** Chooses one question of each kind. `random` returns a number in [0, 1). */
export function choose(pool: readonly Question[], random: () => number): Question[] {
  return [...new Set(pool.map(({ kind }) => kind))].map((kind) => {
    const all = pool.filter((question) => question.kind === kind);
    return all[Math.floor(random() * all.length)]!;
  });
}

/**
 * Chooses one question of each kind for a seat in a quiz. Two seats get the same question, or questions with the
 * same text, only if the pool has too few different ones.
 */
export function chooseForSeat(pool: readonly Question[], seat: number, quiz: Quiz): Question[] {
  return [...new Set(pool.map(({ kind }) => kind))].map((kind, k) => {
    const all = pool.filter((question) => question.kind === kind),
      start = (quiz.at + k) % all.length;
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
