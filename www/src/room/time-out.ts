// The button "Time out now", which a server's details and the teaching tools both have.

import type { Member, State } from "../client/api";
import { isAway } from "../ui/labels";

export const timeOutTitle = "Its election timeout expires now";

export function mayTimeOut(member: Member, state: State): boolean {
  return member.voter && member.role !== "leader" && state.role !== "stopped" && !isAway(member);
}

/** Says why a server whose timeout has expired will not become leader, or returns "" if it may. */
export function timeOutText(id: string, { members, leader, teaching }: State): string {
  const member = members.find((other) => other.id === id);
  if (!member) return "";
  const timedOut = `${member.name} was told to time out`;
  // Reports cross a partition, so a server that is cut off learns what the others have committed.
  const leaders = members.filter((other) => other.role === "leader" && !isAway(other));
  if (leaders.some(({ commitIndex, term }) => commitIndex > member.lastIndex || term > member.term))
    return `${timedOut}, but a server does not campaign once it knows that its log lacks committed entries.`;
  if (leader === "" || !teaching.stickiness) return "";
  return `${timedOut}, but servers that still hear from the leader refuse to vote, because of stickiness.`;
}
