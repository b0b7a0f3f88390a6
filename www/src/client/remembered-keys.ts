// The keys with which join({ room }) opens a room by its name. localStorage has one for each room that this browser has
// created, or has opened by its name. Keys that a program passes are never stored, so they stay under its control.
//
// localStorage can be full, and loses its latest writes in a crash. The creator of a room has no invitation to fall
// back on, so its key is also looked up in the storage's own record of the room.

import type { State, Tabraft } from "./api";
import { readDatabase, resultOf } from "./storage-database";
import { failure } from "./store";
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

/** Finds a room's key in an invitation in the page's address, even a damaged one, or else in the browser. */
export async function findKey(storage: string, name: string): Promise<string | undefined> {
  const invitation = fieldsOf(location.href),
    item = itemOf(storage, name),
    known = read(item);
  if (invitation.get("room") === name) {
    const key = invitation.get("key") ?? "";
    if (known.key === undefined) write(item, { key }); // a login may follow before the page has joined
    return key;
  }
  if (known.hasWorked) return known.key;
  return (await keyOfOwnRoom(storage, name)) ?? known.key;
}

/** The fields of Room in wasm/internal/disk/rooms_js.go that tell an application's own rooms. */
interface StoredRoom {
  link?: string;
  made?: boolean;
  firstPage?: boolean;
}

/** How long another tab may block the database, in milliseconds. */
const busyTimeout = 30_000;

/** Finds the key of a room that the application has created in this browser. */
async function keyOfOwnRoom(storage: string, name: string): Promise<string | undefined> {
  const unreadable = (cause: string, why: unknown) =>
    Object.assign(failure("storage", `The browser's storage cannot be read for the room's key: ${why}`), { cause });
  const rooms = await new Promise<StoredRoom[] | undefined>((resolve, reject) => {
    const timer = setTimeout(() => reject(unreadable("busy", "close this site's other tabs")), busyTimeout);
    readDatabase(storage, (database) => resultOf(database.transaction("rooms").objectStore("rooms").getAll()))
      .then(resolve, (error: unknown) => reject(unreadable("other", error)))
      .finally(() => clearTimeout(timer));
  });
  const links = (rooms ?? []).filter(({ made, firstPage }) => made && !firstPage).map(({ link = "" }) => link);
  const fields = links.map((link) => new URLSearchParams(link.replace("#", "")));
  return fields.find((link) => link.get("room") === name)?.get("key") ?? undefined;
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
  // Earlier releases have stored invitations in these items, which nothing reads anymore.
  forget(`tabraft/clicks/${storage}`);
  forget(`tabraft/last room/${storage}`);
}
