// The names that students may give to their files.

import type { SourceFile } from "../editor/source";

/** Returns the folder of a file with its final slash, or "". */
export function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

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

const packageOf = ({ text }: SourceFile) => /^package (\w+)/m.exec(text)?.[1];

/**
 * Puts a file that was opened without its folder, such as the database's client.go, into the only folder of the
 * student's that has its package.
 */
export function inFolderOfPackage(file: SourceFile, present: readonly SourceFile[]): SourceFile {
  const peers = present.filter((other) => packageOf(other) === packageOf(file)),
    [folder, another] = new Set(peers.map(({ name }) => folderOf(name)));
  return folder && another === undefined && !folderOf(file.name) ? { ...file, name: folder + file.name } : file;
}
