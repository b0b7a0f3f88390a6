// Decides which hooks below <RoomProvider invitation> share one `cluster` object.
//
// React forgets a component's hooks if its first render suspends, and programs cache promises by `cluster`. So the next
// attempt must get the same object, although nothing identifies the component. All hooks that are about to mount
// therefore share an object, and keep it. One object for all hooks would not do, because the old page's cleanups and
// the new page's effects must reach different rooms: see binding.ts.

import type { Tabraft } from "tabraft";
import type { Binding } from "./binding";
import type { RoomSource } from "./sources";

/** For the key of each room: the group whose hooks have rendered, but not mounted yet. */
const pending = new Map<string, Group>();

/** Hooks that mount in one commit, and write to one room. */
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
