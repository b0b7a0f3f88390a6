// Adds servers to the room, through another tab or an invitation link.

import { live } from "./live";

/** The URL that joins this room. */
export function invitation(): string {
  return live.state?.room.link || location.href;
}

/**
 * Opens another tab in this room. noopener lets the browser give the new tab its own process, so that the tabs crash
 * independently.
 */
export function openAnotherTab(): void {
  window.open(invitation(), "_blank", "noopener");
}
