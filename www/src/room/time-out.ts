// The button "Time out now", which a server's details and the teaching tools both have.

import type { Member, State } from "../client/api";
import { isAway, isLeader } from "../ui/labels";
import { groupOf } from "./network";

export const timeOutTitle = "Its election timeout expires now";

export function mayTimeOut(member: Member, state: State): boolean {
  return member.voter && !isLeader(member) && state.role !== "stopped" && !isAway(member);
}

/**
 * Says why a server will not become leader when its timeout expires, or returns "" if it may. Pass the state before the
 * timeout, because a server that campaigns forgets its leader.
 */
export function timeOutText(id: string, { members, quorum, teaching }: State): string {
  const member = members.find((other) => other.id === id);
  if (!member) return "";
  const timedOut = `${member.name} was told to time out`,
    voters = members.filter((other) => other.voter && !isAway(other)),
    side = voters.filter((other) => groupOf(teaching.groups, other.id) === groupOf(teaching.groups, id));
  const isAhead = ({ commitIndex, term }: Member) => commitIndex > member.lastIndex || term > member.term;
  if (voters.filter(isLeader).some(isAhead))
    return (
      `${timedOut}, but a server does not campaign if it knows that it lacks committed entries. ` +
      "It knows that from the servers' status reports, which cross a simulated partition."
    );
  if (side.length < quorum.needed) return `${timedOut}, but it cannot reach a majority, so it cannot win.`;
  if (!side.some(isLeader) || !teaching.stickiness) return "";
  const refusal = `${timedOut}, but with stickiness, a server gets no vote from those that still hear from a leader.`;
  return teaching.preVote ? refusal : `${refusal} Without pre-vote, its new term still makes the leader step down.`;
}
