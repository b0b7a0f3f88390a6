// Prefetches the lab's compiler (11 MB) during the lessons, for users who are likely to need it.

import { inClass } from "../membership/entry";
import { metaElements } from "../platform/meta";

/** After this many lessons a user will probably go on to /lab/. */
const minLessonsDone = 3;

interface Connection {
  saveData?: boolean;
  type?: string;
}

let begun = false;

/** Prefetches once enough lessons are done, except on phones, on metered connections, and in a class, which staggers
 * its downloads (class/student/load-lab.ts). */
export function loadAhead(lessonsDone: number): void {
  const { saveData, type } = (navigator as Navigator & { connection?: Connection }).connection ?? {};
  if (
    begun ||
    inClass() ||
    lessonsDone < minLessonsDone ||
    saveData ||
    type === "cellular" ||
    matchMedia("(pointer: coarse)").matches
  )
    return;
  begun = true;
  for (const { content } of metaElements("ahead")) {
    document.body.append(Object.assign(document.createElement("link"), { rel: "prefetch", href: content }));
  }
}
