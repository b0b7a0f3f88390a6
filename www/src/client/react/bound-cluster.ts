// The `cluster` of hooks below <RoomProvider invitation>. Its calls go where their bindings say: see binding.ts.

import type { Definition, Machine, Tabraft } from "tabraft";
import type { Group } from "./binding";
import { hasLeft } from "./dispatch";
import { hold, isOpen } from "./resources";
import type { RoomSource } from "./sources";

type Methods = Record<string, (...args: unknown[]) => unknown>;

/** `source` is the room of `cluster`, and `isObsolete` reports whether the address names another. */
export function boundCluster(cluster: Tabraft, source: RoomSource, group: Group, isObsolete: () => boolean): Tabraft {
  const { key } = source;
  let wasCalledBeforeMount = false;

  /** A call before the mount may come from a suspended part of the old page, so the object then stays in its room. */
  function target(): RoomSource | undefined {
    if (group.members.size === 0) {
      wasCalledBeforeMount = true;
      return isObsolete() ? undefined : source;
    }
    const room = group.target();
    return wasCalledBeforeMount && room?.key !== key ? undefined : room;
  }

  /** Calls a method. In another room than that of `cluster`, the result is always a promise. */
  function call(name: string, args: unknown[]): unknown {
    const room = target(),
      callOn = (joined: object) => (joined as Methods)[name]!(...args);
    if (room?.key === key) return callOn(cluster);
    const isUnmounted = [...group.members].every((member) => member.isUnmounted);
    if (!room || (isUnmounted && !isOpen(room))) return Promise.reject(hasLeft());
    const { handle, release } = hold(room);
    return handle.joined.then(callOn).finally(release);
  }

  /** Calls a method that returns a function to stop it. */
  function start(name: string, args: unknown[]): () => void {
    const started = call(name, args) as (() => void) | Promise<() => void>;
    if (typeof started === "function") return started;
    const stopping = started.catch(() => undefined);
    return () => void stopping.then((stop) => stop?.());
  }

  /** A machine cannot wait for another room, so it belongs to that of `cluster`. */
  function machine<S, A>(name: string, definition: Definition<S, A>): Machine<S, A> {
    const opened = cluster.machine(name, definition),
      { dispatch } = opened,
      mayWrite = () => target()?.key === key;
    if (!mayWrite()) opened.close();
    return Object.assign(opened, {
      dispatch: (action: A) => (mayWrite() ? dispatch(action) : Promise.reject(hasLeft())),
    });
  }

  const methods = Object.keys(cluster).map((name) => [name, (...args: unknown[]) => call(name, args)]);
  return {
    ...(Object.fromEntries(methods) as Tabraft),
    watch: (...args: unknown[]) => start("watch", args),
    lead: (...args) => start("lead", args),
    machine,
    state: cluster.state,
    on: cluster.on,
    leave: cluster.leave,
  };
}
