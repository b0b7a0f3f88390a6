// A second copy of the stored work. When the disk runs low, Chromium deletes a site's databases, but not its
// localStorage. Work that does not fit leaves an empty value, so that its loss is not taken for a first visit.

import { remembered, rememberedAs, spareCopyKey } from "../../platform/web-storage";
import { personal } from "../../membership/person";
import { migrateStored, type AnyStored } from "./migrate";
import type { Stored } from "./stored-work";

/** In characters. It is a tenth of Chromium's localStorage, and about ten times a finished Raft. */
export const maxCopyLength = 500_000;

/** Replaces the copy. It omits the results and the undo histories, which can be much larger than the code. */
export function writeSpareCopy(work: Stored): void {
  const files = work.files.map(({ name, text }) => ({ name, text })),
    copy = JSON.stringify({ ...work, files, results: [] });
  if (copy.length > maxCopyLength || !tryToStore(copy)) tryToStore("");
}

function tryToStore(value: string): boolean {
  try {
    localStorage.setItem(personal(spareCopyKey), value);
    return true;
  } catch {
    return false;
  }
}

/** Reports whether this person has stored work before, even if it has no copy of it. */
export function hadWork(): boolean {
  return remembered(personal(spareCopyKey)) !== null;
}

export function readSpareCopy(): Stored | undefined {
  const copy = rememberedAs<Partial<AnyStored>>(personal(spareCopyKey), {});
  return Array.isArray(copy.files) ? migrateStored(copy as AnyStored) : undefined;
}
