// Undoes a student's changes to the functions that the lab has given, to tell a bug in them from one in a gap.

import type { Gap } from "../../coursework/gap-list";
import type { SourceFile } from "../../coursework/source";

/** Matches a function of one line, or a longer one up to its end or to its first gap. */
const givenPart = /^func .*\}$|^func [^]*?(^\}|\/\/ GAP \d+)/gm;

/**
 * Returns the files with the starter's code in each given function, or undefined if the student has changed none. The
 * function `own` stays as it is, because a gap answers for all of its own function.
 */
export function withGivenFunctions(
  files: readonly SourceFile[],
  starter: readonly SourceFile[],
  own?: Pick<Gap["within"], "file" | "lines">,
): SourceFile[] | undefined {
  const restored = files.map(({ name, text }) => {
    const given = starter.find((file) => file.name === name)?.text.match(givenPart) ?? [],
      isOwn = (part: string) => name === own?.file && part.startsWith(own.lines[0]!),
      restore = (part: string) => given.find((other) => !isOwn(part) && boundsOf(other) === boundsOf(part)) ?? part;
    return { name, text: text.replace(givenPart, restore) };
  });
  return codeOf(restored) === codeOf(files) ? undefined : restored;
}

/** Returns how a part begins and ends. If a gap's comment was deleted, its answer cannot be told from given code. */
function boundsOf(part: string): string {
  return part.slice(0, part.indexOf(" {")) + (/GAP \d+$/.exec(part)?.[0] ?? "");
}

/** Returns the text of some files without comments and white space. */
function codeOf(files: readonly SourceFile[]): string {
  return files.map(({ text }) => text.replace(/\/\/.*|\s/g, "")).join("");
}
