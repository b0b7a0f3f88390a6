// Tells a whole Raft in one file from a file of the Raft that is there.

import type { SourceFile } from "../editor/source";

/** Returns what files declare: functions, methods with their type, and the rest. */
function declared(files: readonly SourceFile[]): Set<string> {
  const names = /^(?:func (?:\(\w+ \*?(\w+)\) )?|type |var |const )(\w+)/gm;
  const namesIn = (text: string) => [...text.matchAll(names)].map(([, type = "", name]) => `${type}.${name}`);
  return new Set(files.flatMap(({ text }) => namesIn(text)));
}

/** One or two functions can be there twice by mistake. */
const mistakes = 2;

/** Reports whether files start a Raft, and declare what the others of the present files declare, too. Together Go would
 * refuse them. */
export function isWholeRaft(found: readonly SourceFile[], present: readonly SourceFile[]): boolean {
  const kept = present.filter(({ name }) => !found.some((file) => file.name === name));
  const brought = declared(found),
    others = declared(kept);
  return brought.has(".Make") && [...others].filter((name) => brought.has(name)).length > mistakes;
}
