// The room's network partitions, from state().teaching.groups.

import type { Member, State } from "../client/api";

type Groups = readonly (readonly string[])[];

/** Returns the groups after one more server is cut off from all others. */
export function cutOff(groups: Groups, id: string): string[][] {
  return [[id], ...groups.map((group) => group.filter((other) => other !== id))];
}

/** Returns the cut links as pairs of member indexes: those between different groups, and any other blocked links of
 * this tab's server. */
export function cutLinks(
  members: readonly Member[],
  { teaching: { groups } }: Pick<State, "teaching">,
): [number, number][] {
  const largest = groups.reduce((most, group) => (group.length > most.length ? group : most), groups[0] ?? []);
  // A server that no group lists, such as a new one, is in the largest group.
  const groupOf = ({ id }: Member) => groups.find((group) => group.includes(id)) ?? largest;
  return members.flatMap((a, i) =>
    members
      .slice(0, i)
      .flatMap((b, j): [number, number][] =>
        groupOf(a) !== groupOf(b) || (a.self && b.blocked) || (b.self && a.blocked) ? [[i, j]] : [],
      ),
  );
}
