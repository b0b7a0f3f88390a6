// Lets several components of a page join one cluster. They share one server, because two servers in a page would
// count as two voters but always fail together.

import type { Tabraft } from "./api";

/** The arguments of join(). fragment names the room as in an invite link, or is "" for the room used last. */
interface JoinArguments {
  fragment: string;
  storage: string;
}

/** A server that the page's components share. `users` counts the calls of join() that have no matching leave() yet. */
interface SharedServer extends JoinArguments {
  cluster: Promise<Tabraft>;
  room: () => string;
  users: number;
}

const all = new Set<SharedServer>();

/** Resolves when the server on which leave() was called last has stopped, and so has released its storage. */
let ended: Promise<unknown> = Promise.resolve();

/** Returns the page's cluster for these arguments, calling begin to start a server if there is none. */
export async function shareCluster(args: JoinArguments, begin: () => Promise<Tabraft>): Promise<Tabraft> {
  const { fragment, storage } = args;
  let shared = [...all].find((s) => s.storage === storage && (s.fragment === fragment || s.room() === fragment));
  if (!shared) {
    shared = {
      ...args,
      users: 0,
      room: () => fragment,
      cluster: ended.then(begin).then((cluster) => refCounted(shared!, cluster)),
    };
    all.add(shared);
    shared.cluster.catch(() => all.delete(shared!));
  }
  shared.users++;
  return shared.cluster;
}

/** Makes leave() reference-counted. */
function refCounted(shared: SharedServer, cluster: Tabraft): Tabraft {
  const leave = cluster.leave.bind(cluster);
  shared.room = () => cluster.state().room.link.split("#")[1] ?? "";
  cluster.on("end", () => all.delete(shared));
  cluster.leave = async () => {
    shared.users--;
    // React may unmount and remount a component within one task.
    await new Promise((resolve) => setTimeout(resolve));
    if (shared.users > 0 || !all.delete(shared)) return;
    const left = leave();
    ended = left.catch(() => {});
    await left;
  };
  return cluster;
}
