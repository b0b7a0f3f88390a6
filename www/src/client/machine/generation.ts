// A name can stand for several machines in turn, because deleteMachine() ends one and machine() creates the next. Each
// of these generations has its own seed. A page's copy may still have a generation that was deleted long ago, so an
// instance belongs to the one that the room has when it first answers.

import type { Snapshot } from "./log";

/** Reports whether one snapshot of a history precedes another. An upgrade or a deletion may raise only the version. */
function precedes(a: Snapshot | undefined, b: Snapshot | undefined): boolean {
  if (!a || !b) return b !== undefined;
  return a.at === b.at ? a.version < b.version : a.at < b.at;
}

/** Tracks which generation an instance belongs to, and whether the page's copy has reached it. */
export class Generation {
  /** The room's answer to the page's present server. It has no snapshot if the machine has never existed. */
  #confirmed: { snapshot: Snapshot | undefined } | undefined;
  /** A snapshot of the instance's generation, and the history that has it. */
  #own: { snapshot: Snapshot; cluster: string } | undefined;

  get isConfirmed(): boolean {
    return this.#confirmed !== undefined;
  }

  /** Records the result of a linearizable read. */
  confirm(snapshot: Snapshot | undefined, cluster: string): void {
    this.#confirmed ??= { snapshot };
    this.adopt(snapshot, cluster);
  }

  /** Forgets the room's answer, because the page has a new server, whose copy may be older. */
  unconfirm(): void {
    this.#confirmed = undefined;
  }

  /** Reports whether a snapshot is at least as new as the room's answer. */
  isCurrent(snapshot: Snapshot | undefined): boolean {
    return this.#confirmed !== undefined && !precedes(snapshot, this.#confirmed.snapshot);
  }

  /** Makes a current snapshot's generation the instance's own, unless the instance has one in that history. */
  adopt(snapshot: Snapshot | undefined, cluster: string): void {
    if (!snapshot || snapshot.deleted || !this.isCurrent(snapshot)) return;
    if (this.#own?.cluster !== cluster) this.#own = { snapshot, cluster };
  }

  /** Reports whether a snapshot shows that the instance's generation was deleted. */
  wasDeleted(snapshot: Snapshot | undefined, cluster: string): boolean {
    const own = this.#own;
    return own?.cluster === cluster && precedes(own.snapshot, snapshot) && snapshot?.seed !== own.snapshot.seed;
  }
}
