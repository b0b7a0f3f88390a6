// Where <RoomProvider invitation> stores rooms: see react/tab-room.ts. This is a file of its own, so that join() and
// deleteRoom() can forget a room without containing the rest.

import { forget, remembered, rememberedInTab, rememberInTab } from "../platform/web-storage";

export const keysOf = (storage: string): { tab: string; clicks: string; obsolete: string } => ({
  /** In sessionStorage: the tab's room. */
  tab: `tabraft/tab's room/${storage}`,
  /** In localStorage: the rooms of the latest clicks. */
  clicks: `tabraft/clicks/${storage}`,
  /** In localStorage: the room that an older page opened last. It contains a key, so it is only ever deleted. */
  obsolete: `tabraft/last room/${storage}`,
});

/** Keeps links from leading to the room of this name. */
export function forgetRoom(storage: string, name: string): void {
  const { tab, clicks, obsolete } = keysOf(storage),
    namesRoom = (stored?: string | null) => stored?.includes(`room=${name}&`);
  if (namesRoom(rememberedInTab()[tab])) rememberInTab(tab, "");
  for (const key of [clicks, obsolete]) if (namesRoom(remembered(key))) forget(key);
}
