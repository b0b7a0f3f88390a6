// Follows a room through the story of the first page: the leader is closed, the others commit a command without it, and
// it returns and catches up. Each tab passes its stage on in its report, because the tab that returns has seen nothing.

import type { Raft, RoomState, Seat } from "./state-json";
import { appliedCommands, isBehind, type Reports } from "./applied";
import { raftOf } from "./quorum";

/** The part of a room's model that the tour follows. */
interface Room extends Reports {
  readonly seats: readonly Seat[];
  /** The report of this tab's own server. */
  readonly own: Seat["digest"];
}

/** In the stage `missed`, a command has been committed without the closed leader. A stage never decreases. */
export const stages = { begun: 0, missed: 1, caughtUp: 2 };

export class Tour {
  stage = stages.begun;
  /** The newest command that the running servers have committed on their own, or "". */
  committed = "";
  #running = "";
  #leader = -1;
  /** The last reports at the latest change of the running servers or of their leader. */
  #reportsBefore: Raft[] = [];

  update(model: Room, state: RoomState): void {
    const { seats, running, leader } = model.groups[0]!;
    this.#followCommits(model, state);
    for (const { digest } of model.seats)
      if (digest?.program.number === model.own?.program.number) this.stage = Math.max(this.stage, digest?.stage ?? 0);
    if (this.stage === stages.begun && this.committed && closedLeader(model) !== undefined) this.stage = stages.missed;
    const isWhole = running.length === seats.length && leader >= 0;
    if (this.stage === stages.missed && isWhole && lagging(model, state).length === 0) this.stage = stages.caughtUp;
  }

  /** A command that a stopped server lacks may be older than its stop, and then proves nothing about the others. */
  #followCommits(model: Room, state: RoomState): void {
    const { running, leader } = model.groups[0]!,
      hasChanged = running.join() !== this.#running;
    if (hasChanged) this.committed = "";
    if (hasChanged || leader !== this.#leader || leader < 0)
      this.#reportsBefore = model.lastKnown.filter((raft) => raft !== undefined);
    this.#running = running.join();
    this.#leader = leader;
    const newest = appliedCommands(model, state).at(-1);
    if (newest && !this.#reportsBefore.some((raft) => newest.isAt(raft))) this.committed = newest.text;
  }
}

/** Returns a server that was the leader when it was closed or crashed. One that moves to another tab does not count. */
export function closedLeader({ seats, lastKnown }: Room): number | undefined {
  return [...seats.keys()].find((seat) => {
    const { up, digest } = seats[seat]!;
    return lastKnown[seat]?.leader && (up ? digest?.trouble : !digest?.extra);
  });
}

/** Returns the running servers that lack the leader's newest command. There must be a leader. */
export function lagging(model: Room, state: RoomState): number[] {
  const { running, leader } = model.groups[0]!,
    newest = appliedCommands(model, state).at(-1);
  return running.filter((seat) => {
    const raft = raftOf(state, seat)!,
      listsAllKeys = raft.database?.keys === raft.database?.latest?.length;
    return newest && (listsAllKeys ? !newest.isAt(raft) : isBehind(raft, raftOf(state, leader)));
  });
}
