// The room that a teacher has opened for the class. The teacher's page records it, and the first page recognizes it.

import type { State } from "../client/api";
import { remember, remembered } from "../platform/web-storage";

const classKey = "tabraft.classroom";

/** The window name of the teacher's class page. "Back to the class" uses it to return to that window. */
export const classPage = "tabraft-class";

/** Records the room of the class that this browser teaches. */
export function noteClassRoom({ name }: Pick<State["room"], "name">): void {
  remember(classKey, name);
}

/** Reports whether this is the room of the class that this browser teaches. */
export function isClassRoom({ name, guest }: State["room"]): boolean {
  return guest && remembered(classKey) === name;
}
