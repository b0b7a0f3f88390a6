// The packages of the student's files: the Raft, a service on it, and what they import.

import type { SourceFile } from "../editor/source";

/** The import path of the student's Raft. The package of kvraft/server.go is myraft/kvraft. */
export const student = "myraft";

/** Returns the folder of the student's key/value service, or "". It has the same name as in the course,
 * which says what form the service has. That with shards uses an earlier one, so the last folder counts. */
export function serviceIn(files: readonly SourceFile[], folders: readonly string[]): string {
  return [...folders].reverse().find((folder) => files.some(({ name }) => name.startsWith(`${folder}/`))) ?? "";
}

/** Returns the program of a service with the places where a student has its packages. In the course kvsrv1 is beside
 * shardkv1, and not in it. */
export function importPackages(program: string, packages: readonly Package[]): string {
  return program.replace(/"(myraft\/[^"]+)"/g, (all, path: string) => {
    const found =
      packages.find((known) => known.path === path) ??
      packages.find((known) => known.path.endsWith(path.slice(path.lastIndexOf("/"))));
    return found ? `"${found.path}"` : all;
  });
}

/** The name of the file that the lab adds to a student's package. */
export const offerFile = "zz_tabraft_rows.go";

/** Returns the file that offers the functions of a package to the rows of the gaps, or undefined if it has none of
 * them. rows.File of raft/lab/harness/gapcases does the same. */
export function offer(
  { path, sources }: Package,
  offered: Readonly<Record<string, readonly string[]>>,
): string | undefined {
  const lines = (offered[path.slice(student.length + 1)] ?? []).flatMap((called) => {
    const [, receiver, method] = /^\(\*(\w+)\)\.(\w+)$/.exec(called) ?? [],
      name = method ?? called;
    const declared = new RegExp(`^func ${receiver ? `\\(\\w+ \\*${receiver}\\) ` : ""}${name}\\(`, "m");
    return sources.some(({ text }) => declared.test(text)) ? [`\ttabraftRows.Offer("${name}", ${called})\n`] : [];
  });
  const name = /^package\s+(\w+)/m.exec(sources[0]?.text ?? "")?.[1];
  if (lines.length === 0 || !name) return undefined;
  return `package ${name}\n\nimport tabraftRows "tabraft/raft/lab/harness/gapcases"\n\nfunc init() {\n${lines.join("")}}\n`;
}

export interface Package {
  path: string;
  sources: SourceFile[];
}

/** Returns the packages of the files. Packages that others import come first, and the service comes
 * last. */
export function inOrder(all: readonly SourceFile[], service: string): Package[] {
  const packages = new Map<string, SourceFile[]>([[student, []]]);
  for (const file of all) {
    const path = [student, ...file.name.split("/").slice(0, -1)].join("/");
    packages.set(path, [...(packages.get(path) ?? []), file]);
  }
  const ordered = new Set<string>();
  const add = (path: string, above: readonly string[]) => {
    if (above.includes(path)) return; // a cycle of imports, which the compiler reports
    for (const { text } of packages.get(path) ?? []) {
      for (const [, imported] of text.matchAll(/"(myraft(?:\/[\w/.-]+)?)"/g))
        if (packages.has(imported!)) add(imported!, [...above, path]);
    }
    ordered.add(path);
  };
  add(student, []);
  if (service) add(`${student}/${service}`, []);
  return [...ordered].map((path) => ({ path, sources: packages.get(path)! }));
}
