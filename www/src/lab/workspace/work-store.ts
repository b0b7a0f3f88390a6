// Stores a person's work in their database: see coursework/work-database.ts. A page that is unloading has no time for
// a transaction: see unsaved.ts.
//
// Several tabs can edit at once: see sync.ts. If the browser deletes the database, a copy stands in for "now": see
// spare-copy.ts.

import { allVersions, workDatabase, type Version } from "../../coursework/work-database";
import { migrateStored, type AnyStored } from "./migrate";
import { hadWork, readSpareCopy, writeSpareCopy } from "./spare-copy";
import type { Stored } from "./stored-work";

/** Names a version whose code came from a link, and was replaced by another link's without an edit. */
export const fromLink = "from a link";

/**
 * What became of the work before a change. Starter files need no version. After "refused", which the page has already
 * explained, the work must stay as it is.
 */
export type Backup = "kept" | "not needed" | "refused";

/** The numbers of versions that are kept of sittings, and of all other kinds. */
const maxSittings = 50;
const maxVersions = 100;

export interface SharedStore {
  /** Reads the work and writes the result of `change`, in one transaction. Resolves when that is durable. */
  update(change: (stored: Stored | undefined) => { work: Stored; versions: Version[] } | undefined): Promise<void>;
}

export type Store = Pick<WorkStore, "read" | "update" | "versions" | "addVersion">;

export class WorkStore implements SharedStore {
  #database = workDatabase();
  /** Set from the report of a loss until the database has the work again. */
  #hasReportedLoss = false;

  /**
   * `lost` is called when the browser turns out to have deleted the work and its versions. `sawWork` reports whether
   * this tab has seen stored work, which reveals a deletion that has left no trace.
   */
  constructor(
    readonly lost: (hasCopy: boolean) => void,
    readonly sawWork: () => boolean,
  ) {}

  /** Returns the work that the database has, or else its copy. */
  #orCopy(found: Stored | undefined): Stored | undefined {
    if (found || !(hadWork() || this.sawWork())) return found;
    const copy = readSpareCopy();
    if (!this.#hasReportedLoss) this.lost(copy !== undefined);
    this.#hasReportedLoss = true;
    return copy;
  }

  async update(change: Parameters<SharedStore["update"]>[0]): Promise<void> {
    await this.#database.run("readwrite", (store) => {
      const request = store.get("now");
      request.onsuccess = () => {
        const found = workIn(request),
          stored = this.#orCopy(found);
        const { work = stored, versions = [] } = change(stored) ?? {};
        if (!work) return;
        // The transaction orders the tabs' copies. After it, a closing page could leave one with deleted files.
        // A further request shows that it is still alive: a page that was frozen may have read `found` long ago.
        store.count("now").onsuccess = () => writeSpareCopy(work);
        if (versions.length > 0) putVersions(store, versions);
        if (work !== found) store.put(work, "now");
      };
    });
    this.#hasReportedLoss = false;
  }

  /** Stores a version of the work, unless the newest stored version has its text and its reason. */
  addVersion(version: Version): Promise<void> {
    return this.#database.run("readwrite", (store) => putVersions(store, [version]));
  }

  /** Returns all versions, the newest first. */
  async versions(): Promise<Version[]> {
    return (await this.#database.read<Version[]>((store) => store.getAll(allVersions()))).reverse();
  }

  async read(): Promise<Stored | undefined> {
    let found: Stored | undefined;
    await this.#database.run("readonly", (store) => {
      const request = store.get("now");
      request.onsuccess = () => {
        found = this.#orCopy(workIn(request));
      };
    });
    return found;
  }
}

/** Returns the work that a request for "now" has found. */
function workIn(request: IDBRequest): Stored | undefined {
  const found = request.result as AnyStored | undefined;
  return found && migrateStored(found);
}

function putVersions(store: IDBObjectStore, added: readonly Version[]): void {
  const request = store.getAll(allVersions());
  request.onsuccess = () => {
    const all = request.result as Version[];
    for (const version of added) {
      const last = all.at(-1);
      if (last && repeats(version, last)) continue;
      const at = Math.max(version.at, (last?.at ?? 0) + 1); // the time is the key
      all.push({ ...version, at });
      store.put(all.at(-1), ["version", at]);
    }
    for (const old of surplus(all)) store.delete(["version", old.at]);
  };
}

/** Reports whether a version adds nothing to the one before it. */
export function repeats(version: Version, last: Version): boolean {
  if (version.archive !== last.archive || version.conflict) return false;
  if ((version.outside?.length ?? 0) !== (last.outside?.length ?? 0)) return false;
  // Versions are looked up by their reason, except those of sittings.
  return version.sitting ?? version.why === last.why;
}

/**
 * Returns the versions to delete from a list that begins with the oldest. The latest pass of each part stays. Sittings
 * have a limit of their own, so they push out no other version, and neither does the code of earlier links.
 */
export function surplus(all: readonly Version[]): Version[] {
  const sittings = all.filter(({ sitting }) => sitting),
    others = all.filter(({ sitting }) => !sitting);
  const earlierPasses = all.filter(({ part }, i) => part && all.slice(i + 1).some((later) => later.part === part));
  const earlierLinks = others.filter(({ why }) => why === fromLink).slice(0, -1);
  const expendable = [...new Set([...earlierLinks, ...earlierPasses, ...others.filter(({ part }) => !part)])];
  return [...sittings.slice(0, -maxSittings), ...expendable.slice(0, Math.max(0, others.length - maxVersions))];
}
