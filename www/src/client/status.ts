// The part of a server's state that applications show to their users.

import type { Kept, MachineStatus, State } from "./api";

export type RoomStatus = Omit<MachineStatus, "ready" | "present">;

const conflict =
  "This room has two versions, because people used it while apart. Both are kept until somebody chooses one.";
const discarded = "Somebody chose another version of this room. This device keeps its own for a week.";
const withoutHost = "This room was continued without its host, whose changes may be missing here.";
const unreachable =
  "This device cannot reach the room. Check the network, and the browser's permissions for this site.";
const disconnected = "This page is not connected to the room. Reload it to try again.";

/** The sentences for the codes of problems and errors that need no further facts. */
const sentences: Record<string, string> = {
  alone: "This device finds nobody in the room. Wait for the others, or ask for a new invitation.",
  isolated: unreachable,
  joining: unreachable,
  link: "This invitation is damaged. Ask for it again, and copy all of it.",
  "other-cluster": "This browser's data does not match the room. Open the invitation in another browser.",
  outdated: "This page is out of date. Reload it.",
  removed: "This device was removed from the room.",
  signaling: unreachable,
  "slow-storage": "The browser's storage is not responding. Close this site's other tabs.",
  storage: "The browser cannot store this room. Free some space, allow this site to store data, and reload the page.",
};

/** Reports whether remove() has stopped the server. One that was dropped for its absence rejoins by itself. */
export const isRemoved = ({ problem, waiting }: State): boolean => problem === "removed" && !waiting?.helps;

/** Explains a wait, unless it may soon pass. state.reason has the details, in the terms of Raft. */
function explainWait(state: State): string {
  const { waiting, problem, role, signaling, voting } = state;
  if (!waiting || (waiting.helps && problem !== "signaling")) return "";
  if (problem in sentences || role === "stopped") return sentences[problem] ?? disconnected;
  if (signaling === "offline") return unreachable;
  const needsHost = voting.quorum === "host" && !state.withoutHost;
  return `This room is paused until ${needsHost ? "its host returns" : "more of its devices return"}.`;
}

function explain(state: State, replaced: Kept | null): string {
  if (state.conflicts.length > 0) return conflict;
  const latest = explainWait(state) || (replaced?.why === "discarded" ? discarded : "");
  return state.withoutHost ? `${latest} ${withoutHost}`.trim() : latest;
}

/** `state` is undefined until the server has started. */
export function roomStatus(state: State | undefined, replaced: Kept | null = null): RoomStatus {
  const { device = "", waiting = { missing: [], helps: true }, conflicts = [] } = state ?? {};
  return {
    waiting,
    stale: waiting !== null,
    conflicts,
    replaced,
    reason: state ? explain(state, replaced) : "",
    device,
  };
}

/** The fields that change when a server or a machine has stopped permanently, with the error if there is one. */
export const stoppedStatus = (why?: Error & { code?: string }): Pick<RoomStatus, "waiting" | "stale" | "reason"> => ({
  waiting: { missing: [], helps: false },
  stale: true,
  reason: sentences[why?.code ?? ""] ?? disconnected,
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
