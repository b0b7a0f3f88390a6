// Converts a student's work to text, for a file or a link. raft/lab/tool/submission reads both, in the page
// (reader.ts) as in the command.

import { deflate, toLink } from "../../ui/bytes";
import type { SourceFile } from "../editor/source";

// A line of a file can look like the name of a file. These sentences at the beginning of an archive
// say how such a line is written, and which files have no line end at their end.
const escapes = "In these files, a line that begins with \\-- stands for one that begins with --.";
const unended = "There is no line end after the last line of ";

/** Matches a line that is the name of a file, with backslashes before it if it was escaped. */
const nameLine = /^\\*-- .*\S.* --[ \t]*$/s;

/** Writes files as txtar, the format of Go's own tests:
 *
 *     -- raft.go --
 *     package raft
 */
export function writeArchive(files: readonly SourceFile[]): string {
  const escaping = files.some(
    ({ text }) =>
      text.includes("-- ") && text.split("\n").some((line) => line.startsWith("-- ") && nameLine.test(line)),
  );
  const written = (text: string) =>
    escaping
      ? text
          .split("\n")
          .map((line) => (nameLine.test(line) ? `\\${line}` : line))
          .join("\n")
      : text;
  const open = files.filter(({ text }) => text !== "" && !text.endsWith("\n"));
  return (
    (escaping ? `${escapes}\n` : "") +
    open.map(({ name }) => `${unended}${name}\n`).join("") +
    files.map((file) => `-- ${file.name} --\n${written(file.text)}${open.includes(file) ? "\n" : ""}`).join("")
  );
}

/** Packs files for the end of a link. */
export async function pack(files: readonly SourceFile[]): Promise<string> {
  return toLink(await deflate(writeArchive(files)));
}
