// Decides which room gets a hook's writes. Below <RoomProvider invitation>, the address can name another room before
// the hook has rendered again: react-router renders a moment after it has changed the address, and Next.js changes the
// address after it has rendered the new page, just before that page's effects. A write then goes
//
//   from a component that has just mounted   to the room of the address
//   from the cleanup of an effect            to the room that the page leaves
//   from anywhere else                       nowhere, because it could be meant for either room

import { useEffect, useInsertionEffect, useLayoutEffect, useMemo, useRef } from "react";
import type { Tabraft } from "tabraft";
import type { Address } from "./address";
import type { RoomSource } from "./sources";

/** React 18 warns of a layout effect on a server, where no effect runs anyway. */
export const useCommitEffect = typeof document === "undefined" ? useEffect : useLayoutEffect;

/** The part of a commit that React is running, if any. */
export interface Commit {
  phase?: "cleanups" | "effects" | undefined;
}

/** Keeps `commit` up to date in the commits that change `key`. React runs all cleanups of a kind before its effects. */
function usePhase(commit: Commit, key: unknown): void {
  const enter = (phase: Commit["phase"]) => {
    commit.phase = phase;
    queueMicrotask(() => (commit.phase = undefined));
  };
  const effect = () => {
    enter("effects");
    return () => enter("cleanups");
  };
  useCommitEffect(effect, [commit, key]);
  useEffect(effect, [commit, key]);
}

/** Tracks the commits in which the provider changes rooms. As its first child, it is the first in each phase. */
export function RoomChanges({ commit, wanted }: { commit: Commit; wanted: string }): null {
  usePhase(commit, wanted);
  return null;
}

/** The address that a hook follows, and the provider's commit. */
export interface Routing {
  address: Address;
  commit: Commit;
}

/** The tie between one hook and one room. */
export class Binding {
  isUnmounted = false;
  /** Unlike `isUnmounted`, this is set before the commit's first cleanup of a passive effect. */
  isRemoved = false;
  /** The commit that ends this binding. A router can unmount a component without rendering the provider. */
  readonly commit: Commit = {};
  /** Set after a refused write. It may have been an effect of the new page, using a hook of the layout. */
  mayServeNewPage = false;
  #isSettled = false;

  constructor(
    readonly routing: Routing | undefined,
    private wanted: string,
    private sourceOf: (wanted: string) => RoomSource,
    readonly group: Group,
  ) {}

  get room(): RoomSource {
    return this.sourceOf(this.wanted);
  }

  /** Chooses the room for good, at the first effect or first write of any hook in the group. */
  settle(): void {
    if (this.#isSettled) return;
    for (const binding of [this, ...this.group.members]) {
      if (binding.routing && !binding.#isSettled) binding.wanted = binding.routing.address.wanted();
      binding.#isSettled = true;
    }
  }

  /** Returns the room for a write that is being made, or undefined if there is none. */
  target(): RoomSource | undefined {
    this.settle();
    if (!this.routing || this.routing.address.wanted() === this.wanted || this.#isCleanup(this.routing)) {
      return this.room;
    }
    this.mayServeNewPage = true;
    return undefined;
  }

  #isCleanup({ address, commit }: Routing): boolean {
    if (!commit.phase) return this.commit.phase === "cleanups";
    // The cleanup of a new page's effect must not reach the old room either.
    return commit.phase === "cleanups" && !(this.mayServeNewPage && address.hasChangedPage);
  }
}

/** For the key of each room: the group whose hooks have rendered, but not mounted yet. */
const pending = new Map<string, Group>();

/**
 * Hooks that mount in one commit, write to one room, and share one `cluster` object.
 *
 * React forgets a component's hooks if its first render suspends, and programs cache promises by `cluster`. So the next
 * attempt must get the same object, although nothing identifies the component. All hooks that are about to mount
 * therefore share an object, and keep it. One object for all hooks would not do, because the old page's cleanups and
 * the new page's effects must reach different rooms.
 */
export class Group {
  /** Empty until that commit. */
  readonly members = new Set<Binding>();
  /** The group's object for each result of join(). */
  readonly clusters = new WeakMap<Tabraft, Tabraft>();

  private constructor(private key: string) {}

  /** Before the page has joined, each hook is alone. Otherwise a layout would always share with its first page. */
  static for(key: string, hasJoined: boolean): Group {
    if (!hasJoined) return new Group(key);
    if (!pending.has(key)) pending.set(key, new Group(key));
    return pending.get(key)!;
  }

  /** Adds a hook that mounts. Hooks that render after this get another group. */
  add(binding: Binding): void {
    this.members.add(binding);
    if (pending.get(this.key) === this) pending.delete(this.key);
  }

  /**
   * Returns the room for a call that is being made, or undefined if there is none. The members that stay mounted must
   * agree, because React marks no boundary between the old page's cleanups and the new page's effects.
   */
  target(): RoomSource | undefined {
    const all = [...this.members],
      staying = all.filter(({ isRemoved }) => !isRemoved);
    if (staying.length === 0) return all.map((member) => member.target()).find(Boolean);
    const rooms = staying.map((member) => member.target());
    return rooms.every((room) => room?.key === rooms[0]?.key) ? rooms[0] : undefined;
  }
}

/** Returns the component's binding to the room for `wanted`. It stays the same if it has already settled there. */
export function useBinding(
  routing: Routing | undefined,
  wanted: string,
  sourceOf: (wanted: string) => RoomSource,
  hasJoined: boolean,
): Binding {
  const committed = useRef<Binding | undefined>(undefined),
    last = committed.current,
    { key } = sourceOf(wanted),
    isSame = last && last.routing === routing && last.room.key === key;
  // A component that sets its state while rendering runs again before any commit, and must get the same `dispatch`.
  const binding = useMemo(
    () => (isSame ? last : new Binding(routing, wanted, sourceOf, Group.for(key, hasJoined && routing !== undefined))),
    [isSame, last, routing, key],
  );
  usePhase(binding.commit, binding);
  useInsertionEffect(() => {
    binding.group.add(binding);
    binding.isRemoved = false; // a hot reload repeats the cleanup below
  }, [binding]);
  useCommitEffect(() => {
    committed.current = binding;
    routing?.address.follow();
  });
  // A hook that unmounts belongs to the old page. Its insertion effects end before all of its other effects.
  useInsertionEffect(() => {
    return () => {
      if (!committed.current) return;
      committed.current.mayServeNewPage = false;
      committed.current.isRemoved = true;
    };
  }, []);
  useEffect(() => {
    binding.settle();
    binding.isUnmounted = false;
    return () => void (binding.isUnmounted = true);
  }, [binding]);
  return binding;
}
