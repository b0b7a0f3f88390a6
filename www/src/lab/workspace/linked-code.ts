// Remembers which parts of the work came from a link, and where the student's own code for each is. A page of feedback
// has a link for each failed test, so a link often replaces the code of another one, and not the student's.

import type { Files } from "../editor/files";
import { checksumOf } from "../../coursework/archive";

/**
 * By folder, which is "" for the Raft: the checksum of the files that a link has left there, and Version.at of the
 * version with the student's own.
 */
export type LinkedCode = Readonly<Record<string, { checksum: number; own: number }>>;

/** Returns the entries for the folders that the student has not edited since their link. */
export function unedited(linked: LinkedCode, files: Files): LinkedCode {
  return Object.fromEntries(
    Object.entries(linked).filter(([folder, { checksum }]) => checksum === checksumOfFolder(folder, files)),
  );
}

/** Adds the folders that a link has just replaced. The version at the time `kept` has their previous code. */
export function withLink(linked: LinkedCode, folders: readonly string[], files: Files, kept: number): LinkedCode {
  const entryOf = (folder: string) => ({ checksum: checksumOfFolder(folder, files), own: linked[folder]?.own ?? kept });
  return { ...linked, ...Object.fromEntries(folders.map((folder) => [folder, entryOf(folder)])) };
}

function checksumOfFolder(folder: string, files: Files): number {
  return checksumOf(files.list.filter(({ name }) => files.folderOf(name) === folder));
}
