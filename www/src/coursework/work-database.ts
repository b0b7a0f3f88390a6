// Where a person's code is stored. The IndexedDB database "tabraft-work" has one store:
//
//   "now"             the work: Stored in lab/workspace/stored-work.ts
//   ["version", at]   Version, at in ms since 1970
//
// localStorage has a spare copy of "now", and the edits of tabs that closed before they were stored. lab/workspace
// keeps all of these. A class's script reads them when it hands a person's code out.

import { personal } from "../membership/person";
import { Database } from "../platform/indexed-db";
import { rememberedAs, spareCopyKey, storedKeys } from "../platform/web-storage";
import { withGapsNote, writeArchive } from "./archive";
import type { SourceFile } from "./source";

/** An earlier state of the work, as text. */
export interface Version {
  at: number;
  why: string;
  archive: string;
  /** KeptGaps.known of that work. Older versions did not store it. */
  gaps?: readonly number[] | undefined;
  /** The folders whose code was not the student's own: see lab/workspace/outside.ts. */
  outside?: readonly string[];
  /** The part whose tests this version has passed. */
  part?: string;
  /** The id of the conflict in which this version was the other tab's. */
  conflict?: number;
  /** Set for the code that a sitting has left: see lab/workspace/sittings.ts. */
  sitting?: true;
  /** Set for the code that a person had when another one took the browser over, in a release without people. */
  leftBehind?: true;
}

/** The parts of the work that are read outside the lab. */
export interface StoredCode {
  files: SourceFile[];
  gaps?: { known?: number[] };
  outside?: { own: Record<string, number> };
}

/** The edits of a closed page are stored under this personal prefix and the page's id. */
export const unsavedPrefix = "tabraft.unsaved.";

export const workDatabase = (id?: string): Database => new Database(personal("tabraft-work", id), "work");
export const allVersions = (): IDBKeyRange => IDBKeyRange.bound(["version"], ["version", []]);

/** Returns a person's work and then the unsaved edits of it. `now` is what their database has. */
export function latestCode(id: string, now: StoredCode | undefined): StoredCode[] {
  const unsavedKeys = storedKeys(personal(unsavedPrefix, id));
  const unsaved = unsavedKeys.map((key) => rememberedAs<{ work?: StoredCode }>(key, {}).work);
  const stored = now ?? rememberedAs<Partial<StoredCode>>(personal(spareCopyKey, id), {});
  return [stored, ...unsaved].filter((code): code is StoredCode => Array.isArray(code?.files));
}

export class OtherCodeIsOpen extends Error {
  override message =
    "The lab has code from elsewhere in place of yours. Cancel, and first choose “Back to my code” or “This is my " +
    "work” there.";
}

/** Returns a person's code as the text of a saved file, or "" if they have none. May reject with OtherCodeIsOpen. */
export async function savedFileOf(id: string): Promise<string> {
  const database = workDatabase(id);
  const code = latestCode(id, await database.read<StoredCode | undefined>((store) => store.get("now"))).at(-1);
  if (Object.values(code?.outside?.own ?? {}).some((version) => version !== 0)) {
    throw new OtherCodeIsOpen();
  }
  if (code) return withGapsNote(writeArchive(code.files), code.gaps?.known ?? []);
  const version = (await database.read<Version[]>((store) => store.getAll(allVersions()))).at(-1);
  return version ? withGapsNote(version.archive, version.gaps ?? []) : "";
}
