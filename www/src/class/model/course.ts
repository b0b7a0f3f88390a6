// The course is the list of activities to which a teacher can send the class: the lessons, the gaps, and the parts of
// the lab.

import { findGaps } from "../../coursework/gap-list";
import { guidedServices } from "../../coursework/services";
import type { Lab, Test } from "../../coursework/protocol";
import { lessonOfGap } from "../../ui/progress";

export interface Activity {
  kind: "lesson" | "gap" | "part";
  /** The name in messages and stored classes: "lesson 105", "gap 2" or "part B". */
  id: string;
  /** The name on screens. It has a lesson's position instead of its permanent number: lesson 105 is "lesson 11". */
  label: string;
  title: string;
  /** The permanent number of the lesson that explains the activity, or 0. */
  lesson: number;
  /** For a service's gaps and part, the letter of that part. It is "" for the lessons and the Raft. */
  service: string;
  /** The tests of a part. */
  tests: readonly Pick<Test, "id" | "name">[];
}

export type Course = readonly Activity[];

/** A lesson's title and its permanent number. */
export interface LessonTitle {
  number: number;
  title: string;
}

const raftParts: Record<string, string> = {
  A: "Leader election",
  B: "Log replication",
  C: "Persistence",
  D: "Snapshots",
};

/** Returns the activities in their order. `lab` is undefined on a site that was built without the lab. */
export function courseOf(lessons: readonly LessonTitle[], lab?: Pick<Lab, "starts" | "services" | "tests">): Course {
  const ofLessons = lessons.map(({ number, title }, i): Activity => {
    const names = { id: `lesson ${number}`, label: `lesson ${i + 1}` };
    return { kind: "lesson", ...names, title, lesson: number, service: "", tests: [] };
  });
  if (!lab) return ofLessons;
  const services = guidedServices(lab.services).map((service) => ({ ...lab.services[service.folder]!, ...service }));
  const testsOf = (part: string) => lab.tests.filter((test) => test.part === part);
  return [
    ...ofLessons,
    ...gapsIn(lab.starts[0]!.files, ""),
    ...services.flatMap(({ files, part }) => gapsIn(files, part)),
    ...Object.entries(raftParts).map(([part, title]) => partOf(part, title, testsOf(part), "")),
    ...services.map(({ part, title, tests }) => partOf(part, title, tests, part)),
  ];
}

function gapsIn(files: Lab["starts"][number]["files"], service: string): Activity[] {
  return findGaps(files).map(({ number, title }) => {
    const id = `gap ${number}`;
    return { kind: "gap", id, label: id, title, lesson: lessonOfGap[number - 1] ?? 0, service, tests: [] };
  });
}

function partOf(part: string, title: string, tests: readonly Test[], service: string): Activity {
  const id = `part ${part}`;
  return { kind: "part", id, label: id, title, lesson: 0, service, tests };
}

export function findActivity(course: Course, id: string): Activity | undefined {
  return course.find((activity) => activity.id === id);
}

/** Returns "Lesson 3: Losing the leader". */
export function headingOf({ label, title }: Activity): string {
  return `${capitalize(label)}: ${title}`;
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * Returns the activity that follows another. The gaps follow the lessons. The parts are an alternative to the gaps, so
 * nothing follows the last gap.
 */
export function activityAfter(course: Course, activity: Activity): Activity | undefined {
  const next = course[course.indexOf(activity) + 1];
  return activity.kind === "gap" && next?.kind === "part" ? undefined : next;
}

/** Reports whether the id of an activity names a place in the lab. The id is "lab" while no part is chosen. */
export function isInLab(id: string): boolean {
  return /^(?:gap |part |lab$)/.test(id);
}

/** Returns the address of an activity, relative to the site, or "" if the id is unknown. */
export function pathOf(id: string): string {
  const [, kind, which] = /^(lesson|gap|part) (\w{1,3})$/.exec(id) ?? [];
  if (!kind) return "";
  return `${kind === "lesson" ? "learn" : "lab"}/#${kind}=${which}`;
}
