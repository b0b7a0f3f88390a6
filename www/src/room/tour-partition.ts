// What the tour says during a partition. Reports cross it, so each tab knows the roles on all sides.

import type { Member, State } from "../client/api";
import { isAway, isLeader, namesOf } from "../ui/labels";
import { maxServersForHistory } from "./election";
import { groupOf } from "./network";

export interface Partition {
  /** The running voters on the side with a majority, or none if no side is known to have one. */
  majority: Member[];
  /** The running servers on all other sides. */
  minority: Member[];
  /** True if the majority has lost its leader, and has to elect another or has done so. */
  hasOldLeader: boolean;
}

export function partitionOf(state: State): Partition | undefined {
  const { groups } = state.teaching;
  if (groups.length === 0) return undefined;
  const running = state.members.filter((member) => !isAway(member) && member.role !== "stopped"),
    sides = groups.map((group) => running.filter(({ id }) => groupOf(groups, id) === group));
  const side = sides.find((side) => side.filter(isVoter).length >= state.quorum.needed) ?? [],
    majority = side.filter(isVoter),
    minority = running.filter((member) => !side.includes(member));
  // With pre-vote, a server that is cut off keeps its term. So a leader of that term has led since before.
  const leader = majority.find(isLeader),
    isOfNewTerm = leader !== undefined && minority.some(isVoter) && minority.every(({ term }) => term < leader.term);
  const hasLostLeader = !leader || isOfNewTerm || minority.some((member) => wasLeader(member, state));
  return { majority, minority, hasOldLeader: majority.length > 0 && minority.length > 0 && hasLostLeader };
}

/** Tells what has followed the tour's cutting off of a leader. It returns "" where a tab may have missed a part. */
export function storyOfCut({ majority, minority }: Partition, state: State): string {
  if (state.members.length > maxServersForHistory) return "";
  const stuck = `${namesOf(minority)} cannot reach a majority to commit anything${fateOfOldLeader(minority, state)}.`,
    leader = majority.find(isLeader);
  if (!leader) return stuck;
  if (leader.blocked) return `A majority has elected ${leader.name}, which is on the other side. ${stuck}`;
  return `${namesOf(majority)} are a majority, so they go on with a newly elected leader, ${leader.name}. ${stuck}`;
}

/** Returns the end of the sentence about the minority, or "" if nothing is known of an old leader in it. */
function fateOfOldLeader(minority: readonly Member[], state: State): string {
  if (!minority.some(isLeader))
    return minority.some((member) => wasLeader(member, state)) ? ", so the old leader has stepped down" : "";
  return state.teaching.checkQuorum ? "" : ", but without check-quorum the old leader has not noticed";
}

/** Reports whether a member is known to have been the last leader on its side. */
function wasLeader({ id, term, role }: Member, { election }: State): boolean {
  if (role === "leader") return true;
  if (!election) return false;
  const wasReplaced = election.previous === id && election.leader !== id && term < election.term;
  return wasReplaced || (election.leader === id && election.term === term);
}

function isVoter({ voter }: Member): boolean {
  return voter;
}
