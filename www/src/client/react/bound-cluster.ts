// The `cluster` of a hook below <RoomProvider invitation>. Its calls go where the hook's binding says: see binding.ts.

import type { Definition, Machine, Tabraft } from "tabraft";
import type { Binding } from "./binding";
import { hasLeft } from "./dispatch";
import { hold, isOpen } from "./resources";

type Methods = Record<string, (...args: unknown[]) => unknown>;

/** `key` is that of the room of `cluster`. */
export function boundCluster(cluster: Tabraft, key: string, binding: Binding): Tabraft {
  /** Calls a method. In another room than that of `cluster`, the result is always a promise. */
  function call(name: string, args: unknown[]): unknown {
    const room = binding.target(),
      callOn = (target: object) => (target as Methods)[name]!(...args);
    if (room?.key === key) return callOn(cluster);
    if (!room || (binding.isUnmounted && !isOpen(room))) return Promise.reject(hasLeft());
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
      mayWrite = () => binding.target()?.key === key;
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
