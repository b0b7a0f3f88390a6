// What a lesson in real tabs can tell about the cluster from one state. The servers' reports cross a partition, so a
// tab knows of both sides.

import type { Member, State } from "../../client/api";
import { isAway } from "../../ui/labels";

/** Returns the members that are running, on all sides of a partition. */
export function presentMembers({ members }: State): Member[] {
  return members.filter((member) => !isAway(member) && member.role !== "stopped");
}

export function presentVoters(state: State): Member[] {
  return presentMembers(state).filter(({ voter }) => voter);
}

/** Returns the running server that leads in the newest term, on any side of a partition. */
export function newestLeader(state: State): Member | undefined {
  const leaders = presentMembers(state).filter(({ role, stale }) => role === "leader" && !stale);
  return leaders.sort((a, b) => b.term - a.term)[0];
}

export function isPartitioned({ teaching }: State): boolean {
  return teaching.groups.length > 0;
}

/** Returns the running voters that the partition lets a server reach, including itself. */
export function sideOf(state: State, id: string): Member[] {
  const { groups } = state.teaching,
    [largest] = [...groups].sort((a, b) => b.length - a.length);
  const groupOf = (server: string) => groups.find((group) => group.includes(server)) ?? largest;
  return presentVoters(state).filter((voter) => groupOf(voter.id) === groupOf(id));
}

export function reachesQuorum(state: State, id: string): boolean {
  return sideOf(state, id).length >= state.quorum.needed;
}

/** Reports whether the partition keeps a server from a quorum. */
export function isCutOff(state: State, id: string): boolean {
  return isPartitioned(state) && !reachesQuorum(state, id);
}

/** Returns the newest leader if it can commit. */
export function workingLeader(state: State): Member | undefined {
  const leader = newestLeader(state);
  return leader && reachesQuorum(state, leader.id) ? leader : undefined;
}

/** Reports whether at least three tabs have a voter, and the cluster would keep a quorum without one of them. */
export function toleratesFailure(state: State): boolean {
  const voters = presentVoters(state);
  return state.role !== "stopped" && voters.filter(({ host }) => host === "").length > Math.max(2, state.quorum.needed);
}

/** Reports whether all running voters reach one another and follow the same leader. */
export function isUnited(state: State): boolean {
  const follows = ({ reachable, leader }: Member) => reachable && leader === state.leader;
  return !isPartitioned(state) && state.leader !== "" && presentVoters(state).every(follows);
}
