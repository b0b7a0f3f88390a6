// Keeps the work of several tabs in step, file by file.
//
// Each page remembers its base: the files as they were stored when it last looked. A file that only one side has
// changed since then takes that side's text. If both have changed it, this page's text stays in the file, and the other
// tab's work is kept as a version. Work that was stored after the site's data was cleared does not descend from the
// base, so then every difference counts as a change on both sides.

import type { SourceFile } from "../../coursework/source";
import { writeArchive } from "../../coursework/archive";
import type { Version } from "../../coursework/work-database";
import { laterMarks, markedFolders, type Marks } from "./outside";
import type { SharedStore } from "./work-store";
import type { Stored, Work } from "./stored-work";

/** The stored work lists the ids of this many saves. */
const maxSaves = 32;

/** What a page knows about the stored work. */
export interface Known {
  /** The page's random id, and its base as one text. Older versions kept only these. */
  page: number;
  text: string;
  base?: readonly SourceFile[];
  /** Stored.firstSave of the work from which the base comes, or 0 if that has none. It is unset for starter files. */
  firstSave?: number;
  /** A save whose outcome is not known yet. */
  pending?: { id: number; files: readonly SourceFile[] };
  /** The save that the page has left to another one when it unloaded: see unsaved.ts. */
  left?: { id: number; files: SourceFile[] };
}

export interface Merged {
  files: SourceFile[];
  /** The files that both sides have changed in different ways. */
  conflicts: string[];
}

export function merge(base: readonly SourceFile[], mine: readonly SourceFile[], theirs: readonly SourceFile[]): Merged {
  const names = (files: readonly SourceFile[]) => files.map(({ name }) => name);
  const ordered = names(mine).join() === names(base).join() ? [...theirs, ...mine] : [...mine, ...theirs];
  const merged: Merged = { files: [], conflicts: [] };
  for (const name of new Set(names(ordered))) {
    const [was, own, other] = [base, mine, theirs].map((files) => files.find((file) => file.name === name)?.text);
    if (own !== was && other !== was && own !== other) merged.conflicts.push(name);
    const text = own === was ? other : other === was ? own : (own ?? other); // an edit outweighs a deletion
    if (text !== undefined) merged.files.push({ name, text });
  }
  return merged;
}

export interface Page {
  /** Returns the page's current work. */
  work(): Work;
  /** Shows the merged marks, which another tab may change without changing a file. */
  showMarks?(marks: Marks | undefined): void;
  /** Shows the merged files. `stored` is the other tab's work. */
  show(files: SourceFile[], stored: Stored): void;
  /** Returns the version to keep, if any, before the files of the stored work are changed. */
  endedSitting(stored: Stored): Version | undefined;
  /** Is called once a save has stored versions. */
  versionsAdded(): void;
}

export class Sync {
  known: Known = { page: Math.random(), text: "", base: [] };
  /** The id of this page's latest save. The next one takes its place, so that other pages' ids stay in the list. */
  #lastSave: number | undefined;

  constructor(
    readonly store: SharedStore,
    readonly page: Page,
  ) {}

  /** Declares files as unchanged, so that they never overwrite another tab's work. `from` is their source. */
  setBase(files: readonly SourceFile[], from?: Stored): void {
    const base = files.map(({ name, text }) => ({ name, text }));
    this.known = { page: this.known.page, text: writeArchive(base), base };
    if (from) this.known.firstSave = from.firstSave;
  }

  /**
   * Takes over the changes of other tabs, and stores this page's. With `always`, it stores the work even if no file has
   * changed. Resolves to the work that it has stored, if any.
   */
  async run(always: boolean, id = Math.random()): Promise<Stored | undefined> {
    let saved: Stored | undefined;
    const versions: Version[] = [];
    await this.store.update((stored) => {
      let work = this.page.work();
      const mine = work.files;
      const { files, conflicts } = stored ? merge(this.#base(stored, mine), mine, stored.files) : merge([], mine, []);
      const text = writeArchive(files);
      if (stored) {
        this.setBase(stored.files, stored);
        if (text !== writeArchive(mine)) {
          this.page.show(files, stored);
          work = this.page.work();
        }
        work = { ...work, outside: laterMarks(work.outside, stored.outside) };
        this.page.showMarks?.(work.outside);
        if (text === this.known.text && !always && conflicts.length === 0) return undefined;
      } else if (files.length === 0) return undefined;
      const conflict = conflicts.length > 0 ? { id, files: conflicts } : stored?.conflict;
      const otherSaves = (stored?.saves ?? []).filter((save) => save !== this.#lastSave);
      const saves = [...otherSaves, id].slice(-maxSaves);
      const isEdit = !stored || text !== this.known.text;
      const editedAt = isEdit ? Date.now() : stored.editedAt;
      const firstSave = stored ? stored.firstSave : id;
      saved = { ...work, page: this.known.page, firstSave, saves, ...(conflict && { conflict }) };
      if (editedAt !== undefined) saved.editedAt = editedAt;
      if (conflicts.length === 0) {
        const sitting = stored && isEdit ? this.page.endedSitting(stored) : undefined;
        if (sitting) versions.push(sitting);
        this.known.pending = { id, files };
        return { work: saved, versions };
      }
      const [gaps, outside] = [stored!.gaps?.known, markedFolders(stored!.outside)];
      versions.push({ at: Date.now(), why: "from another tab", archive: this.known.text, gaps, outside, conflict: id });
      // If this transaction fails, the next one must find the conflict again.
      const agreed = stored!.files.filter(({ name }) => !conflicts.includes(name));
      this.setBase(agreed, stored);
      this.known.pending = { id, files };
      return { work: saved, versions };
    });
    if (saved) this.#lastSave = id;
    if (this.known.pending?.id === id) this.setBase(this.known.pending.files, saved);
    if (versions.length > 0) this.page.versionsAdded();
    return saved;
  }

  #base(stored: Stored, mine: readonly SourceFile[]): readonly SourceFile[] {
    const { page, text, base, firstSave, pending, left } = this.known;
    if (left && stored.saves.includes(left.id)) return left.files;
    if (pending && stored.saves.includes(pending.id)) return pending.files;
    if (firstSave !== undefined && stored.firstSave && stored.firstSave !== firstSave) return [];
    if (base) return base;
    // What an earlier release has left has only the text of its base.
    if (stored.page === page || text === writeArchive(stored.files)) return stored.files;
    return text === writeArchive(mine) ? mine : [];
  }
}
