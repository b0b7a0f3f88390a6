// Stores a student's work in the IndexedDB database "tabraft-work", which has one store:
//
//   "now"             Stored, the work
//   ["version", at]   Version, at in ms since 1970
//
// A page that is unloading has no time for a transaction, so it stashes its work in sessionStorage.
//
// Several tabs can edit at once. Each page remembers the text that it last loaded or saved, so it can detect changes by
// other tabs. If both have changed the text, the other tab's text is kept as a version.

import { Database } from "./indexed-db";
import type { EditedFile } from "../editor/files";
import type { KeptGaps } from "../gaps/gaps";
import type { StoredResult } from "../run/test-runs";
import { writeArchive } from "./work";

export interface Work {
  files: EditedFile[];
  open: string;
  /** The folder of the active service. Older versions kept only one service, and did not store this. */
  service?: string;
  /** The results of the tests. */
  results: StoredResult[];
  /** The id of the test whose result is shown, or "". Older versions did not store it. */
  selected?: string;
  /** The progress in the gaps. Older versions did not store it. */
  gaps?: KeptGaps;
  /** The time at which all files were last replaced, in ms since 1970, and the notice that was shown. */
  replaced?: { at: number; words: string };
}

/** Returns another tab's work combined with this tab's view state: the open file, the cursors, the gap and the test. */
export function withPlaceOf(mine: Work, theirs: Work): Work {
  const unchanged = (file: EditedFile) => mine.files.find(({ name, text }) => name === file.name && text === file.text);
  return {
    ...mine,
    files: theirs.files.map((file) => unchanged(file) ?? file),
    results: theirs.results,
    ...(theirs.gaps && { gaps: { ...(mine.gaps ?? theirs.gaps), right: theirs.gaps.right } }),
  };
}

/** An earlier state of the work, as text. */
export interface Version {
  at: number;
  why: string;
  archive: string;
}

/** Returns the newest version in which a service was set aside. Older versions of the page kept one service at a time:
 * opening another one moved all files into a version, named after the title of the new service. */
export function displacedService(versions: readonly Version[], folder: string): Version | undefined {
  return versions.find(
    ({ why, archive }) =>
      /^before (a database|shards,|the newest course's) /.test(why) && archive.includes(`\n-- ${folder}/`),
  );
}

/** The stored work, and the id of the page that stored it. */
interface Stored extends Work {
  page: number;
}

/** What a page last knew about the stored work. The page compares against it to detect changes by other tabs. */
export interface KnownWork {
  /**
   * The page's random id. An unloading page cannot know whether its last save completed, so the next page in the tab
   * uses this id to recognize that save.
   */
  page: number;
  /** The text that this page last loaded or saved. */
  text: string;
}

/** Reports which text has changed since the page last loaded or saved: the page's, the stored one, or both. */
export function whichChanged(mine: string, known: KnownWork, stored: Stored): "mine" | "theirs" | "both" {
  const theirs = writeArchive(stored.files);
  if (stored.page === known.page || theirs === known.text || theirs === mine) return "mine";
  return mine === known.text ? "theirs" : "both";
}

/** The number of versions that are kept. The oldest are deleted first. */
const maxVersions = 100;

/** The sessionStorage key for the work of a page that is unloading. */
const stashKey = "tabraft-work";

const versions = () => IDBKeyRange.bound(["version"], ["version", []]);

export class WorkStore {
  #database = new Database("tabraft-work", "work");
  #known: KnownWork = { page: Math.random(), text: "" };

  /** Returns the work to show when the page loads or returns from the back/forward cache. That is the work stashed by
   * this tab's previous page, unless only another tab has made changes since. */
  async open(): Promise<Work | undefined> {
    const left = sessionStorage.getItem(stashKey);
    const stored = await this.#read().catch((error: unknown) => {
      if (!left) throw error;
      return undefined; // the stashed work is still usable
    });
    this.#known = { page: Math.random(), text: stored ? writeArchive(stored.files) : "" };
    if (!left) return stored;
    const { work, known } = JSON.parse(left) as { work: Work; known: KnownWork };
    const choice = stored ? whichChanged(writeArchive(work.files), known, stored) : "mine";
    if (choice === "theirs") return stored;
    // Restore the previous page's known text, so that the next save detects the other tab's change and keeps it as a
    // version.
    if (choice === "both" || !stored) this.#known.text = known.text;
    return work;
  }

  /** Marks the starter files as unchanged, so that they do not overwrite stored work until the student edits them. */
  setBaseline(files: readonly EditedFile[]): void {
    this.#known.text = writeArchive(files);
  }

  /** Returns the stored work if another tab has changed it, and this page has changed nothing. */
  async changedElsewhere(text: () => string): Promise<Work | undefined> {
    const stored = await this.#read();
    if (!stored || whichChanged(text(), this.#known, stored) !== "theirs") return undefined;
    this.#known.text = writeArchive(stored.files);
    return stored;
  }

  /**
   * Saves the work, unless only another tab has changed the text. If `changed` is false, only the cursor or selection
   * is new, and another tab's work is never overwritten. Returns true if another tab's text was kept as a version.
   */
  async save(work: Work, changed = true): Promise<boolean> {
    const text = writeArchive(work.files);
    let choice = "mine";
    await this.#database.run("readwrite", (store) => {
      const request = store.get("now");
      request.onsuccess = () => {
        const stored = request.result as Stored | undefined;
        if (stored) choice = whichChanged(text, this.#known, stored);
        if (!changed && stored?.page !== this.#known.page) choice = "theirs";
        if (choice === "theirs") return;
        if (choice === "both")
          putVersion(store, { at: Date.now(), why: "from another tab", archive: writeArchive(stored!.files) });
        store.put({ ...work, page: this.#known.page } satisfies Stored, "now");
      };
    });
    this.#known.text = text;
    sessionStorage.removeItem(stashKey); // the stash is obsolete now
    return choice === "both";
  }

  /** Saves the work synchronously, for the next page in this tab. */
  stash(work: Work): void {
    try {
      sessionStorage.setItem(stashKey, JSON.stringify({ work, known: this.#known }));
    } catch {
      // The work is too large, or storage is forbidden. The last save is still there.
    }
  }

  /** Stores a version of the work, unless it equals the newest stored version. */
  addVersion(version: Version): Promise<void> {
    return this.#database.run("readwrite", (store) => putVersion(store, version));
  }

  /** Returns all versions, the newest first. */
  async versions(): Promise<Version[]> {
    let found: Version[] = [];
    await this.#database.run("readonly", (store) => {
      const request = store.getAll(versions());
      request.onsuccess = () => {
        found = request.result as Version[];
      };
    });
    return found.reverse();
  }

  async #read(): Promise<Stored | undefined> {
    let found: Stored | undefined;
    await this.#database.run("readonly", (store) => {
      const request = store.get("now");
      request.onsuccess = () => {
        found = request.result as typeof found;
      };
    });
    return found;
  }
}

function putVersion(store: IDBObjectStore, version: Version): void {
  const request = store.getAll(versions());
  request.onsuccess = () => {
    const kept = request.result as Version[];
    if (kept.at(-1)?.archive === version.archive) return;
    store.put(version, ["version", version.at]);
    for (const old of kept.slice(0, Math.max(0, kept.length + 1 - maxVersions))) store.delete(["version", old.at]);
  };
}
