// Switching rooms. The page remembers the previous room, so that starting a new one loses nothing. It also
// remembers where the user was a guest, because an address without a room always opens the user's own.

import type { State } from "../client/api";
import { isClassRoom } from "../membership/teacher-room";
import { forget, remember, rememberedAs } from "../platform/web-storage";
import { linkFields } from "../ui/link";

const key = "tabraft.left";
/** The room that a page with #new takes the user away from. */
const lastKey = "tabraft.last";
/** The last room in which the user was a guest. */
const joinedKey = "tabraft.joined";

type Room = Pick<State["room"], "name" | "link">;

/** Moves this tab into a new room. */
export function openNewRoom(from: Room | undefined): void {
  if (from?.link) noteRoom(from);
  location.hash = "new";
}

/** Records the room that the user is in. */
export function noteRoom({ name, link }: Room): void {
  remember(lastKey, JSON.stringify({ name, link }));
}

/** Remembers the previous room if the page's address creates a new one, however the user has come to that address. */
export function noteNewRoom(): void {
  const last = rememberedAs<Partial<Room>>(lastKey, {}),
    isNew = linkFields(location.hash).get("new") === "";
  if (!isNew || !last.link) return;
  leave(last as Room);
  forget(joinedKey); // only one way back is offered, and nobody else may have the link of the user's own room
}

/** Records the room if it has admitted the user as a guest. A teacher returns to a class's room from the class page. */
export function noteJoinedRoom({ room, role }: Pick<State, "room" | "role">): void {
  if (!room.guest || role === "joining" || role === "stopped" || isClassRoom(room)) return;
  remember(joinedKey, JSON.stringify({ name: room.name, link: room.link }));
}

/** Returns the last room in which the user was a guest, if the page was opened with an empty fragment. */
export function joinedRoom(fragment: string): Room | undefined {
  const joined = rememberedAs<Partial<Room>>(joinedKey, {});
  return fragment === "" && joined.link ? (joined as Room) : undefined;
}

/** Moves this tab into another room. */
export function enter({ link }: Room): void {
  location.hash = new URL(link).hash;
}

/** Returns the room that the user was in before the current room, if any. */
export function leftRoom({ name, guest }: State["room"]): Room | undefined {
  const left = rememberedAs<Partial<Room>>(key, {});
  return left.link && left.name !== name && !guest ? (left as Room) : undefined;
}

/** Returns to the previous room. If the current room holds any data, it is remembered as the new previous room. */
export function goBack(to: Room, present: Room, isUsed: boolean): void {
  if (isUsed) leave(present);
  else remember(key, "");
  enter(to);
}

function leave({ name, link }: Room): void {
  remember(key, JSON.stringify({ name, link }));
}
