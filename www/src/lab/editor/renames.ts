// Finds the files that were renamed between two versions, as Git does: by their content.

import type { SourceFile } from "../../coursework/source";

/** Maps the name of each new file to a deleted one with which it shares most of its lines. */
export function findRenames(earlier: readonly SourceFile[], current: readonly SourceFile[]): Map<string, string> {
  const missingIn = (files: readonly SourceFile[]) => (file: SourceFile) =>
    !files.some(({ name }) => name === file.name);
  const deleted = new Set(earlier.filter(missingIn(current))),
    renames = new Map<string, string>();
  for (const { name, text } of current.filter(missingIn(earlier))) {
    const former = [...deleted].find((file) => areSimilar(file.text, text));
    if (former && deleted.delete(former)) renames.set(name, former.name);
  }
  return renames;
}

function areSimilar(a: string, b: string): boolean {
  const linesOf = (text: string) => new Set(text.split("\n").filter((line) => /\w/.test(line)));
  const first = linesOf(a),
    second = linesOf(b);
  return 2 * [...first].filter((line) => second.has(line)).length > Math.max(first.size, second.size);
}
