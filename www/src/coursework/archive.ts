// Encodes the student's files as text, for a saved file or a link. raft/lab/tool/submission decodes both.

import { deflate, toLink } from "../ui/bytes";
import type { SourceFile } from "./source";

export const savedFileName = "myraft.txtar";

// A line of code can look like a txtar file marker. These notes at the top of an archive say that such lines are
// escaped, and which files lack a final newline. The decoder matches their exact text.
const escapeNote = "In these files, a line that begins with \\-- stands for one that begins with --.";
const noNewlineNote = "There is no line end after the last line of ";

/** This note lists gaps that have lost all their comments. The decoder matches its text too. */
const gapsNote = "These files began from the lab's gaps ";

/** Matches a file marker, escaped or not. */
const fileMarker = /^\\*-- .*\S.* --[ \t]*$/s;

/** Writes files as txtar, the format of Go's own tests:
 *
 *     -- raft.go --
 *     package raft
 */
export function writeArchive(files: readonly SourceFile[]): string {
  const escaping = files.some(
    ({ text }) =>
      text.includes("-- ") && text.split("\n").some((line) => line.startsWith("-- ") && fileMarker.test(line)),
  );
  const written = (text: string) =>
    escaping
      ? text
          .split("\n")
          .map((line) => (fileMarker.test(line) ? `\\${line}` : line))
          .join("\n")
      : text;
  const open = files.filter(({ text }) => text !== "" && !text.endsWith("\n"));
  return (
    (escaping ? `${escapeNote}\n` : "") +
    open.map(({ name }) => `${noNewlineNote}${name}\n`).join("") +
    files.map((file) => `-- ${file.name} --\n${written(file.text)}${open.includes(file) ? "\n" : ""}`).join("")
  );
}

/** Adds the note about some gaps to an archive, if there are any. */
export function withGapsNote(archive: string, gaps: readonly number[]): string {
  return gaps.length > 0 ? `${gapsNote}${gaps.join(",")}\n${archive}` : archive;
}

/** Reads a list such as "1,2,3". */
export function readGaps(list: string): number[] {
  return list.match(/\d+/g)?.map(Number) ?? [];
}

export function checksumOf(files: readonly SourceFile[]): number {
  return checksumOfText(writeArchive(files));
}

/** Returns the FNV-1a hash of a text. */
export function checksumOfText(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash;
}

/** Compresses files for a link's fragment. */
export async function pack(files: readonly SourceFile[]): Promise<string> {
  return toLink(await deflate(writeArchive(files)));
}
