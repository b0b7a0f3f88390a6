// The types of tabraft/testing.

import type { Options, Tabraft } from "./api";

export interface RoomOptions {
  /** The initial number of members. The default is 3. */
  members?: number;
  /** Who votes, as in join(). The first member creates the room, so it is the host. The default is "fixed". */
  quorum?: Options["quorum"];
}

/** A room in memory. Its members run the real Raft core, in real time. */
export interface Room {
  /** Each member has the API that join() returns. */
  readonly members: readonly Tabraft[];
  /** Adds a member, as when another page opens the room's link. */
  join(): Promise<Tabraft>;
  /** Resolves to the leader, when all connected members agree on one. */
  leader(): Promise<Tabraft>;
  /** Crashes a member. The member's storage is preserved. */
  stop(member: Tabraft): Promise<void>;
  /** Restarts a stopped member from its storage. */
  start(member: Tabraft): Promise<void>;
  /** Isolates a member from all others. */
  cutOff(member: Tabraft): Promise<void>;
  /** Reconnects the isolated members. */
  heal(): Promise<void>;
  /**
   * Resolves when the watches and machines of all connected members reflect every acknowledged write, and the members
   * have finished what follows without a timer: arrivals, departures, and the start of a lock's or lead()'s function.
   * Rejects with "diverged" if their open machines have different states, because a reducer is not deterministic.
   */
  settled(): Promise<void>;
  /** Stops all members. Node does not exit while a member is running. */
  close(): Promise<void>;
}

/** Starts a room, and resolves when its members have formed a cluster. */
export declare function createRoom(options?: RoomOptions): Promise<Room>;
