// Distinguishes a complete Raft in one file from a single file of the student's current Raft.

import type { SourceFile } from "../../coursework/source";

/** Returns the top-level names that files declare, each as "Type.name" or ".name". */
function declaredNames(files: readonly SourceFile[]): Set<string> {
  const names = /^(?:func (?:\(\w+ \*?(\w+)\) )?|type |var |const )(\w+)/gm;
  const namesIn = (text: string) => [...text.matchAll(names)].map(([, type = "", name]) => `${type}.${name}`);
  return new Set(files.flatMap(({ text }) => namesIn(text)));
}

/** Returns the name of the file that declares the Raft's Make, or "". */
export function fileOfMake(files: readonly SourceFile[]): string {
  const found = files.filter((file) => !file.name.includes("/") && declaredNames([file]).has(".Make"));
  // An earlier attempt may be excluded by a build constraint. One that names only a version excludes nothing.
  const constraint = /^\/\/(go:build| \+build) (?!go1\.\d+$)/m;
  return (found.find(({ text }) => !constraint.test(text)) ?? found[0])?.name ?? "";
}

/** A file with up to this many duplicate declarations is assumed to contain a mistake, rather than a complete Raft. */
const maxAccidentalDuplicates = 2;

/**
 * Reports whether the files in `found` are a complete Raft: they declare Make, and they duplicate declarations in files
 * of `present` that they would not replace.
 */
export function isWholeRaft(found: readonly SourceFile[], present: readonly SourceFile[]): boolean {
  const kept = present.filter(({ name }) => !found.some((file) => file.name === name));
  const brought = declaredNames(found),
    others = declaredNames(kept);
  return brought.has(".Make") && [...others].filter((name) => brought.has(name)).length > maxAccidentalDuplicates;
}
