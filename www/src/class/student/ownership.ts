// Whose work a browser has. When a student leaves, or somebody arrives, the work so far is recorded as that student's.
// Whatever is added before the browser knows who is there has no owner, and goes only to a student who claims it.

import { forget, remember, rememberedAs } from "../../platform/web-storage";
import {
  codeChecksum,
  dropProgress,
  lessonProgress,
  noteLesson,
  progress,
  replaceLessons,
  startAfresh,
  type LessonProgress,
} from "../../ui/progress";
import { classKey } from "../../membership/entry";

/** The localStorage key of the OwnedWork. It is absent while a student is known, because all work is then theirs. */
const ownedKey = `${classKey}.owned`;
/** Takes the place of a name where the lab says whose code it has set aside. */
const nobody = "an unknown user";

/** The work of the browser's last user. */
interface OwnedWork {
  lessons: Record<number, LessonProgress>;
  /** See labMarks. */
  lab: string[];
}

export interface UnownedWork {
  /** The ids of finished lessons. */
  lessons: number[];
  /** The code in the lab, with its gaps and tests, which follow from it. */
  code: boolean;
}

const ownedWork = (): OwnedWork => ({ lessons: {}, lab: [], ...rememberedAs(ownedKey, {}) });

/** Returns a word for each sign of work in the lab. */
function labMarks(): string[] {
  const { gaps, laterGaps, passed, service, shards } = progress();
  const numbers = Object.entries({ code: codeChecksum(), service, shards }).filter(([, number]) => number !== 0);
  return [...gaps, ...laterGaps, ...passed, ...numbers].map(String);
}

/** Records that all work so far belongs to the student who has been at the computer. */
export function recordOwner(): void {
  const owned: OwnedWork = { lessons: lessonProgress(), lab: labMarks() };
  remember(ownedKey, JSON.stringify(owned));
}

/**
 * Returns the work that a student can claim. `keepsOwned` says whether the last user's work stays, too. If not, code
 * that the last user has begun goes with it, because the two authors' lines cannot be told apart.
 */
export function unownedWork(keepsOwned: boolean): UnownedWork {
  const owned = ownedWork();
  const isCodeChanged = labMarks().some((mark) => !owned.lab.includes(mark));
  const lessons = lessonProgress();
  const isNew = (id: number) => !owned.lessons[id]?.done;
  const isRepeated = (id: number) => lessons[id]?.repeats !== owned.lessons[id]?.repeats;
  return {
    lessons: progress().lessons.filter((id) => isNew(id) || (!keepsOwned && isRepeated(id))),
    code: isCodeChanged && (keepsOwned || owned.lab.length === 0),
  };
}

export function hasUnownedWork(keepsOwned = true): boolean {
  const { lessons, code } = unownedWork(keepsOwned);
  return lessons.length > 0 || code;
}

/** Leaves only the work that the arriving student keeps or claims. `lastUser` is a name, or "" if there was none. */
export function handOver(lastUser: string, keepsOwned: boolean, claims: boolean): void {
  const unowned = unownedWork(keepsOwned);
  if (!keepsOwned) {
    startAfresh(claims && unowned.code ? "" : lastUser || nobody);
    if (claims) for (const lesson of unowned.lessons) noteLesson(lesson, { done: true });
  } else if (!claims) {
    if (hasUnownedWork()) dropProgress(ownedWork().lessons, unowned.code ? nobody : "");
    else restoreGuesses();
  }
  forget(ownedKey);
}

/** A guess alone is not worth a question, but it must not count in another student's poll. */
function restoreGuesses(): void {
  const owned = ownedWork().lessons;
  const lessons = Object.entries(lessonProgress()).map(([id, its]) => [id, { ...its, guess: owned[+id]?.guess }]);
  replaceLessons(Object.fromEntries(lessons) as Record<number, LessonProgress>);
}
