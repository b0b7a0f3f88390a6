// Decides who needs help, and with what. A student needs help while something fails in their lab, or after some minutes
// without progress. Whoever cannot do the activity on their device has been told to work with a neighbor instead.

import { count } from "../../ui/labels";
import { ownValue } from "../../ui/own";
import type { Failure } from "../../ui/progress";
import type { Student } from "./board";
import { capitalize, findActivity, headingOf, isInLab, type Course } from "./course";
import { inClassCluster } from "./member";
import { isWaiting } from "./standing";

/** A student counts as stuck after this many milliseconds without progress. A whole part has fewer, larger steps. */
const stuckAfter = 5 * 60_000;
const stuckInPartAfter = 15 * 60_000;

/** Students who need help with the same thing, the longest waiting first. */
export interface Problem extends Failure {
  /** `waited` is the time without progress, such as "7 min", or "" if the student is not stuck yet. */
  students: { id: string; name: string; waited: string }[];
}

/** Formats a duration of at least a minute: "3 min", "2 h". */
function formatDuration(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 100) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} days`;
}

/** Returns what fails on the student's screen. A failure does not count once the student has left the lab. */
export function failureOf({ activity, failure, lacksLaptop }: Student): Failure | undefined {
  return isInLab(activity) && !lacksLaptop ? failure : undefined;
}

/** Reports whether a connected student has unfinished work, and has made no progress for too long. */
export function isStuck(student: Student, course: Course, now: number): boolean {
  const hasTask = student.activity !== "" && student.activity !== inClassCluster && !student.lacksLaptop;
  const isUnfinished = failureOf(student) !== undefined || !isWaiting(student, course);
  const limit = student.activity.startsWith("part ") ? stuckInPartAfter : stuckAfter;
  return student.here && hasTask && isUnfinished && now - student.lastProgress >= limit;
}

export function needsHelp(student: Student, course: Course, now: number): boolean {
  return student.here && (failureOf(student) !== undefined || isStuck(student, course, now));
}

/** Returns the class's problems, the oldest first. `rules` maps each rule of Raft to its statement. */
export function problemsOf(
  people: readonly Student[],
  course: Course,
  rules: Readonly<Record<string, string>>,
  now: number,
): Problem[] {
  const waiting = people.filter((one) => needsHelp(one, course, now)).sort((a, b) => a.lastProgress - b.lastProgress);
  const groups = new Map<string, { student: Student; failure: Failure }[]>();
  for (const student of waiting) {
    const failure = failureOf(student) ?? noProgress(student, course);
    const key = `${failure.title}\n${failure.rule}`;
    groups.set(key, [...(groups.get(key) ?? []), { student, failure }]);
  }
  return [...groups.values()].map((group) => {
    const { student: first, failure } = group[0]!;
    const statement = ownValue(rules, failure.rule);
    const isShared = group.every((other) => other.failure.why === failure.why);
    // The lab's explanations name servers and terms, so they differ even where the mistake is the same.
    const why = isShared ? failure.why || statement : (statement ?? (failure.why && `${first.name}: ${failure.why}`));
    const students = group.map(({ student }) => ({
      id: student.id,
      name: student.name,
      waited: isStuck(student, course, now) ? formatDuration(now - student.lastProgress) : "",
    }));
    return { title: failure.title, why: why ?? "", rule: statement ? failure.rule : "", students };
  });
}

function noProgress(student: Student, course: Course): Failure {
  const activity = findActivity(course, student.activity);
  return { title: activity ? headingOf(activity) : "The lab", why: "No progress for a while.", rule: "" };
}

/** Returns a student's activity, and whether the student has finished it, needs help or is away. */
export function statusText(student: Student, course: Course, now: number): string {
  const absence = now - student.lastSeen;
  // A fact has a time in 1970 if it was written without the teacher's clock, or by a clock that was ahead.
  const isKnown = student.lastSeen > absence;
  if (!student.here) return absence < 60_000 || !isKnown ? "Away" : `Away for ${formatDuration(absence)}`;
  if (student.isAtQuiz) return "Quiz";
  if (student.lacksLaptop) return "No laptop";
  if (student.activity === inClassCluster) return "Class cluster";
  const label = capitalize(findActivity(course, student.activity)?.label ?? student.activity);
  const failure = failureOf(student);
  const stuck = isStuck(student, course, now) && `stuck for ${formatDuration(now - student.lastProgress)}`;
  const finished = !failure && isWaiting(student, course) && "finished";
  const isRepeated = failure?.title.startsWith(`${label} `) === true; // as in "Gap 1 gets a case wrong"
  return [!isRepeated && label, failure?.title, stuck, finished].filter(Boolean).join(" · ");
}

/** Says how many students are connected, and how many of them need help. */
export function headline(people: readonly Student[], course: Course, now: number): string {
  const here = people.filter((one) => one.here).length;
  if (here === 0) return "Nobody is here.";
  const everyone = count(people.length, "student");
  const attendance = here === people.length ? everyone : `${here} of ${everyone}`;
  const waiting = people.filter((one) => needsHelp(one, course, now)).length;
  return `${attendance} here. ${waiting || "Nobody"} ${waiting > 1 ? "need" : "needs"} help.`;
}
