// Tells the browser's other tabs that this tab's server has crashed. To Raft, a crashed server looks like a closed one.
// But a new tab cannot bring it back, because its own tab still holds its storage.
//
// The sign is a Web Lock, which ends together with the tab. A page without HTTPS has no locks, and knows of no crash.

import type { State } from "../client/api";
import { isAway } from "../ui/labels";

const lockPrefix = "tabraft/crashed/";

/** Releases this tab's lock. It is undefined unless this tab's server has crashed. */
let release: (() => void) | undefined;

/** Call it with each state of this tab's server. */
export function announceCrash({ id, problem }: State): void {
  if (problem !== "crashed") {
    release?.();
    release = undefined;
  } else if (!release) {
    const restarted = new Promise<void>((resolve) => (release = resolve));
    navigator.locks?.request(lockPrefix + id, () => restarted).catch(() => {});
  }
}

/** Returns the IDs of the members that have crashed in another tab of this browser. */
export async function crashedServers({ members }: State): Promise<string[]> {
  const absent = members.filter(isAway).map(({ id }) => id);
  if (absent.length === 0) return [];
  const locks = await navigator.locks?.query().catch(() => undefined);
  return absent.filter((id) => locks?.held?.some(({ name }) => name === lockPrefix + id));
}
