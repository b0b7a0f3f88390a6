// Groups the student's files into packages: the Raft, a service built on it, and the packages that those import.

import { ownValue } from "../../ui/own";
import { packageName, type SourceFile } from "../../coursework/source";

/** The import path of the student's Raft. The package of kvraft/server.go is myraft/kvraft. */
export const student = "myraft";

/**
 * Returns the folder of the student's key/value service, or "". Service folders have the same names as in the course,
 * and the name identifies the service's interface. If several match, the last one in `folders` wins, because the
 * sharded service depends on an earlier service.
 */
export function serviceIn(files: readonly SourceFile[], folders: readonly string[]): string {
  return [...folders].reverse().find((folder) => files.some(({ name }) => name.startsWith(`${folder}/`))) ?? "";
}

/** Rewrites the imports of a service's main.go to the student's actual package paths. For example, the course puts
 * kvsrv1 next to shardkv1 rather than inside it. */
export function importPackages(program: string, packages: readonly Package[]): string {
  return program.replace(/"(myraft\/[^"]+)"/g, (all, path: string) => {
    const found =
      packages.find((known) => known.path === path) ??
      packages.find((known) => known.path.endsWith(path.slice(path.lastIndexOf("/"))));
    return found ? `"${found.path}"` : all;
  });
}

/** The name of the file that the lab adds to a student's package. */
export const registrationFile = "zz_tabraft_rows.go";

/** Generates the file that registers a package's functions for the gap cases, or returns undefined if the package
 * declares none of them. raft/lab/harness/gapcases generates the same file for native builds. */
export function registrationSource(
  { path, sources }: Package,
  offered: Readonly<Record<string, readonly string[]>>,
): string | undefined {
  const lines = (ownValue(offered, path.slice(student.length + 1)) ?? []).flatMap((called) => {
    const [, receiver, method] = /^\(\*(\w+)\)\.(\w+)$/.exec(called) ?? [],
      name = method ?? called;
    const declared = new RegExp(`^func ${receiver ? `\\(\\w+ \\*${receiver}\\) ` : ""}${name}\\(`, "m");
    return sources.some(({ text }) => declared.test(text)) ? [`\ttabraftRows.Offer("${name}", ${called})\n`] : [];
  });
  const name = packageName(sources);
  if (lines.length === 0 || !name) return undefined;
  const header = `package ${name}\n\nimport tabraftRows "tabraft/raft/lab/harness/gapcases"`;
  return `${header}\n\nfunc init() {\n${lines.join("")}}\n`;
}

export interface Package {
  path: string;
  sources: SourceFile[];
}

/** Returns the folders, with a final slash, of some files and of the packages that they need, other than the Raft. */
export function packagesImportedBy(importers: readonly SourceFile[], all: readonly SourceFile[]): Set<string> {
  const folderOf = ({ name }: SourceFile) => name.slice(0, name.lastIndexOf("/"));
  const inFolders = all.filter(({ name }) => name.includes("/"));
  const needed = [...new Set(importers.map(folderOf))].flatMap((folder) => packagesInOrder(inFolders, folder));
  return new Set(needed.flatMap(({ sources }) => sources.map((file) => `${folderOf(file)}/`)));
}

/** Groups the files into packages in dependency order. The service comes last. */
export function packagesInOrder(all: readonly SourceFile[], service: string): Package[] {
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
