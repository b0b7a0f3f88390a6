// Which notices about archived servers were dismissed. The tabs of a browser share this, but may show different ones.

import { remember, remembered } from "../platform/web-storage";

/** The storage key of the archived servers' IDs, with spaces between them. */
const key = "tabraft.kept";
const maxRemembered = 32;

function dismissed(): string[] {
  return remembered(key)?.split(" ") ?? [];
}

export function isNoticeDismissed(id: string): boolean {
  return dismissed().includes(id);
}

export function dismissNotice(id: string): void {
  remember(key, [...dismissed(), id].slice(-maxRemembered).join(" "));
}
