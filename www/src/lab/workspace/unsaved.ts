// The edits of tabs that have closed before they could store them. A page that is unloading has no time for a
// transaction, and its sessionStorage ends with its tab. So it leaves such edits in localStorage, from where the next
// save of any tab moves them into the stored work.

import { forget, remembered, rememberedAs } from "../../platform/web-storage";
import type { StoredResult } from "../run/test-runs";
import { Sync, type Page } from "./sync";
import type { SharedStore, Stash } from "./work-store";

/** A page's edits are stored under this prefix and its id. */
const prefix = "tabraft.unsaved.";

/** `left.known.left` must be set. If the work does not fit, its results and undo histories are omitted. */
export function leaveUnsaved(left: Stash): void {
  const codeOnly = { ...left, work: { ...left.work, files: left.known.left!.files, results: [] } };
  for (const copy of [left, codeOnly]) {
    try {
      return localStorage.setItem(prefix + left.known.page, JSON.stringify(copy));
    } catch {
      // It is too large, or storage is forbidden. The last save is still there.
    }
  }
}

/** Returns the localStorage keys of all edits that have been left. */
export function unsavedKeys(): string[] {
  try {
    return Object.keys(localStorage).filter((key) => key.startsWith(prefix));
  } catch {
    return []; // storage is forbidden
  }
}

/** Makes the save that a closed page has missed. Several tabs may do so at once, because the save has an id. */
export async function storeUnsaved(
  key: string,
  store: SharedStore,
  page: Pick<Page, "endedSitting" | "versionsAdded">,
): Promise<void> {
  const text = remembered(key);
  const { work: left, known } = rememberedAs<Partial<Stash>>(key, {});
  if (left && known?.left) {
    let work = left;
    const sync = new Sync(store, {
      ...page,
      work: () => work,
      // No test has run on the files of both tabs together.
      show: (files, stored) => (work = { ...stored, files, results: stored.results.map(asEarlier) }),
    });
    sync.known = known;
    await sync.run(false, known.left.id);
  }
  if (remembered(key) === text) forget(key);
}

function asEarlier(result: StoredResult): StoredResult {
  return { ...result, earlier: true };
}
