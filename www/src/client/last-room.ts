// The room that <RoomProvider invitation> opens at an address without an invitation. It is stored as the fields of an
// invitation, or as "" for join()'s own default, which is the last used room that this browser created.

import type { State } from "./api";
import { remember, remembered } from "./web-storage";

const keyOf = (storage = "tabraft") => `tabraft/last room/${storage}`;

export const lastRoom = (storage: string | undefined): string => remembered(keyOf(storage)) ?? "";

export function setLastRoom(storage: string | undefined, { guest, link }: State["room"]): void {
  remember(keyOf(storage), guest ? link.split("#")[1]! : "");
}

/** Keeps a room from being reopened. Only a new room is sure to differ from one that this browser created. */
export function forgetRoom(storage: string | undefined, name: string | null, isOwn = false): void {
  const last = lastRoom(storage);
  if (last ? new URLSearchParams(last).get("room") === name : isOwn) remember(keyOf(storage), isOwn ? "room=new" : "");
}
