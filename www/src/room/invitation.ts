// Brings more servers into the room: another tab in this browser, or a link for other people.

import { live } from "./live";

/** The address that leads into this room. */
export function invitation(): string {
  return live.state?.room.link || location.href;
}

/** Opens one more tab in this room. If the browser allows it, the tab gets a process of its own, so
 * that a crash ends only one of them. */
export function openAnotherTab(): void {
  window.open(invitation(), "_blank", "noopener");
}
