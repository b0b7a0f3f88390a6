// Reads the classes that earlier releases have stored in a browser or saved as files. Each stored copy enters a class
// through mergeStoredClass, which adds what those releases did not record.

import { getValue, merge } from "./facts";
import { claimName, nameOf } from "./labels";
import { isResult, latestQuizOf, quizOfKey } from "./marks";
import { readQuiz } from "../../membership/quiz";
import type { ClassState, People } from "./state";
import { hasRow, mergeClass } from "./stored-class";

/** Is like mergeClass, for a copy that any release has stored. */
export function mergeStoredClass(state: ClassState, stored: ClassState): ClassState {
  const { said, people } = mergeClass(state, withAllQuizzes(stored));
  // This follows the merge, so that an old file changes no label that the class already has.
  return { said, people: withNamesClaimed(people, Object.keys(stored.people)) };
}

/** Completes the list of quizzes from the students' results. Earlier releases lost some quizzes, or had no list. */
function withAllQuizzes({ said, people }: ClassState): ClassState {
  const last = readQuiz(getValue(said, "exam"))?.at;
  if (last === undefined) return { said, people };
  const students = Object.values(people);
  const archived = students.flatMap((facts) => Object.keys(facts).filter(isResult).map(quizOfKey));
  const reported = said["exams"] ? [] : students.map(latestQuizOf).filter((quiz) => Number(quiz) < last);
  const found = new Set([...archived, ...reported, String(last)]);
  return { said: merge(said, { exams: [1, [...found].join(" ")] }), people };
}

/** Earlier releases recorded no names, and numbered the namesakes on the board by their ids. Their labels stay. */
function withNamesClaimed(people: People, ids: readonly string[]): People {
  const claimed = { ...people };
  const sorted = ids.filter((id) => people[id]).sort();
  const shown = sorted.filter((id) => hasRow(people, id));
  const hidden = sorted.filter((id) => !hasRow(people, id));
  for (const id of [...shown, ...hidden]) {
    const facts = people[id]!;
    claimed[id] = merge(facts, claimName(claimed, id, nameOf(id, facts), 0));
  }
  return claimed;
}
