// Lets several components of a page join one cluster. They share one server, because two servers in a page would
// count as two voters but always fail together.

import type { Tabraft } from "./api";
import { failure } from "./store";

/**
 * The arguments of join(). `fragment` names the room as in an invite link, or is "" for the most recently used room.
 */
interface JoinArguments {
  fragment: string;
  storage: string;
  /** The options that cannot change while a server runs, as the caller passed them. */
  given?: Record<string, string | undefined>;
  /** The default values of the options that the caller omitted. */
  defaults?: Record<string, string | undefined>;
}

/** The fragment that creates a room. The new room becomes the most recently used one. */
export const newRoom = "#new";

/** A server that the page's components share. `users` counts the calls of join() that have no matching leave() yet. */
interface SharedServer extends JoinArguments {
  cluster: Promise<Tabraft>;
  room: () => string;
  /** Whether this browser created the room. False until the server runs. */
  isOwn?: boolean;
  users: number;
}

const all = new Set<SharedServer>();

/** Resolves when the last server that leave() stopped has released its storage. */
let ended: Promise<unknown> = Promise.resolve();

const nextTask = () => new Promise((resolve) => setTimeout(resolve));

/** Resolves when all leave() calls of this task have finished, including those in React's effects. */
export async function afterLeaving(): Promise<void> {
  await nextTask();
  await nextTask(); // leave() itself waits for one task
  await ended;
}

function findServer({ fragment, storage }: JoinArguments): SharedServer | undefined {
  if (fragment === newRoom) return undefined;
  const isAsked = (s: SharedServer) =>
    s.fragment === fragment || s.room() === fragment || (fragment === "" && s.fragment === newRoom);
  const servers = [...all].reverse().filter((s) => s.storage === storage);
  return servers.find(isAsked) ?? servers.find((s) => fragment === "" && s.isOwn);
}

/** Returns an error if a call's options conflict with those of the server that is already running. */
function conflictOf(args: JoinArguments): Error | undefined {
  const shared = findServer(args);
  for (const [name, value] of Object.entries(args.given ?? {})) {
    const running = shared?.given?.[name] ?? shared?.defaults?.[name];
    if (!shared || value === undefined || value === running) continue;
    // The values are not shown, because the address of a broker may contain a password.
    const how = running ? "with another" : "without";
    return failure(
      "invalid",
      `This page has already joined the room ${how} \`${name}\`. ` +
        "Pass the same options to every join(), or call leave() first.",
    );
  }
  return undefined;
}

/** Returns the page's cluster for these arguments, calling begin to start a server if there is none. */
export async function shareCluster(args: JoinArguments, begin: () => Promise<Tabraft>): Promise<Tabraft> {
  if (conflictOf(args)) await afterLeaving(); // a component may be changing its options
  const conflict = conflictOf(args);
  if (conflict) throw conflict;
  let shared = findServer(args);
  if (!shared) {
    shared = {
      ...args,
      users: 0,
      room: () => args.fragment,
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
  shared.isOwn = !cluster.state().room.guest;
  cluster.on("end", () => all.delete(shared));
  cluster.leave = async () => {
    shared.users--;
    // React may unmount and remount a component within one task.
    await nextTask();
    if (shared.users > 0 || !all.delete(shared)) return;
    const left = leave();
    ended = left.catch(() => {});
    await left;
  };
  return cluster;
}
