// Preloads the lab's compiler (11 MB) into the browser's cache during the lessons. Students take turns, because thirty
// simultaneous downloads would saturate the Wi-Fi for half a minute.

import { metaElements } from "../../platform/meta";

/** Downloads the files that the page lists in <meta name="ahead">. Returns false if there are none. */
export async function loadLab(): Promise<boolean> {
  const files = metaElements("ahead");
  for (const { content } of files) {
    const answer = await fetch(new URL(content, location.href), { priority: "low" }),
      reader = answer.body?.getReader();
    if (!answer.ok || !reader) throw new Error(answer.statusText);
    while (!(await reader.read()).done);
  }
  return files.length > 0;
}
