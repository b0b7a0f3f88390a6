// The dispatch function of useMachine().

import type { Definition } from "tabraft";
import { failure } from "../store";
import type { Binding } from "./binding";
import { hold, isOpen, type Handle, type Source } from "./resources";
import { machineSource } from "./sources";

/**
 * For each machine's name: resolves when all actions so far have reached their machines. Hooks whose options differ may
 * join one room at different times, and their actions must still keep their order.
 */
const queues = new Map<string, Promise<unknown>>();

export const hasLeft = (): Error => failure("stopped", "this page has left the room; nothing was changed");

export function dispatcher<S, A>(binding: Binding, name: string, definition: Definition<S, A>) {
  return async (action: A): Promise<S> => {
    const room = binding.target();
    if (!room) throw hasLeft();
    const releases: (() => void)[] = [];
    const take = <V, H extends Handle>(source: Source<V, H>) => {
      const { handle, release } = hold(source);
      releases.push(release);
      return handle;
    };
    // An action dispatched after unmounting must not rejoin a room that the page has left. A missing room alone does
    // not show that, because the effects of child components run before this hook has joined.
    const isLate = () => binding.isUnmounted && !isOpen(room);
    const joined = isLate() ? undefined : take(room).joined;
    const sent = Promise.resolve(queues.get(name)).then(async () => {
      if (!joined && isLate()) throw hasLeft();
      return { done: take(machineSource(await (joined ?? take(room).joined), name, definition)).dispatch(action) };
    });
    queues.set(
      name,
      sent.catch(() => {}),
    );
    try {
      const { done } = await sent;
      return await done;
    } finally {
      for (const release of releases) release(); // the page leaves the room only after its actions
    }
  };
}
