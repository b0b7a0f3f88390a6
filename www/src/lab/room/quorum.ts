// Computes from the state of a room which servers are running, and which of them can reach a majority.

import type { Raft, RoomState } from "./state-json";

export type Network = Pick<RoomState, "seats" | "cuts">;

/** A server whose last report is older than this many milliseconds counts as unresponsive. */
export const silentAfter = 2000;

/** The servers that replicate one log: one group of a sharded service, or otherwise all servers of the room. */
export interface Group {
  seats: readonly number[];
  majority: number;
  running: readonly number[];
  /** The running servers that cannot reach a majority of running servers. */
  isolated: readonly number[];
  /** True if some server can reach a majority, and so could be elected. */
  available: boolean;
  /** The leader that can reach a majority, or -1. */
  leader: number;
}

export function isCut({ cuts }: Pick<Network, "cuts">, a: number, b: number): boolean {
  return a !== b && (cuts ?? []).some((link) => link.includes(a) && link.includes(b));
}

/** Returns the state of a server, or undefined if it is not running. */
export function raftOf({ seats }: Pick<Network, "seats">, seat: number): Raft | undefined {
  const { up, digest } = seats?.[seat] ?? {};
  return (up && digest?.raft) || undefined;
}

export function groupOf(network: Network, seats: readonly number[] = [...(network.seats ?? []).keys()]): Group {
  const majority = Math.floor(seats.length / 2) + 1,
    running = seats.filter((seat) => raftOf(network, seat));
  const isolated = running.filter((a) => running.filter((b) => !isCut(network, a, b)).length < majority);
  const [leader = -1] = running
    .filter((seat) => raftOf(network, seat)!.leader && !isolated.includes(seat))
    .filter((seat) => network.seats![seat]!.ageMs <= silentAfter)
    .sort((a, b) => raftOf(network, b)!.term - raftOf(network, a)!.term);
  return { seats, majority, running, isolated, available: running.length > isolated.length, leader };
}
