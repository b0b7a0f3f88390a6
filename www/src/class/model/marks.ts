// Keeps the results of each quiz. A student's latest result has the key "exam". It is merged into a record (record.ts)
// under a key for that quiz, such as ".exam 1800000000000". A quiz is identified by its start time.

import { readQuiz } from "../../membership/quiz";
import { countAnswers, markOf, readResult, type Result } from "../../membership/result";
import { merge, getValue, readQuizzes, resultPrefix } from "./facts";
import { bestFirst, papersOf } from "../../membership/record";
import type { ClassState } from "./state";
import type { Fact, Facts } from "../../membership/state";

export { countCorrect, markOf, type Result } from "../../membership/result";

export const resultKeys = /^\.exam \d{1,16}$/;

export function isResult(key: string): boolean {
  return key.startsWith(resultPrefix);
}

/** Returns the quiz of a result's key. */
export function quizOfKey(key: string): string {
  return key.slice(resultPrefix.length);
}

/** The paper that counts, and the differing marks of the student's other papers. */
export type CountedResult = Result & { otherMarks: string[] };

/** The board reads all records many times in each redraw, and few of them change. */
const parsed = new WeakMap<Fact, CountedResult | undefined>();

/** Returns a student's results, by quiz. */
export function resultsOf(facts: Facts): Record<string, CountedResult> {
  const results: Record<string, CountedResult> = {};
  for (const key of Object.keys(facts).filter(isResult)) {
    const record = facts[key]!;
    if (!parsed.has(record)) parsed.set(record, countedResult(record));
    const result = parsed.get(record);
    if (result) results[quizOfKey(key)] = result;
  }
  return results;
}

/** Returns the results of merged rows. The best mark counts, so that a merge lowers none. */
export function bestResultsOf(rows: readonly Facts[]): Record<string, CountedResult> {
  const best: Record<string, CountedResult> = {};
  for (const [quiz, result] of rows.flatMap((facts) => Object.entries(resultsOf(facts)))) {
    const known = best[quiz];
    best[quiz] = known ? betterOf(known, result) : result;
  }
  return best;
}

function betterOf(a: CountedResult, b: CountedResult): CountedResult {
  const [better, worse] = bestFirst(a, b) <= 0 ? [a, b] : [b, a];
  return withOthers(better, [worse], [...a.otherMarks, ...b.otherMarks]);
}

function countedResult(record: Fact): CountedResult | undefined {
  const [counted, ...others] = papersOf(record);
  return counted && withOthers(counted, others);
}

function withOthers(counted: Result, others: readonly Result[], knownMarks: readonly string[] = []): CountedResult {
  const marks = new Set([...others.filter((other) => countAnswers(other) > 0).map(markOf), ...knownMarks]);
  marks.delete(markOf(counted));
  return { ...counted, otherMarks: [...marks] };
}

/** Returns the quizzes of a class, oldest first. */
export function quizzesOf({ said }: Pick<ClassState, "said">): string[] {
  return readQuizzes(`${getValue(said, "exams")} ${readQuiz(getValue(said, "exam"))?.at ?? ""}`);
}

/** Returns the quiz of a student's latest result, or "". */
export function latestQuizOf(facts: Facts): string {
  return readResult(getValue(facts, "exam"))?.test ?? "";
}

/**
 * Returns a student's facts with the latest result merged into the record of its quiz. A result is ignored if its quiz
 * is not in `quizzes`, because such a result may come from another class.
 */
export function withResultArchived(facts: Facts, quizzes: readonly string[]): Facts {
  const quiz = latestQuizOf(facts);
  return quizzes.includes(quiz) ? merge(facts, { [resultPrefix + quiz]: facts["exam"]! }) : facts;
}

/** Formats the start of a quiz in local time, in a sortable form: "2027-02-10 14:05". */
export function quizTime(quiz: string): string {
  const at = new Date(Number(quiz)),
    local = new Date(at.getTime() - at.getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime()) ? quiz : local.toISOString().slice(0, 16).replace("T", " ");
}
