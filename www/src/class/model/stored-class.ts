// A class as the teacher keeps it, and the one function that merges anything into it.

import { ownValue } from "../../ui/own";
import { getValue, merge } from "./facts";
import { isResult, quizzesOf, withResultArchived } from "./marks";
import { readQuiz } from "../../membership/quiz";
import type { ClassState, People } from "./state";

/** The maximum number of rows on the board. Only the teacher merges or removes a row, so those need no limit. */
export const maxStudents = 500;

/**
 * Merges a student's message, a command or another copy into a class. `state` is empty, or a result of this function.
 * A stored copy goes through migrate.ts.
 */
export function mergeClass(state: ClassState, more: ClassState): ClassState {
  let said = merge(state.said, more.said);
  const current = readQuiz(getValue(more.said, "exam"));
  if (current) said = merge(said, { exams: [1, String(current.at)] });
  const quizzes = quizzesOf({ said });

  const people = { ...state.people };
  // A result may have arrived before this copy knew of its quiz.
  if (said["exams"] !== state.said["exams"]) {
    for (const [id, facts] of Object.entries(people)) people[id] = withResultArchived(facts, quizzes);
  }
  const ids = Object.keys(more.people);
  // Otherwise each student whom a full class has evicted would return from its storage.
  const isFull = ids.some((id) => !people[id]) && countStudents(people) >= maxStudents;
  const refused = new Set(isFull ? evictable(more.people) : []);
  for (const id of ids) {
    const known = people[id];
    const facts = withResultArchived(more.people[id]!, quizzes);
    if (!known && refused.has(id)) continue;
    people[id] = known ? merge(known, facts) : facts;
  }
  return { said, people };
}

/** Reports whether a student was neither removed nor merged into another row. */
export function hasRow(people: People, id: string): boolean {
  return getValue(people[id]!, ".out") !== "yes" && rowOf(people, id) === id;
}

/** Returns the number of rows on the board. */
export function countStudents(people: People): number {
  return Object.keys(people).filter((id) => hasRow(people, id)).length;
}

/** Returns the students whom a full class may forget: their rows have no achievement, and none was merged into them. */
export function evictable(people: People): string[] {
  const isAchievement = (key: string) => /^(?:lesson|gap|test|part) /.test(key) || key === "exam" || isResult(key);
  const targets = new Set(Object.values(people).map((facts) => getValue(facts, ".same")));
  return Object.keys(people).filter(
    (id) => hasRow(people, id) && !targets.has(id) && !Object.keys(people[id]!).some(isAchievement),
  );
}

/** Returns the id of the row into which a student was merged. If two copies of a class merged rows in opposite
 * directions, the smallest id in the cycle wins. */
export function rowOf(people: People, id: string): string {
  const way: string[] = [];
  for (let at = id; ; at = getValue(people[at]!, ".same")) {
    if (way.includes(at)) return way.slice(way.indexOf(at)).sort()[0]!;
    if (!ownValue(people, getValue(people[at] ?? {}, ".same"))) return at;
    way.push(at);
  }
}
