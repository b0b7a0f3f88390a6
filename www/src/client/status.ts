// The part of a server's state that applications show to their users.

import type { Kept, MachineStatus, State } from "./api";

export type RoomStatus = Omit<MachineStatus, "ready" | "present">;

const conflict =
  "This room has two versions, because people used it while apart. Both are kept until somebody chooses one.";
const discarded = "Somebody chose another version of this room. This device keeps its own for a week.";
const withoutHost = "This room was continued without its host, whose changes may be missing here.";
const needsInvitation = "You need an invitation to open this room.";
const outdated = "This page is out of date. Reload it.";
const cannotStore =
  "The browser cannot store this room. Free some space, allow this site to store data, and reload the page.";
const slowStorage = "The browser's storage is not responding. Close this site's other tabs.";

// The sentences for everything that is not listed below. They must claim no cause.
const cannotWork = "This device cannot take part in the room at the moment. It keeps trying.";
const hasStopped = "This page has stopped. Reload it to try again.";

/** The sentences for the codes of problems and errors that need no further facts. */
const byCode: Record<string, string> = {
  diverged: "This page no longer shows the same as the others. Reload it.",
  isolated: "This device has been cut off from the room.",
  link: "This invitation is damaged. Ask for it again, and copy all of it.",
  "other-cluster": "This browser's data does not match the room. Open the invitation in another browser.",
  outdated,
  removed: "This device was removed from the room.",
  "slow-storage": slowStorage,
  storage: "The browser's storage has failed. Reload the page.",
};

/** The sentences for the failures of storage whose cause is known. Others may pass, as an UnknownError often does. */
const byStorageCause: Record<string, string> = {
  busy: slowStorage,
  cleared: "This site's data was deleted from the browser. Reload the page.",
  closed: "The browser has closed this page's storage. Reload the page.",
  denied: cannotStore,
  full: cannotStore,
  newer: outdated,
};

/** The sentences for state.cause. */
const byCause: Record<NonNullable<State["cause"]>, string> = {
  alone: "This device finds nobody who can let it into the room. Wait for the others, or ask for a new invitation.",
  disconnected: "This device has no connection to the others at the moment. It keeps trying.",
  network: "This device cannot reach the room. Check the network, and the browser's permissions for this site.",
  "other-tab": "Another tab of this browser seems to be holding up the room. Close this site's other tabs.",
  paused: "This room is paused until more of its devices return.",
};

/** Reports whether remove() has stopped the server. One that was dropped for its absence rejoins by itself. */
export const isRemoved = ({ problem, waiting }: State): boolean => problem === "removed" && !waiting?.helps;

/** Explains why the page is apart from its room, unless that may soon pass. state.reason has the details. */
function explainWait(state: State): string {
  const { waiting, problem, cause, role, voting } = state,
    isLasting = waiting !== null && !waiting.helps;
  if (isLasting && role === "stopped") return byStorageCause[state.storage.cause] ?? byCode[problem] ?? hasStopped;
  if (isLasting && problem in byCode) return byCode[problem]!;
  const needsHost = voting.quorum === "host" && !state.withoutHost;
  if (cause === "paused" && needsHost) return "This room is paused until its host returns.";
  if (cause === "network" && !waiting) return "This device cannot reach the others. Check the network.";
  if (cause) return byCause[cause];
  const isRejected = waiting !== null && problem === "signaling";
  return isLasting || isRejected ? cannotWork : "";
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

/** The `cause` of join()'s error in a browser that has no key for the room. */
export const noInvitation = "no invitation";

/** Explains the error that has stopped a server or a machine, or with which join() has failed. */
function explainError({ code = "", cause }: Error & { code?: string }): string | undefined {
  if (cause === noInvitation) return needsInvitation;
  return (code === "storage" ? byStorageCause[String(cause)] : undefined) ?? byCode[code];
}

/** The fields that change when a server or a machine has stopped permanently, with the error if there is one. */
export const stoppedStatus = (why?: Error & { code?: string }): Pick<RoomStatus, "waiting" | "stale" | "reason"> => ({
  waiting: { missing: [], helps: false },
  stale: true,
  reason: (why && explainError(why)) ?? hasStopped,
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
    if (isReplaced) {
      // If the server was an outdated copy of a discarded archive, that archive is listed before the server's own.
      this.last = state.kept.find((kept) => kept === archive || kept.why === "discarded")!;
      this.#shown = undefined;
    }
    if (isMember) this.#shown = state;
    return isReplaced;
  }
}
