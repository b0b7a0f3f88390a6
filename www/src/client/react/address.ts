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

function rememberedInvitation(): string {
  const remembered = (history.state as Record<string, unknown> | null)?.[stateKey];
  return typeof remembered === "string" ? remembered : "";
}

const currentInvitation = (): string =>
  typeof location === "undefined" ? "" : invitationIn(location.hash) || rememberedInvitation();

const currentPage = (): string => location.href.split("#")[0]!;

/** Returns the page's address, including its query, with the fragment of a room's link. */
export const addressOf = (link: string): string => `${currentPage()}#${invitationIn(link)}`;

const entryChange = "currententrychange";
let entryChanges: EventTarget | undefined;

/**
 * Returns an object that has the event `entryChange` after each pushState() and replaceState(). Without the Navigation
 * API, it wraps those methods. The wrappers stay, because a router may have wrapped them in turn.
 */
function historyEvents(): EventTarget {
  const { navigation } = globalThis as { navigation?: EventTarget & { currentEntry?: unknown } };
  if (navigation?.currentEntry) return navigation; // without the API, this may be an element with that id
  if (entryChanges) return entryChanges;
  const events = (entryChanges = new EventTarget());
  for (const method of ["pushState", "replaceState"] as const) {
    const original = history[method].bind(history);
    history[method] = (...args) => {
      original(...args);
      events.dispatchEvent(new Event(entryChange));
    };
  }
  return events;
}

export class Address {
  /** Whether the last change of rooms also changed the path or the query, so that a router shows another page. */
  hasChangedPage = false;
  /** The invitation to join, or "" for this browser's own room. */
  #wanted = currentInvitation();
  /** The invitations of that room, the latest last. A room has several after newLink(). */
  #known = [this.#wanted];
  #page = "";
  #renderNow = () => {};

  /**
   * `inherits` is false if the provider's options name the room for an address without an invitation. `renderSoon`
   * renders the provider in a transition.
   */
  constructor(
    private tab: TabRoom,
    inherits: boolean,
    private renderSoon: () => void,
  ) {
    if (typeof location !== "undefined" && inherits) this.#wanted ||= tab.inherited();
  }

  /** Returns the invitation to join for the address as it is now. It changes nothing, so rendering may call it. */
  readonly wanted = (): string => {
    const current = currentInvitation();
    return current && !this.#known.includes(current) ? current : this.#wanted;
  };

  readonly subscribe = (changed: () => void): (() => void) => {
    let timer: ReturnType<typeof setTimeout>;
    const onEntry = () => {
      this.#read();
      // A router's listener for popstate is still to come, and Next.js reloads the page if it finds our state.
      clearTimeout(timer);
      timer = setTimeout(() => this.#write());
    };
    const onFragment = () => {
      // Next.js does not notice a new fragment, and would later restore the old one. But it does notice this call.
      history.replaceState(history.state, "", location.href);
      this.#write();
      this.follow();
    };
    const listeners = [
      [historyEvents(), entryChange, onEntry],
      [window, "popstate", onEntry],
      [window, "hashchange", onFragment],
    ] as const;
    this.#renderNow = changed;
    this.#read();
    this.tab.enter(this.#known.at(-1) || this.#wanted);
    for (const [target, event, listener] of listeners) target.addEventListener(event, listener);
    return () => {
      clearTimeout(timer);
      for (const [target, event, listener] of listeners) target.removeEventListener(event, listener);
    };
  };

  /** Renders the provider before the next paint, if the address names another room. */
  follow(): void {
    this.#read();
    this.#renderNow();
  }

  /** Takes the current link of the room that was joined for `wanted`, and writes it into the address. */
  joined(wanted: string, link: string): void {
    const invitation = invitationIn(link);
    this.#read();
    if (wanted === this.#wanted && invitation && invitation !== this.#known.at(-1)) {
      this.#known.push(invitation);
      this.tab.enter(invitation);
    }
    this.#write();
  }

  /** Goes to another room, in a new history entry. Unlike pushState(), this tells every router. */
  open(link: string): void {
    location.assign(addressOf(link));
    this.follow();
  }

  /** Switches to the room that the address names. */
  #read(): void {
    const wanted = this.wanted(),
      previousPage = this.#page;
    this.#page = currentPage();
    if (wanted === this.#wanted) return;
    [this.#wanted, this.#known] = [wanted, [wanted]];
    this.hasChangedPage = this.#page !== previousPage;
    this.tab.enter(wanted);
    // Routers render in a transition. Joining it keeps the old page from running its effects in the new room. The
    // microtask is for Next.js, which changes the address at a point where React allows no updates.
    queueMicrotask(this.renderSoon);
  }

  /** Puts the room's latest invitation into the address, or into the history entry. */
  #write(): void {
    this.#read();
    const latest = this.#known.at(-1),
      shown = invitationIn(location.hash),
      remembered = rememberedInvitation(),
      isApplications = location.hash !== "" && shown === "";
    if (!latest) return;
    // An entry may also have an invitation that a router has copied from the previous entry.
    if ((isApplications || remembered) && remembered !== latest) {
      history.replaceState({ ...history.state, [stateKey]: latest }, "");
    }
    if (!isApplications && shown !== latest) history.replaceState(history.state, "", addressOf(latest));
  }
}
