// The part of a server's state that applications show to their users.

import type { Kept, MachineStatus, State } from "./api";

export type RoomStatus = Omit<MachineStatus, "ready" | "present">;

const discarded = "Somebody chose another version of this room. This device keeps its own for a week.";

/** `state` is undefined until the server has started. */
export function roomStatus(state: State | undefined, replaced: Kept | null = null): RoomStatus {
  const { device = "", waiting = { missing: [], helps: true }, reason = "", conflicts = [] } = state ?? {};
  return {
    waiting,
    stale: waiting !== null,
    conflicts,
    replaced,
    reason: waiting || conflicts.length > 0 ? reason : replaced?.why === "discarded" ? discarded : "",
    device,
  };
}

/** The fields that change when a server or a machine has stopped permanently. */
export const stoppedStatus = ({ message }: { message: string }): Pick<RoomStatus, "waiting" | "stale" | "reason"> => ({
  waiting: { missing: [], helps: false },
  stale: true,
  reason: message,
});

/** Detects from a page's states that another history has taken the place of the one that it showed. */
export class Replacements {
  /** The archive of the history that was replaced last. */
  last: Kept | null = null;
  #shown: State | undefined;

  /** Returns true if `last` has changed. */
  update(state: State): boolean {
    const shown = this.#shown,
      archive = state.kept?.find(({ id }) => id === shown?.id),
      isMember = state.role !== "joining" && state.role !== "stopped";
    // A server that was removed usually rejoins the same history.
    const isReplaced =
      archive !== undefined &&
      (["replaced", "discarded", "founded"].includes(archive.why) || (isMember && state.cluster !== shown!.cluster));
    if (isReplaced) [this.last, this.#shown] = [archive, undefined];
    if (isMember) this.#shown = state;
    return isReplaced;
  }
}
