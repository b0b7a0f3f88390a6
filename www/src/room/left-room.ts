// Switching rooms. The page remembers the previous room, so that starting a new one loses nothing.

import type { State } from "../client/api";
import { remember, rememberedAs } from "../platform/web-storage";
import { linkFields } from "../ui/link";

const key = "tabraft.left";
/** The room that a page with #new takes the user away from. */
const lastKey = "tabraft.last";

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
  if (isNew && last.link) leave(last as Room);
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
  location.hash = new URL(to.link).hash;
}

function leave({ name, link }: Room): void {
  remember(key, JSON.stringify({ name, link }));
}
