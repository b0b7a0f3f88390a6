// Keeps the results of a class's tests apart. A student's page tells only its latest result, on the subject "exam". The
// teacher's page copies it to a subject of its own for that test, such as ".exam 1800000000000". A test is known by the
// time at which it began.

import { readResult, readTest, type Result } from "../lab/exam/paper";
import { merge, word, type Facts } from "./facts";

/** The largest number of tests in a class. Their list must fit into one fact. */
export const testsMost = 60;

const prefix = ".exam ";

export function isResult(subject: string): boolean {
  return subject.startsWith(prefix);
}

/** Returns a person's results, by test. */
export function resultsOf(facts: Facts): Record<string, Result> {
  const told = [...Object.keys(facts).filter(isResult), "exam"].sort(
    (a, b) => (facts[a]?.[0] ?? 0) - (facts[b]?.[0] ?? 0),
  );
  const results = told.flatMap((subject) => readResult(word(facts, subject)) ?? []);
  return Object.fromEntries(results.map((result) => [result.test, result]));
}

/** Returns the tests that a class has had, the first one first. */
export function testsOf({ said, people }: { said: Facts; people: Readonly<Record<string, Facts>> }): string[] {
  const last = readTest(word(said, "exam"))?.at;
  if (last === undefined) return [];
  // Earlier versions kept no list, and only the results tell of their tests.
  const listed = said["exams"]
    ? word(said, "exams").split(" ")
    : Object.values(people).flatMap((facts) => Object.keys(resultsOf(facts)));
  const earlier = new Set(listed.map(Number).filter((at) => Number.isSafeInteger(at) && at > 0 && at < last));
  return [...[...earlier].sort((a, b) => a - b), last].slice(-testsMost).map(String);
}

/** Returns the facts with a copy of their latest result, if it is of one of the tests. A browser also tells a result
 * that it has from another class. */
export function withResultKept(facts: Facts, tests: readonly string[]): Facts {
  const latest = facts["exam"],
    test = readResult(word(facts, "exam"))?.test;
  return latest && test && tests.includes(test) ? merge(facts, { [prefix + test]: latest }) : facts;
}

/** Returns when a test began, in the teacher's time zone, in a form that sorts: "2027-02-10 14:05". */
export function testTime(test: string): string {
  const at = new Date(Number(test)),
    local = new Date(at.getTime() - at.getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime()) ? test : local.toISOString().slice(0, 16).replace("T", " ");
}
