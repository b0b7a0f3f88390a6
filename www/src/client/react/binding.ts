// Decides which room gets a hook's writes. Below <RoomProvider invitation>, the address can name another room before
// the hook has rendered again: react-router renders a moment after it has changed the address, and Next.js changes the
// address after it has rendered the new page, just before that page's effects. A write then goes
//
//   from a component that has just mounted   to the room of the address
//   from the cleanup of an effect            to the room that the page leaves
//   from anywhere else                       nowhere, because it could be meant for either room

import { useEffect, useInsertionEffect, useLayoutEffect, useMemo, useRef } from "react";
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
  /** False until React commits the render that created this binding. It never commits a first render that suspends. */
  isCommitted = false;
  isUnmounted = false;
  /** The commit that ends this binding. A router can unmount a component without rendering the provider. */
  readonly commit: Commit = {};
  /** Set after a refused write. It may have been an effect of the new page, using a hook of the layout. */
  mayServeNewPage = false;
  #isSettled = false;

  constructor(
    readonly routing: Routing | undefined,
    private wanted: string,
    private sourceOf: (wanted: string) => RoomSource,
  ) {}

  get room(): RoomSource {
    return this.sourceOf(this.wanted);
  }

  /** Chooses the room for good, at the component's first effect or at its first write after the commit. */
  settle(): void {
    if (this.routing && !this.#isSettled) this.wanted = this.routing.address.wanted();
    this.#isSettled = true;
  }

  /** Returns the room for a write that is being made, or undefined if there is none. */
  target(): RoomSource | undefined {
    // A call before the commit may come from a suspended part of the old page, which must not follow the address.
    if (this.isCommitted) this.settle();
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

/** Returns the component's binding to the room for `wanted`. It stays the same if it has already settled there. */
export function useBinding(
  routing: Routing | undefined,
  wanted: string,
  sourceOf: (wanted: string) => RoomSource,
): Binding {
  const committed = useRef<Binding | undefined>(undefined),
    last = committed.current,
    { key } = sourceOf(wanted),
    isSame = last && last.routing === routing && last.room.key === key;
  // A component that sets its state while rendering runs again before any commit, and must get the same `dispatch`.
  const binding = useMemo(() => (isSame ? last : new Binding(routing, wanted, sourceOf)), [isSame, last, routing, key]);
  usePhase(binding.commit, binding);
  useInsertionEffect(() => {
    binding.isCommitted = true;
  }, [binding]);
  useCommitEffect(() => {
    committed.current = binding;
    routing?.address.follow();
  });
  // A hook that unmounts belongs to the old page. Its insertion effects end before all of its other effects.
  useInsertionEffect(() => {
    return () => {
      if (committed.current) committed.current.mayServeNewPage = false;
    };
  }, []);
  useEffect(() => {
    binding.settle();
    binding.isUnmounted = false;
    return () => void (binding.isUnmounted = true);
  }, [binding]);
  return binding;
}
