// The edits of pages that have unloaded before they could store them. Such a page has no time for a transaction. So it
// leaves its work in localStorage, from where the next save of any of its person's tabs moves it into the stored work.

import { writeArchive } from "../../coursework/archive";
import { unsavedPrefix } from "../../coursework/work-database";
import { pagePerson, personal } from "../../membership/person";
import { forget, remember, remembered, rememberedAs, storedKeys } from "../../platform/web-storage";
import type { StoredResult } from "../run/test-runs";
import { migrateWork } from "./migrate";
import type { Work } from "./stored-work";
import { Sync, type Known, type Page } from "./sync";
import type { SharedStore } from "./work-store";

/** The work of a page that has unloaded. */
export interface Unsaved {
  work: Work;
  known: Known;
}

export const unsavedKey = ({ page }: Known): string => personal(unsavedPrefix + page);

/** Sets `known.left`. If edited files do not fit with their results and undo histories, those are omitted. */
export function leaveUnsaved({ work, known }: Unsaved): void {
  const files = work.files.map(({ name, text }) => ({ name, text }));
  known.left = { id: Math.random(), files };
  const copies = writeArchive(files) === known.text ? [work] : [work, { ...work, files, results: [] }];
  // If neither fits, the last save is still there.
  copies.some((copy) => remember(unsavedKey(known), JSON.stringify({ work: copy, known })));
}

/** Returns the localStorage keys of all edits that have been left. */
export function unsavedKeys(): string[] {
  return storedKeys(personal(unsavedPrefix));
}

export function readUnsaved(key: string): Unsaved | undefined {
  const { work, known } = rememberedAs<Partial<Unsaved>>(key, {});
  return Array.isArray(work?.results) && known?.left ? { work: migrateWork(work), known } : undefined;
}

/** Releases without people also left their work in sessionStorage, and some of them only there. */
export function migrateStash(): void {
  const key = "tabraft-work";
  try {
    const left = JSON.parse((pagePerson() === "" && sessionStorage.getItem(key)) || "null") as Unsaved | null;
    if (left && !left.known.left && writeArchive(left.work.files) !== left.known.text) leaveUnsaved(left);
    if (left) sessionStorage.removeItem(key);
  } catch {
    // Storage is forbidden, so it has no such work.
  }
}

/** Makes the save that a closed page has missed. Several tabs may do so at once, because the save has an id. */
export async function storeUnsaved(
  key: string,
  store: SharedStore,
  page: Pick<Page, "endedSitting" | "versionsAdded">,
): Promise<void> {
  const text = remembered(key);
  const left = readUnsaved(key);
  if (left) {
    const { id } = left.known.left!;
    let { work } = left;
    const onlyOnce: SharedStore = {
      update: (change) =>
        store.update((stored) => (remembered(key) !== text || stored?.saves.includes(id) ? undefined : change(stored))),
    };
    const sync = new Sync(onlyOnce, {
      ...page,
      work: () => work,
      show: (files, stored) => {
        // No test has run on the files of both tabs together.
        const isMerged = writeArchive(files) !== writeArchive(stored.files);
        work = { ...stored, outside: work.outside, ...(isMerged && { files, results: stored.results.map(asEarlier) }) };
      },
    });
    sync.known = left.known;
    await sync.run(true, id);
  }
  if (remembered(key) === text) forget(key);
}

function asEarlier(result: StoredResult): StoredResult {
  return { ...result, earlier: true };
}
