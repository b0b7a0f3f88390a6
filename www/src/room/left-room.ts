// People may begin anew in another room at any time, since the page keeps a way back to the room that
// they left.

import type { State } from "../client/api";
import { remember, remembered, rememberedAs } from "../client/web-storage";

const key = "tabraft.left",
  classKey = "tabraft.classroom";

/** The name of the teacher's window, to which the room of a class leads back. */
export const classPage = "tabraft-class";

type Room = Pick<State["room"], "name" | "link">;

/** Moves this tab into a new room. */
export function beginAnew(from: Room | undefined): void {
  if (from?.link) leave(from);
  location.hash = "new";
}

/** Returns the room that was left for the present one, if there is one. */
export function leftRoom({ name, guest }: State["room"]): Room | undefined {
  const left = rememberedAs<Partial<Room>>(key, {});
  return left.link && left.name !== name && !guest ? (left as Room) : undefined;
}

/** Notes that this browser's class is in a room. */
export function noteClassRoom({ name }: Pick<Room, "name">): void {
  remember(classKey, name);
}

/** Reports whether this browser's teacher has taken a class into a room. */
export function isClassRoom({ name, guest }: State["room"]): boolean {
  return guest && remembered(classKey) === name;
}

/** Moves this tab back into the room that was left. The present one is worth a way back if something is
 * stored in it. */
export function goBack(to: Room, present: Room, isUsed: boolean): void {
  if (isUsed) leave(present);
  else remember(key, "");
  location.hash = new URL(to.link).hash;
}

function leave({ name, link }: Room): void {
  remember(key, JSON.stringify({ name, link }));
}
