// Keeps the page's address and its room in step, for <RoomProvider invitation>.
//
// An invitation is a fragment with a room and a key. Any other fragment belongs to the application and stays in the
// address. The history entry then remembers the invitation, so that Back and a reload still lead to the same room.

import type { TabRoom } from "./tab-room";

const stateKey = "tabraft";

/** Returns the invitation in a link or a fragment, without other fields, or "" if it has none. */
function invitationIn(link: string): string {
  const fields = new URLSearchParams(link.slice(link.indexOf("#") + 1));
  return fields.has("room") ? `room=${fields.get("room")}&key=${fields.get("key") ?? ""}` : "";
}

function currentInvitation(): string {
  const remembered = (history.state as Record<string, unknown> | null)?.[stateKey];
  return invitationIn(location.hash) || (typeof remembered === "string" ? remembered : "");
}

/** Returns the page's address, including its query, with the fragment of a room's link. */
export const addressOf = (link: string): string => `${location.href.split("#")[0]}#${invitationIn(link)}`;

export class Address {
  /** The invitation to join, or "" for this browser's own room. */
  #wanted = typeof location === "undefined" ? "" : currentInvitation();
  /** The invitations of that room, the latest last. A room has several after newLink(). */
  #known = [this.#wanted];
  #changed = () => {};

  /** `inherits` is false if the provider's options name the room for an address without an invitation. */
  constructor(
    private tab: TabRoom,
    inherits: boolean,
  ) {
    if (typeof location !== "undefined" && inherits) this.#wanted ||= tab.inherited();
  }

  readonly wanted = (): string => this.#wanted;

  readonly subscribe = (changed: () => void): (() => void) => {
    const events = ["hashchange", "popstate"];
    this.#changed = changed;
    this.tab.enter(this.#known.at(-1) || this.#wanted);
    for (const event of events) addEventListener(event, this.#follow);
    return () => events.forEach((event) => removeEventListener(event, this.#follow));
  };

  /** Takes the current link of the room that was joined for `wanted`, and writes it into the address. */
  joined(wanted: string, link: string): void {
    const invitation = invitationIn(link);
    if (wanted === this.#wanted && invitation && invitation !== this.#known.at(-1)) {
      this.#known.push(invitation);
      this.tab.enter(invitation);
    }
    this.#follow();
  }

  /** Goes to another room, in a new history entry. */
  open(link: string): void {
    history.pushState(null, "", addressOf(link));
    this.#follow();
  }

  readonly #follow = (): void => {
    const current = currentInvitation(),
      latest = this.#known.at(-1)!;
    if (current && !this.#known.includes(current)) {
      [this.#wanted, this.#known] = [current, [current]];
      this.tab.enter(current);
      this.#changed();
    } else if (latest && (current !== latest || !location.hash)) {
      if (!location.hash || invitationIn(location.hash)) history.replaceState(history.state, "", addressOf(latest));
      else history.replaceState({ ...history.state, [stateKey]: latest }, "");
    }
  };
}
