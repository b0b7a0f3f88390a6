// Stores a student's work in the IndexedDB database "tabraft-work", which has one store:
//
//   "now"             Stored, the work
//   ["version", at]   Version, at in ms since 1970
//
// A page that is being left has no time for a transaction. So it puts its work into sessionStorage.
//
// Several tabs can edit at once. Each page remembers the text that it last loaded or saved. So it
// sees whether another tab has changed the stored text since, and which of the two texts goes on.
// If both have changed, the other one becomes a version, so that no line is lost.

import { Database } from "./indexed-db";
import type { EditedFile } from "../editor/files";
import type { KeptGaps } from "../gaps/gaps";
import type { Kept } from "../run/test-runs";
import { writeArchive } from "./work";

export interface Work {
  files: EditedFile[];
  open: string;
  /** The folder of the active service. Older versions kept only one service, and did not store this. */
  service?: string;
  /** The results of the tests. */
  results: Kept[];
  /** The id of the test whose result is shown, or "". Older pages did not store it. */
  selected?: string;
  /** Older pages stored nothing about gaps. */
  gaps?: KeptGaps;
  /** When all files were last replaced, in ms since 1970, and what the page said about it. */
  replaced?: { at: number; words: string };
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
    ({ why, archive }) => /^before (a database|shards,) /.test(why) && archive.includes(`\n-- ${folder}/`),
  );
}

/** The stored work, and the number of the page that stored it. */
interface Stored extends Work {
  page: number;
}

/** What a page knows of the stored work. */
export interface Known {
  /** A random number for this page. A page that is left cannot know whether its last save has
   * ended, so it recognises its own saves by this number. */
  page: number;
  /** The text that this page last loaded or saved. */
  text: string;
}

/** Decides which text goes on: that of the page or the stored one. If both were changed, the result
 * is "both". */
export function newer(mine: string, known: Known, stored: Stored): "mine" | "theirs" | "both" {
  const theirs = writeArchive(stored.files);
  if (stored.page === known.page || theirs === known.text || theirs === mine) return "mine";
  return mine === known.text ? "theirs" : "both";
}

/** The largest number of versions. New versions replace the oldest ones. */
const versionsMost = 100;

/** The key in sessionStorage for the work of a page that is being left. */
const leftKey = "tabraft-work";

const versions = () => IDBKeyRange.bound(["version"], ["version", []]);

export class WorkStore {
  #database = new Database("tabraft-work", "work");
  #known: Known = { page: Math.random(), text: "" };

  /** Returns the work with which a page begins, or goes on after a return from the browser's cache.
   * That is what the previous page in this tab has left, unless only another tab has changed the
   * stored work since. */
  async open(): Promise<Work | undefined> {
    const left = sessionStorage.getItem(leftKey);
    const stored = await this.#read().catch((error: unknown) => {
      if (!left) throw error;
      return undefined; // what was left must not be lost, too
    });
    this.#known = { page: Math.random(), text: stored ? writeArchive(stored.files) : "" };
    if (!left) return stored;
    const { work, known } = JSON.parse(left) as { work: Work; known: Known };
    const choice = stored ? newer(writeArchive(work.files), known, stored) : "mine";
    if (choice === "theirs") return stored;
    if (choice === "both" || !stored) this.#known.text = known.text; // the next save makes another text a version
    return work;
  }

  /** Notes the files with which a page begins if it has no work. Until they are changed, they
   * replace no work that is found later. */
  begins(files: readonly EditedFile[]): void {
    this.#known.text = writeArchive(files);
  }

  /** Returns the stored work if another tab has changed it, and this page has changed nothing. */
  async look(text: () => string): Promise<Work | undefined> {
    const stored = await this.#read();
    if (!stored || newer(text(), this.#known, stored) !== "theirs") return undefined;
    this.#known.text = writeArchive(stored.files);
    return stored;
  }

  /** Saves the work, unless only another tab has changed the text. If changed is false, only the place in the work
   * is new: then the work of another tab stays. Returns true if the other tab's text became a version. */
  async save(work: Work, changed = true): Promise<boolean> {
    const text = writeArchive(work.files);
    let choice = "mine";
    await this.#database.run("readwrite", (store) => {
      const request = store.get("now");
      request.onsuccess = () => {
        const stored = request.result as Stored | undefined;
        if (stored) choice = newer(text, this.#known, stored);
        if (!changed && stored?.page !== this.#known.page) choice = "theirs";
        if (choice === "theirs") return;
        if (choice === "both")
          keep(store, { at: Date.now(), why: "from another tab", archive: writeArchive(stored!.files) });
        store.put({ ...work, page: this.#known.page } satisfies Stored, "now");
      };
    });
    this.#known.text = text;
    sessionStorage.removeItem(leftKey); // what was left is stored now
    return choice === "both";
  }

  /** Puts the work aside at once, for the next page in this tab. */
  leave(work: Work): void {
    try {
      sessionStorage.setItem(leftKey, JSON.stringify({ work, known: this.#known }));
    } catch {
      // The work is too large, or storage is forbidden. The last save is still there.
    }
  }

  /** Stores a version, unless the newest one is the same. */
  keep(version: Version): Promise<void> {
    return this.#database.run("readwrite", (store) => keep(store, version));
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

function keep(store: IDBObjectStore, version: Version): void {
  const request = store.getAll(versions());
  request.onsuccess = () => {
    const kept = request.result as Version[];
    if (kept.at(-1)?.archive === version.archive) return;
    store.put(version, ["version", version.at]);
    for (const old of kept.slice(0, Math.max(0, kept.length + 1 - versionsMost))) store.delete(["version", old.at]);
  };
}
