// The types of what a class's pages store and exchange. facts.ts and stored-class.ts merge them.

import type { Facts } from "../../membership/state";

/**
 * The teacher's facts about each student, by id. They have these keys in addition to studentKeys:
 *
 *   .came     when the first message arrived, or the first one after a long absence
 *   .seen     when the student's last page disconnected; "gone" unless that was due to the teacher's connection
 *   .same     the id of the row into which this one was merged
 *   .exam N   the papers of the quiz that started at N: see marks.ts
 *   .named X  when the student first had the name X: see labels.ts
 *   .phone    "yes" if all of the student's open pages, or the last one, are on phones
 *   .out      "yes" if the teacher has removed the student
 */
export type People = Readonly<Record<string, Facts>>;

/** A class, or any part of it. `said` has the teacherKeys. */
export interface ClassState {
  said: Facts;
  people: People;
}

/** A class as it is stored in the teacher's browser or in a file. */
export interface StoredClass extends ClassState {
  /** The teacher's private key, which decrypts the students' messages. */
  secret: string;
}
