// Adds servers to the room, through another tab or an invitation link.

import type { Member, State } from "../client/api";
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

/** Reports whether a new tab may bring an absent member back. It cannot if the member is stored in another browser. */
export function mayReopen(member: Member, { device, role }: State): boolean {
  return !member.self && role !== "stopped" && (member.device === "" || member.device === device);
}
