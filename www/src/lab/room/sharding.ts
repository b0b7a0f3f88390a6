// Computes from the state of a room which group owns each shard, and which shards are unavailable.

import type { Configuration, RoomState } from "./state-json";
import { type Group, groupOf } from "./quorum";

export interface ShardGroup extends Group {
  number: number;
  joined: boolean;
}

export interface Shard {
  number: number;
  /** The group that owns the shard, or 0. */
  group: number;
  /** The group that the shard is moving to, or 0. */
  to: number;
  /** The group without a majority that makes the shard unavailable, or 0. */
  blockedBy: number;
  /** The shard's most recently changed key. */
  latest: { key: string; value: string } | null;
}

export interface Sharding {
  groups: readonly ShardGroup[];
  shards: readonly Shard[];
  configuration: Configuration | undefined;
}

/**
 * Returns the room's groups and shards, or undefined if it has no shards. Only S0 reports the configuration, so
 * `lastKnown` is used while S0 is down.
 */
export function shardingOf(state: RoomState | undefined, lastKnown?: Configuration): Sharding | undefined {
  const reports = (state?.seats ?? []).map(({ digest }) => digest?.raft?.database?.shards);
  const members = reports.find((report) => report)?.groups;
  if (!state || !members) return undefined;
  const configuration = reports[0]?.now ?? lastKnown;
  const groups = members.map((seats, i) => ({
    ...groupOf(state, seats),
    number: i + 1,
    joined: configuration?.joined?.includes(i + 1) ?? false,
  }));
  const shards = (configuration?.shards ?? []).map((group, number) => {
    const next = reports[0]?.next?.shards[number] ?? group,
      to = next === group ? 0 : next;
    const owner = groups[group - 1];
    const freshest = [owner?.leader ?? -1, ...(owner?.running ?? []), ...(owner?.seats ?? [])];
    const latest = freshest.map((seat) => reports[seat]?.latest[number]).find((pair) => pair) ?? null;
    return { number, group, to, blockedBy: [group, to].find((n) => groups[n - 1]?.available === false) ?? 0, latest };
  });
  return { groups, shards, configuration };
}
