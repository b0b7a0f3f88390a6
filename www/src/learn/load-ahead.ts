// Loads the compiler of /lab/ into the browser's cache during the lessons, for users who will
// probably go there. It has 11 MB.

import { inClass } from "../class/entry";

/** After this many lessons a user will probably go on to /lab/. */
const enough = 3;

interface Connection {
  saveData?: boolean;
  type?: string;
}

let begun = false;

/** Loads ahead when enough lessons are done. It does not do so on phones, on which nobody writes
 * code, on connections where data costs money, or in a class, which takes turns (class/load-lab.ts). */
export function loadAhead(lessonsDone: number): void {
  const { saveData, type } = (navigator as Navigator & { connection?: Connection }).connection ?? {};
  if (
    begun ||
    inClass() ||
    lessonsDone < enough ||
    saveData ||
    type === "cellular" ||
    matchMedia("(pointer: coarse)").matches
  )
    return;
  begun = true;
  for (const { content } of document.querySelectorAll<HTMLMetaElement>("meta[name=ahead]")) {
    // The link must not be in the head, since offline.ts stores everything that the head names.
    document.body.append(Object.assign(document.createElement("link"), { rel: "prefetch", href: content }));
  }
}
