// The room's network partitions, from state().teaching.groups.

import type { Member, State } from "../client/api";

type Groups = readonly (readonly string[])[];
const none: readonly string[] = [];

/** Returns the groups after one more server is cut off from all others. Every other member stays on its side. */
export function cutOff({ members, teaching: { groups } }: Pick<State, "members" | "teaching">, id: string): string[][] {
  const ids = [...new Set([...groups.flat(), ...members.map((member) => member.id)])],
    others = ids.filter((other) => other !== id);
  return [[id], ...groups.map((group) => others.filter((other) => groupOf(groups, other) === group))];
}

/** Returns a server's side of a partition. A server that no group lists, such as a new one, is in the largest group. */
export function groupOf(groups: Groups, id: string): readonly string[] {
  const largest = groups.reduce((most, group) => (group.length > most.length ? group : most), groups[0] ?? none);
  return groups.find((group) => group.includes(id)) ?? largest;
}

/** Returns the cut links as pairs of member indexes: those between different groups, and any other blocked links of
 * this tab's server. */
export function cutLinks(
  members: readonly Member[],
  { teaching: { groups } }: Pick<State, "teaching">,
): [number, number][] {
  return members.flatMap((a, i) =>
    members
      .slice(0, i)
      .flatMap((b, j): [number, number][] =>
        groupOf(groups, a.id) !== groupOf(groups, b.id) || (a.self && b.blocked) || (b.self && a.blocked)
          ? [[i, j]]
          : [],
      ),
  );
}
