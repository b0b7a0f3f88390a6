// The keys with which join({ room }) opens a room by its name. localStorage has one for each room that this browser has
// created, or has opened by its name. Keys that a program passes are never stored, so they stay under its control.

import type { State, Tabraft } from "./api";
import { forget, remember, rememberedAs } from "../platform/web-storage";

interface RememberedKey {
  key?: string;
  /** False while the key may be that of a wrong invitation. */
  hasWorked?: boolean;
}

const itemOf = (storage: string, name: string) => `tabraft/key/${storage}/${name}`;
const read = (item: string) => rememberedAs<RememberedKey>(item, {});
const write = (item: string, value: RememberedKey) => remember(item, JSON.stringify(value));
const fieldsOf = (link: string) => new URLSearchParams(link.split("#")[1]);

/** Returns a room's key from an invitation in the page's address, even a damaged one, or else the remembered key. */
export function findKey(storage: string, name: string): string | undefined {
  const invitation = fieldsOf(location.href),
    item = itemOf(storage, name),
    known = read(item).key;
  if (invitation.get("room") !== name) return known;
  const key = invitation.get("key") ?? "";
  if (known === undefined) write(item, { key }); // a login may follow before the page has joined
  return key;
}

const followed = new WeakSet<Tabraft>();

/** Remembers the key of a cluster's room, now and after each rotation. */
export function followKey(storage: string, cluster: Tabraft, isOwnRoom: boolean): void {
  if (followed.has(cluster)) return;
  followed.add(cluster);
  let last: RememberedKey = {};
  const update = (state: State) => {
    const key = fieldsOf(state.room.link).get("key");
    if (!key) return;
    const isRotated = last.key !== undefined && key !== last.key,
      hasWorked = isOwnRoom || isRotated || last.hasWorked || hasMetTheRoom(state);
    if (key === last.key && hasWorked === last.hasWorked) return;
    last = { key, hasWorked };
    const item = itemOf(storage, state.room.name);
    if (hasWorked || !read(item).hasWorked) write(item, last);
  };
  cluster.on("state", update);
  update(cluster.state());
}

/** A leader alone proves nothing, because a browser that has the only vote leads whatever its key is. */
function hasMetTheRoom({ waiting, members, device }: State): boolean {
  return !waiting && members.some((member) => member.reachable && member.device !== "" && member.device !== device);
}

/** Forgets a key that findKey() has stored, and that has turned out to be damaged. */
export function forgetDamagedKey(storage: string, name: string, key: string): void {
  if (read(itemOf(storage, name)).key === key) forgetKey(storage, name);
}

export function forgetKey(storage: string, name: string): void {
  forget(itemOf(storage, name));
}
