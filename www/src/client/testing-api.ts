// The types of tabraft/testing.

import type { Tabraft } from "./api";

export interface RoomOptions {
  /** How many members the room begins with. The default is 3. */
  members?: number;
}

/** A room in memory. Its members run the real Raft core, in real time. */
export interface Room {
  /** Each is what join() gives a page. */
  readonly members: readonly Tabraft[];
  /** Adds a member, as when another page opens the room's link. */
  join(): Promise<Tabraft>;
  /** Resolves to the leader, when all connected members agree on one. */
  leader(): Promise<Tabraft>;
  /** Crashes a member. It keeps its storage. */
  stop(member: Tabraft): Promise<void>;
  /** Restarts a stopped member from its storage. */
  start(member: Tabraft): Promise<void>;
  /** Cuts a member off from all others. */
  cutOff(member: Tabraft): Promise<void>;
  /** Reconnects the members that were cut off. */
  heal(): Promise<void>;
  /** Resolves when the watches and machines of all connected members show everything that was answered before. */
  settled(): Promise<void>;
  /** Ends all members. Until then they keep Node running. */
  close(): Promise<void>;
}

/** Starts a room, and resolves when its members are one cluster. */
export declare function createRoom(options?: RoomOptions): Promise<Room>;
