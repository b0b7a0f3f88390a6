// Marks the code that the student has opened from a link or a file. It earns no credit until they say that it is
// theirs. An edit does not clear the mark.

import { Emitter } from "../../ui/emitter";

export interface Marks {
  /** When the marks last changed, in ms since 1970. Between two tabs, the later change wins. */
  at: number;
  /**
   * For each marked folder, which is "" for the Raft: Version.at of the version with the student's own code, or 0 if
   * they had written none.
   */
  own: Readonly<Record<string, number>>;
}

export function laterMarks(a: Marks | undefined, b: Marks | undefined): Marks | undefined {
  return (b?.at ?? 0) > (a?.at ?? 0) ? b : a;
}

export function markedFolders(marks: Marks | undefined): string[] {
  return Object.keys(marks?.own ?? {});
}

export class OutsideCode {
  readonly changed = new Emitter();
  marks: Marks | undefined;

  get folders(): string[] {
    return markedFolders(this.marks);
  }

  /** Marks exactly these folders. `kept` is as in Marks.own, for those that were not marked before. */
  set(folders: readonly string[], kept = 0): void {
    const own = Object.fromEntries(folders.map((folder) => [folder, this.marks?.own[folder] ?? kept]));
    if (JSON.stringify(own) === JSON.stringify(this.marks?.own ?? {})) return;
    this.merge({ at: Math.max(Date.now(), (this.marks?.at ?? 0) + 1), own });
  }

  merge(other: Marks | undefined): void {
    if (laterMarks(this.marks, other) === this.marks) return;
    this.marks = other;
    this.changed.emit();
  }
}
