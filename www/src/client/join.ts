// Lets several parts of a page join one cluster. They share the page's server: two servers of one
// page would count as two voters, and fall together.

import type { Tabraft } from "./api";

/** What join() was asked for. fragment names the room as an invitation does, or is "" for the room
 * used last. */
interface Asked {
  fragment: string;
  storage: string;
}

/** A server of this page. users is how many calls of join() have not been followed by one of
 * leave(). */
interface Shared extends Asked {
  cluster: Promise<Tabraft>;
  room: () => string;
  users: number;
}

const all = new Set<Shared>();

/** Resolves when the servers that were left last have ended. They keep their stored data until
 * then. */
let ended: Promise<unknown> = Promise.resolve();

/** Returns the page's cluster for what was asked. If the page has none, begin starts a server for
 * it. */
export async function share(asked: Asked, begin: () => Promise<Tabraft>): Promise<Tabraft> {
  const { fragment, storage } = asked;
  let shared = [...all].find((s) => s.storage === storage && (s.fragment === fragment || s.room() === fragment));
  if (!shared) {
    shared = {
      ...asked,
      users: 0,
      room: () => fragment,
      cluster: ended.then(begin).then((cluster) => counted(shared!, cluster)),
    };
    all.add(shared);
    shared.cluster.catch(() => all.delete(shared!));
  }
  shared.users++;
  return shared.cluster;
}

/** Lets leave() end the server only when all its users have left. */
function counted(shared: Shared, cluster: Tabraft): Tabraft {
  const leave = cluster.leave.bind(cluster);
  shared.room = () => cluster.state().room.link.split("#")[1] ?? "";
  cluster.on("end", () => all.delete(shared));
  cluster.leave = async () => {
    shared.users--;
    // React takes parts out of a page and puts them in again within one task.
    await new Promise((resolve) => setTimeout(resolve));
    if (shared.users > 0 || !all.delete(shared)) return;
    const left = leave();
    ended = left.catch(() => {});
    await left;
  };
  return cluster;
}
