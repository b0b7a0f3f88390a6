// Loads the lab's compiler into the browser's cache during the lessons, when it is this student's turn.
// It has 11 MB. Thirty people who load it at once would stop each other's Wi-Fi for half a minute.

/** Returns false on a page that does not know the files. */
export async function loadLab(): Promise<boolean> {
  const files = [...document.querySelectorAll<HTMLMetaElement>("meta[name=ahead]")];
  for (const { content } of files) {
    const answer = await fetch(new URL(content, location.href), { priority: "low" }),
      reader = answer.body?.getReader();
    if (!answer.ok || !reader) throw new Error(answer.statusText);
    while (!(await reader.read()).done);
  }
  return files.length > 0;
}
