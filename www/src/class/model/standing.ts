// How far a student, and the class as a whole, has come in the course.

import type { StepTotal, Student } from "./board";
import { activityAfter, findActivity, type Activity, type Course } from "./course";

/** How much of something is complete. */
export interface Score {
  done: number;
  of: number;
}

/** Returns how many of a part's tests the student has passed. Of a service's tests, only this number is known. */
export function passedTests(student: Student, part: Activity): number {
  if (part.service) return Math.min(student.serviceTests[part.service] ?? 0, part.tests.length);
  return part.tests.filter(({ id }) => student.tests.includes(id)).length;
}

export function hasFinished(student: Student, activity: Activity): boolean {
  switch (activity.kind) {
    case "lesson":
      return student.lessons.includes(activity.lesson);
    case "gap":
      return student.gaps.some((gap) => activity.id === `gap ${gap}`);
    case "part":
      return passedTests(student, activity) === activity.tests.length;
  }
}

/** Returns the course without the services that no student has begun, so that the board's counts omit them. */
export function courseInUse(course: Course, people: readonly Student[]): Course {
  const hasBegun = (student: Student, activity: Activity) =>
    student.activity === activity.id || hasFinished(student, activity) || passedTests(student, activity) > 0;
  const begun = course.filter((activity) => activity.service && people.some((one) => hasBegun(one, activity)));
  const services = new Set(["", ...begun.map(({ service }) => service)]);
  return course.filter(({ service }) => services.has(service));
}

/** Says what the counts omit, or returns "" if `counted`, the result of courseInUse, is the whole course. */
export function countsNote(course: Course, counted: Course): string {
  if (counted.length === course.length) return "";
  const gaps = (all: Course) => all.filter(({ kind }) => kind === "gap").length;
  const share = `The board counts ${gaps(counted)} of the ${gaps(course)} gaps.`;
  return `${share} A service's gaps and tests are added once a student begins it.`;
}

/** Returns the three counts of a student's row. */
export function scoresOf(student: Student, course: Course): Record<"lessons" | "gaps" | "tests", Score> {
  const ofKind = (kind: Activity["kind"]) => course.filter((activity) => activity.kind === kind);
  const finished = (all: Course) => ({ done: all.filter((one) => hasFinished(student, one)).length, of: all.length });
  const sum = (count: (part: Activity) => number) => ofKind("part").reduce((total, part) => total + count(part), 0);
  return {
    lessons: finished(ofKind("lesson")),
    gaps: finished(ofKind("gap")),
    tests: { done: sum((part) => passedTests(student, part)), of: sum(({ tests }) => tests.length) },
  };
}

/** Returns how many of the connected students have finished an activity. */
export function classScore(people: readonly Student[], activity: Activity): Score {
  const here = people.filter((one) => one.here);
  return { done: here.filter((one) => hasFinished(one, activity)).length, of: here.length };
}

/** Returns the activity that most connected students are in. In a tie, it returns the earlier one. */
export function commonActivity(people: readonly Student[], course: Course): Activity | undefined {
  const ids = people.filter((one) => one.here).map((one) => one.activity);
  const studentsIn = (activity: Activity) => ids.filter((id) => id === activity.id).length;
  const [first] = [...course].sort((a, b) => studentsIn(b) - studentsIn(a));
  return first && studentsIn(first) > 0 ? first : undefined;
}

/**
 * Returns the activity to offer after `current`. It passes over activities that most students have already finished on
 * their own. Without a current activity, it returns the first one that they have not finished.
 */
export function nextActivity(people: readonly Student[], course: Course, current?: Activity): Activity | undefined {
  const isDone = (activity: Activity) => {
    const { done, of } = classScore(people, activity);
    return 2 * done > of;
  };
  let next = current ? activityAfter(course, current) : course[0];
  while (next && isDone(next)) next = activityAfter(course, next);
  return next;
}

/** Reports whether a student has finished the activity that is open on their page. */
export function isWaiting(student: Student, course: Course): boolean {
  const activity = findActivity(course, student.activity);
  return activity !== undefined && hasFinished(student, activity);
}

/** Returns the projector's bars: the current activity, and then its neighbors that somebody has finished. */
export function totals(people: readonly Student[], course: Course, current: Activity): StepTotal[] {
  const index = course.indexOf(current);
  const neighbors = course
    .filter((activity, i) => Math.abs(i - index) === 1 && activity.kind === current.kind)
    .filter((activity) => classScore(people, activity).done > 0);
  return [current, ...neighbors]
    .map((activity) => ({ ...classScore(people, activity), text: `finished ${activity.label}` }))
    .filter(({ of }) => of > 0);
}
