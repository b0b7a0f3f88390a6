// Keeps the results of each quiz. A student's page reports only its latest result, under the key "exam". The teacher's
// page copies it to a key for that quiz, such as ".exam 1800000000000". A quiz is identified by its start time.

import { readResult, readTest, type Result } from "../lab/exam/paper";
import { merge, getValue, type Facts } from "./facts";

/** The maximum number of quizzes in a class. The list of their start times must fit into one fact's value. */
export const maxQuizzes = 60;

const prefix = ".exam ";

export function isResult(key: string): boolean {
  return key.startsWith(prefix);
}

/** Returns a student's results, by quiz. */
export function resultsOf(facts: Facts): Record<string, Result> {
  const told = [...Object.keys(facts).filter(isResult), "exam"].sort(
    (a, b) => (facts[a]?.[0] ?? 0) - (facts[b]?.[0] ?? 0),
  );
  const results = told.flatMap((key) => readResult(getValue(facts, key)) ?? []);
  return Object.fromEntries(results.map((result) => [result.test, result]));
}

/** Returns the quizzes of a class, oldest first. */
export function quizzesOf({ said, people }: { said: Facts; people: Readonly<Record<string, Facts>> }): string[] {
  const last = readTest(getValue(said, "exam"))?.at;
  if (last === undefined) return [];
  // Earlier versions stored no list, so their quizzes are recovered from the results.
  const listed = said["exams"]
    ? getValue(said, "exams").split(" ")
    : Object.values(people).flatMap((facts) => Object.keys(resultsOf(facts)));
  const earlier = new Set(listed.map(Number).filter((at) => Number.isSafeInteger(at) && at > 0 && at < last));
  return [...[...earlier].sort((a, b) => a - b), last].slice(-maxQuizzes).map(String);
}

/**
 * Returns a student's facts with the latest quiz result copied to the key for that quiz. A result is ignored if its
 * quiz is not in `tests`, because such a result comes from another class.
 */
export function withResultArchived(facts: Facts, tests: readonly string[]): Facts {
  const latest = facts["exam"],
    test = readResult(getValue(facts, "exam"))?.test;
  return latest && test && tests.includes(test) ? merge(facts, { [prefix + test]: latest }) : facts;
}

/** Formats the start of a quiz in local time, in a sortable form: "2027-02-10 14:05". */
export function quizTime(test: string): string {
  const at = new Date(Number(test)),
    local = new Date(at.getTime() - at.getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime()) ? test : local.toISOString().slice(0, 16).replace("T", " ");
}
