// What the ring of real tabs draws for each member.

import type { Member, State } from "../client/api";
import type { RingServer } from "../pictures/ring";
import type { Role, ServerNow } from "../pictures/timeline";
import { hostText, isAway, linkText, logSentence, removalText, staleText, standing, voteText } from "../ui/labels";

/** Returns the texts beside a server: its role, and then the most important fact. */
export function serverLabels(member: Member, state: State, progress: string): RingServer & { description: string } {
  const votes = voteText(member, state);
  const removal = removalText(member);
  const stale = staleText(member);
  const role = standing(member, state);
  const host = hostText(member, state);
  const facts = [
    member.self ? `, this tab` : `, ${host || linkText(member)}`,
    `, ${role}`,
    member.term === 0 ? "" : `, term ${member.term}`,
    ...[logSentence(member), removal, stale, ...(member.self ? [] : [votes, progress])]
      .filter(Boolean)
      .map((text) => `, ${text}`),
  ];
  return {
    id: member.id,
    name: member.name,
    standing:
      removal || stale
        ? [removal || stale]
        : member.self
          ? [`${role}, this tab`, role === "follower" ? "this tab" : role]
          : host
            ? [`${role}, ${host}`, role === "follower" ? host : role]
            : [role],
    note: votes || progress,
    alarm: removal !== "" || stale !== "",
    description: member.name + facts.join(""),
  };
}

/** Converts a Member to the server state that the ring draws. Only this tab's own server has a known timer. */
export function toServerState(
  member: Member,
  state: State,
  at: number,
  cut: boolean,
  indexOf: (id: string) => number | null,
): ServerNow {
  const { kind, remainingMs, totalMs } = state.timer;
  // Servers behind a partition still report their state. So the ring shows each side as it is.
  const up = member.self ? member.role !== "stopped" : !isAway(member);
  return {
    up,
    cut: up && cut,
    role: ringRole(member),
    term: member.term,
    votedFor: indexOf(member.votedFor),
    leader: indexOf(member.leader),
    votes: [],
    commitIndex: 0,
    lastApplied: 0,
    firstIndex: 1,
    log: [],
    timer: member.self && kind !== "none" ? { kind, from: at + remainingMs - totalMs, to: at + remainingMs } : null,
  };
}

function ringRole({ role }: Member): Role {
  return role === "joining" || role === "stopped" || role === "standby" ? "learner" : role;
}
