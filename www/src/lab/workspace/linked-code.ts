// Remembers which parts of the work came from a link, and where the student's own code for each is. A page of feedback
// has a link for each failed test, so a link often replaces the code of another one, and not the student's.

import type { Files } from "../editor/files";
import { writeArchive } from "./work";

/**
 * By folder, which is "" for the Raft: the checksum of the files that a link has left there, and Version.at of the
 * version with the student's own.
 */
export type LinkedCode = Readonly<Record<string, { checksum: number; own: number }>>;

/** Returns the entries for the folders that the student has not edited since their link. */
export function unedited(linked: LinkedCode, files: Files): LinkedCode {
  return Object.fromEntries(
    Object.entries(linked).filter(([folder, { checksum }]) => checksum === checksumOf(folder, files)),
  );
}

/** Adds the folders that a link has just replaced. The version at the time `kept` has their previous code. */
export function withLink(linked: LinkedCode, folders: readonly string[], files: Files, kept: number): LinkedCode {
  const entryOf = (folder: string) => ({ checksum: checksumOf(folder, files), own: linked[folder]?.own ?? kept });
  return { ...linked, ...Object.fromEntries(folders.map((folder) => [folder, entryOf(folder)])) };
}

/** Returns the FNV-1a hash of a folder's files. */
function checksumOf(folder: string, files: Files): number {
  const text = writeArchive(files.list.filter(({ name }) => files.folderOf(name) === folder));
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash;
}
