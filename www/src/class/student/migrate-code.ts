// Gives earlier students their code back. When a new student began, releases without people kept the last one's code as
// a version that was labeled with a name. So that version, and those before it back to the previous label, are that
// student's. Anybody could restore a version then, so none of that code counts as progress until its person says so.

import { checksumOfText, writeArchive } from "../../coursework/archive";
import { allVersions, latestCode, unsavedPrefix, workDatabase } from "../../coursework/work-database";
import type { StoredCode, Version } from "../../coursework/work-database";
import { keepRecord, people, recordOf } from "../../membership/person";
import { forget, rememberedAs, spareCopyKey, storedKeys } from "../../platform/web-storage";
import { nameOf } from "./memberships";

/** The key whose field `codeOf` names a student whose code was still in the editor, as the lab had not run since. */
const freshStartKey = "tabraft.afresh";
const label = /^by (.*), before a new student began$/s;
/** The name for code that was changed while nobody was in a class. It stays with the versions around it. */
const nobody = "an unknown user";

/** `hasUnownedEdits` says that the code was changed after the last user had left. */
export async function migrateCode(hasUnownedEdits: boolean): Promise<void> {
  const database = workDatabase("");
  const codeOf = () => rememberedAs<{ codeOf?: string }>(freshStartKey, {}).codeOf;
  await database.run("readwrite", (store) => {
    const [now, versions] = [store.get("now"), store.getAll(allVersions())];
    versions.onsuccess = () => {
      const work = now.result as StoredCode | undefined;
      if (codeOf()) setAside(store, latestCode("", work), versions.result as Version[], codeOf()!);
      else if (work && hasUnownedEdits) store.put({ ...work, outside: marksFor(work) }, "now");
    };
  });
  if (codeOf()) for (const key of [spareCopyKey, ...storedKeys(unsavedPrefix)]) forget(key);
  if (hasUnownedEdits) for (const key of ["tabraft.lab", "tabraft.failure"]) forget(key);
  forget(freshStartKey);

  let segment: Version[] = [];
  for (const version of await database.read<Version[]>((store) => store.getAll(allVersions()))) {
    segment.push(version);
    const name = label.exec(version.why)?.[1];
    if (name === nobody) await put("", [version]);
    if (name === undefined || name === nobody) continue;
    const id = personCalled(name);
    await put(id, id === "" ? segment : [...segment.slice(0, -1), { ...version, leftBehind: true }]);
    if (id !== "")
      await database.run("readwrite", (store) => segment.forEach(({ at }) => store.delete(["version", at])));
    segment = [];
  }
}

function setAside(store: IDBObjectStore, codes: readonly StoredCode[], versions: Version[], name: string): void {
  const why = `by ${name}, before a new student began`;
  let at = Math.max(Date.now(), versions.at(-1)?.at ?? 0);
  for (const { files, gaps } of codes) {
    const version: Version = { at: ++at, why, archive: writeArchive(files), gaps: gaps?.known };
    if (!versions.some((old) => old.why === why && old.archive === version.archive))
      store.put(version, ["version", at]);
  }
  store.delete("now");
}

/** Returns the folders of some files, and "" for the Raft. */
function foldersOf(names: readonly string[]): string[] {
  return [...new Set(["", ...names.filter((name) => name.includes("/")).map((name) => name.split("/")[0]!)])];
}

/** Returns Work.outside for a work that has no version of the person's own. */
function marksFor({ files }: StoredCode): object {
  return { at: Date.now(), own: Object.fromEntries(foldersOf(files.map(({ name }) => name)).map((one) => [one, 0])) };
}

function put(id: string, versions: readonly Version[]): Promise<void> {
  return workDatabase(id).run("readwrite", (store) => {
    for (const version of versions) {
      const outside = foldersOf(version.archive.match(/(?<=^-- ).+(?= --$)/gm) ?? []);
      store.put({ ...version, outside }, ["version", version.at]);
    }
  });
}

/**
 * Returns the id of the person who gets the code with a name. If that name has no row here, or several, it is a person
 * without a class, because a row is never chosen by a guess.
 */
function personCalled(name: string): string {
  const id = `named${checksumOfText(name) >>> 0}`;
  const namesakes = people().filter((person) => nameOf(person) === name);
  if (namesakes.some((person) => person.id === "")) return "";
  if (namesakes.length === 1) return namesakes[0]!.id;
  if (!recordOf(id) && !keepRecord({ id, code: "", hasLeft: true, usedAt: 0, name }))
    throw new Error("the storage is full");
  return id;
}
