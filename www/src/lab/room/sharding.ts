// What a tab of a room knows of its shards: which group has each of them, and which ones wait.

import { count } from "../../ui/labels";
import type { Configuration, RoomState, Shards } from "./api";
import { isCut } from "./labels";

/** A group of servers. */
export interface Group {
  number: number;
  seats: readonly number[];
  /** How many of its servers run. */
  up: number;
  /** The seats whose tabs are open, and whose servers have ended. */
  ended: readonly number[];
  /** True if some of them are a majority and can reach one another. */
  works: boolean;
  joined: boolean;
}

export interface Shard {
  number: number;
  /** The group that has it, or 0. */
  group: number;
  /** The group to which it is on its way, or 0. */
  to: number;
  /** The reason why its keys wait, or "". */
  waits: string;
  /** The key that has changed last. */
  latest: { key: string; value: string } | null;
}

export interface Sharding {
  groups: readonly Group[];
  shards: readonly Shard[];
  /** False if the tab with the store of configurations is closed. */
  store: boolean;
}

/** Returns what is known of the shards, or undefined in a room without shards. */
export function shardingOf(state: RoomState | undefined): Sharding | undefined {
  const seats = state?.seats ?? [],
    known = seats.map(({ digest }) => digest?.raft?.database?.shards ?? undefined);
  const some = known.find((shards) => shards);
  if (!state || !some) return undefined;
  const now = known.find((shards) => shards?.now)?.now,
    next = known.find((shards) => shards?.next)?.next;
  const groups = some.groups.map((members, i) => groupOf(state, members, i + 1, now));
  const shards = (now?.shards ?? []).map((_, number) => shardOf(number, groups, now!, next, known));
  return { groups, shards, store: Boolean(seats[0]?.up && known[0]) };
}

function groupOf(
  state: RoomState,
  seats: readonly number[],
  number: number,
  now: Configuration | null | undefined,
): Group {
  const running = seats.filter((seat) => state.seats![seat]?.up && state.seats![seat]!.digest?.raft);
  const works = running.some((a) => 2 * running.filter((b) => !isCut(state, a, b)).length > seats.length);
  const ended = seats.filter((seat) => {
    const { up, digest } = state.seats![seat] ?? {};
    return up && digest && !digest.raft && digest.trouble;
  });
  return { number, seats, up: running.length, ended, works, joined: now?.joined?.includes(number) ?? false };
}

function shardOf(
  number: number,
  groups: readonly Group[],
  now: Configuration,
  next: Configuration | null | undefined,
  known: readonly (Shards | undefined)[],
): Shard {
  const group = now.shards[number]!,
    later = next?.shards[number] ?? group,
    to = later === group ? 0 : later;
  const stuck = [group, to].map((n) => groups[n - 1]).find((one) => one && !one.works);
  const has = groups[group - 1]?.seats.map((seat) => known[seat]?.latest[number]).find((pair) => pair);
  return { number, group, to, waits: stuck ? whyStuck(stuck) : "", latest: has ?? null };
}

/** Returns how many tabs a group lacks. */
export const missingTabs = ({ seats, up, ended }: Group): number => seats.length - up - ended.length;

/** Says why a group does not serve its shards. */
export function whyStuck({ number, seats, up }: Group): string {
  return 2 * up > seats.length
    ? `the links of group ${number} are cut`
    : `group ${number} has ${up} of ${seats.length} servers`;
}

/** Says how the shards are, and what people can try next. */
export function shardNotice({ groups, shards, store }: Sharding): string {
  if (shards.length === 0) {
    const next = store ? "It is starting." : "Open one more tab, which becomes S0.";
    return `The store of configurations is in the tab of S0. ${next}`;
  }
  const reasons = new Map<string, number[]>();
  for (const { number, waits } of shards) if (waits) reasons.set(waits, [...(reasons.get(waits) ?? []), number]);
  const said = [...reasons].map(
    ([why, numbers]) => `${shardNames(numbers)} ${numbers.length === 1 ? "waits" : "wait"}: ${why}.`,
  );
  if (!store) said.push("S0 is closed, and with it the store of configurations: no group can join or leave.");
  const missing = groups.reduce((sum, group) => sum + (group.joined ? missingTabs(group) : 0), 0);
  if (said.length > 0) {
    const ended = groups.flatMap((group) => group.ended.map((seat) => `S${seat}`));
    if (ended.length > 0) said.push(`${ended.join(" and ")} ended: press Start again there.`);
    if (missing > 0) said.push(`Open ${missing === 1 ? "a tab" : count(missing, "tab")}, and they go on.`);
    return said.join(" ");
  }
  const coming = groups.find(({ joined }) => !joined);
  if (groups.length === 1) return "The only group serves all shards. New room, with shards, has two groups.";
  if (!coming) {
    const { number, seats } = groups.at(-1)!,
      half = count(Math.ceil(seats.length / 2), "tab");
    return `Each group serves its shards. Close ${half} of group ${number}: its shards wait, and the others go on.`;
  }
  const { number } = coming,
    more = missingTabs(coming);
  if (more === 0) {
    return `Group ${number} is here, and has no shards yet. Write join ${number} in the console, and some fly over.`;
  }
  return `All shards are served. Open ${count(more, "more tab")} for group ${number}.`;
}

/** Names shards: "Shards 0 to 5", or "Shards 1, 3 and 4". */
function shardNames(numbers: readonly number[]): string {
  const [first, last] = [numbers[0]!, numbers.at(-1)!];
  if (numbers.length === 1) return `Shard ${first}`;
  if (numbers.length > 2 && last - first === numbers.length - 1) return `Shards ${first} to ${last}`;
  return `Shards ${numbers.slice(0, -1).join(", ")} and ${last}`;
}
