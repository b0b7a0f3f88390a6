// The names that students may give to their files.

import { folderOf, packageName, type SourceFile } from "../../coursework/source";

/** Returns the full name for what the student has typed, or throws the reason why it cannot be used. */
export function fileNameFor(typed: string, folder: string, others: readonly SourceFile[]): string {
  const stem = typed.trim().replaceAll("\\", "/").replace(/\.go$/i, "");
  if (!/^[a-z\d][\w-]*(\/[a-z\d][\w-]*)*$/i.test(stem))
    throw new Error("use the letters a to z, digits, _ and -, as in election.go");
  if (stem.endsWith("_test")) throw new Error("a file that ends in _test.go would not be compiled");
  const name = `${stem.includes("/") ? "" : folder}${stem}.go`;
  const taken = others.find((file) => file.name.toLowerCase() === name.toLowerCase()); // as Go compares them
  if (taken) throw new Error(`${taken.name} exists already`);
  return name;
}

/**
 * Puts a file that was opened without its folder, such as the database's client.go, into the only folder of the
 * student's that has its package.
 */
export function inFolderOfPackage(file: SourceFile, present: readonly SourceFile[]): SourceFile {
  if (folderOf(file.name)) return file;
  const peers = present.filter((other) => packageName([other]) === packageName([file]));
  const folders = [...new Set(peers.map(({ name }) => folderOf(name)))];
  if (folders.length !== 1) return file;
  return { ...file, name: folders[0]! + file.name };
}
