// Reports a missing import once, instead of once for each use, and adds imports to a file.

import type { Problem, SourceFile } from "../../coursework/source";

/** The lab's packages that student code may import. */
const labPackagePattern = /^tabraft\/raft\/lab\/(labrpc|labgob|raftapi|tester|service\/rpc|service\/kvtest)$/;

/** Maps package names to the import paths available to student code. The shorter path wins: math/rand, not
 * crypto/rand. */
export function packagesByName(paths: readonly string[]): Map<string, string> {
  const byName = new Map<string, string>();
  for (const path of paths) {
    if (/(^|\/)internal(\/|$)|\/v\d+$/.test(path) || (path.startsWith("tabraft/") && !labPackagePattern.test(path)))
      continue;
    const name = path.slice(path.lastIndexOf("/") + 1),
      other = byName.get(name);
    if (!other || path.length < other.length) byName.set(name, path);
  }
  return byName;
}

/** Merges all errors that one missing import causes in a file. */
export function joinImports(
  problems: readonly Problem[],
  files: readonly SourceFile[],
  packages: ReadonlyMap<string, string>,
): Problem[] {
  const joined: Problem[] = [],
    known = new Set<string>();
  for (const problem of problems) {
    const name = /^undefined: (\w+)$/.exec(problem.message)?.[1] ?? "",
      path = packages.get(name);
    const line = files.find((file) => file.name === problem.file)?.text.split("\n")[problem.line - 1] ?? "";
    if (!path || !new RegExp(`\\b${name}\\.`).test(line)) {
      joined.push(problem);
    } else if (!known.has(`${problem.file} ${path}`)) {
      known.add(`${problem.file} ${path}`);
      joined.push({
        ...problem,
        lacks: path,
        plain: `${problem.file} uses package ${name} without importing it. Add: import "${path}"`,
      });
    }
  }
  return joined;
}

/** Returns the text of a file with an import added. */
export function withImport(text: string, path: string): string {
  if (new RegExp(`^(import )?\\s*"${path}"`, "m").test(text)) return text; // the button was pressed twice
  const { at, add } = placeOfImport(text, path);
  return text.slice(0, at) + add + text.slice(at);
}

/** Returns where to add an import to a file, and the text to add there. */
export function placeOfImport(text: string, path: string): { at: number; add: string } {
  const group = /^import \(\n/m.exec(text);
  if (group) {
    const begin = group.index + group[0].length;
    const lines = text
      .slice(begin, text.indexOf("\n)", begin) + 1)
      .split("\n")
      .slice(0, -1);
    const pathOf = (line: string) => /"(.+)"/.exec(line)?.[1] ?? "";
    const own = (other: string) => other.startsWith("tabraft/");
    // Insert in sorted order within the import's group, as gofmt does.
    let before = lines.findIndex(
      (line) => pathOf(line) !== "" && own(pathOf(line)) === own(path) && pathOf(line) > path,
    );
    if (before < 0)
      before = lines.reduce(
        (last, line, i) => (pathOf(line) !== "" && (own(path) || !own(pathOf(line))) ? i + 1 : last),
        0,
      );
    return { at: begin + lines.slice(0, before).reduce((sum, line) => sum + line.length + 1, 0), add: `\t"${path}"\n` };
  }
  const single = /^import .*\n/m.exec(text);
  if (single) return { at: single.index + single[0].length, add: `import "${path}"\n` };
  const clause = /^package .*(\n|$)/m.exec(text);
  return {
    at: clause ? clause.index + clause[0].length : 0,
    add: `${clause?.[1] === "" ? "\n" : ""}\nimport "${path}"\n`,
  };
}
