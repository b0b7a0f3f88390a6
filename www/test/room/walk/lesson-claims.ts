// What must really have happened when a step of a lesson is complete, and what must be true while its text is shown.

import type { Truth } from "./truth";

/** `then` is the truth when the step began. `isWaiting` is true while a command of the lesson's tab has no answer. */
export interface Facts {
  now: Truth;
  then: Truth;
  isWaiting: boolean;
}

type Check = (facts: Facts) => boolean;

export interface StepClaims {
  /** Holds when the lesson moves past the step. */
  event: Check;
  /** Holds once the step has been shown for a while. */
  text?: Check;
}

const isPartitioned = ({ recorded }: Truth) => recorded.teaching.groups.length > 0;
const isCutOff = (truth: Truth, id: string) => isPartitioned(truth) && !truth.isMajority(truth.sideOf(id));
const hasTab = ({ recorded }: Truth, id: string) => recorded.places[id]?.isExtra === false;
const own = (truth: Truth) => truth.recorded.servers[truth.self]!;
const writesOf = (truth: Truth) =>
  truth.ids.flatMap((id) => Object.values(truth.recorded.servers[id]!.writes).map(({ text }) => text));
const highestCommit = (truth: Truth) => Math.max(...truth.ids.map((id) => truth.recorded.servers[id]!.commitIndex));

/** Returns the writes in all logs whose entries were not committed when the step began. */
function newWrites({ now, then }: Facts): { text: string; isCommitted: boolean }[] {
  return Object.values(now.recorded.servers).flatMap(({ writes, commitIndex }) =>
    Object.entries(writes)
      .filter(([index]) => Number(index) > highestCommit(then))
      .map(([index, { text }]) => ({ text, isCommitted: Number(index) <= commitIndex })),
  );
}

const isSlow =
  (slow: number): Check =>
  ({ now }) =>
    now.recorded.teaching.slow >= slow;
const isHealed: Check = ({ now }) => !isPartitioned(now) && now.leader !== undefined;
const isSelfCutOff: Check = ({ now }) => isCutOff(now, now.self);
const isStaleLeader: Check = (facts) =>
  isSelfCutOff(facts) && facts.now.leads(facts.now.self) && facts.now.leader !== undefined;
const isUnanswered: Check = (facts) => facts.isWaiting && isSelfCutOff(facts);
const hasNewCommit: Check = (facts) => newWrites(facts).some(({ isCommitted }) => isCommitted);
const isOneCutOff: Check = ({ now }) => now.voters.some((id) => id !== now.self && now.runs(id) && isCutOff(now, id));

/** Returns the server that led before the present leader. */
function previousLeader(truth: Truth): string | undefined {
  return truth.leader && truth.leaderBefore(truth.standing(truth.leader).term);
}

const isLeaderReplaced: Check = ({ now }) => {
  const previous = previousLeader(now);
  return previous !== undefined && isCutOff(now, previous);
};

/** Reports whether, since the step began, a term had two candidates and no leader. */
const wasVoteSplit: Check = ({ now, then }) => {
  const candidacies = now.ids.flatMap((id) =>
    now.rolesDuring(id, then.recorded.now, Infinity).filter(({ role }) => role === "candidate"),
  );
  return candidacies.some(({ term }) => candidacies.filter((c) => c.term === term).length > 1 && !now.leaderOf(term));
};

/** The claims of each step, by the start of its text. */
const claims: Record<string, StepClaims> = {
  "This lesson needs three servers": { event: ({ now }) => now.voters.filter((id) => now.runs(id)).length >= 3 },
  "The lesson begins with all servers connected": { event: () => true, text: ({ now }) => isPartitioned(now) },
  "An election takes less": { event: isSlow(10) },
  "Commands time out": { event: isSlow(10) },
  "A new server joins in an instant": { event: isSlow(10) },
  "Slow time down, so that one write": { event: isSlow(50) },
  "Who will lead next?": { event: isLeaderReplaced },
  "The old leader has not heard": {
    event: isHealed,
    text: ({ now }) => now.ids.some((id) => now.hasLed(id) && isCutOff(now, id)),
  },
  "How many replies": { event: (facts) => newWrites(facts).length > 0 },
  "The leader counts the replies": { event: hasNewCommit },
  "Write something that must not get lost": { event: hasNewCommit },
  "What gets lost with the leader?": {
    event: ({ now, then }) => {
      const previous = previousLeader(now);
      return previous !== undefined && now.stoppedDuring(previous, then.recorded.now, Infinity);
    },
  },
  "First, no leader at all": { event: ({ now }) => now.voters.every((id) => !now.leads(id) && isCutOff(now, id)) },
  "There is no leader": { event: wasVoteSplit, text: ({ now }) => !now.ids.some((id) => now.leads(id)) },
  "Neither got a majority": { event: ({ now }) => now.leader !== undefined },
  "A later election had a winner": { event: isHealed },
  "Cut this tab off from all others": { event: isSelfCutOff },
  "Write something here": { event: isUnanswered, text: isSelfCutOff },
  "It does not answer": { event: isHealed, text: isSelfCutOff },
  "This tab will play the old leader": { event: ({ now }) => now.leader === now.self },
  "With check-quorum": { event: isStaleLeader, text: ({ now }) => now.leads(now.self) },
  "There are two leaders": {
    event: (facts) => isUnanswered(facts) && own(facts.now).lastIndex > own(facts.now).commitIndex,
    text: isStaleLeader,
  },
  "Only the side with a majority": {
    // The conclusion says that the old leader has stepped down, and has discarded its entry.
    event: (facts) => isHealed(facts) && own(facts.now).discarded > own(facts.then).discarded,
    text: isStaleLeader,
  },
  "Leave another tab's server behind": { event: isOneCutOff },
  "Write something that it does not hear of": {
    event: (facts) =>
      newWrites(facts).some(
        ({ text, isCommitted }) => isCommitted && facts.now.voters.some((id) => !facts.now.has(id, text)),
      ),
    text: isOneCutOff,
  },
  "Now the others lose their leader": {
    event: isLeaderReplaced,
    text: ({ now }) => writesOf(now).some((text) => now.voters.some((id) => !now.has(id, text))),
  },
  "A server that lacks a committed write": { event: isHealed },
  "Cut it off, with check-quorum off": { event: isStaleLeader, text: ({ now }) => now.leads(now.self) },
  "The others may have changed anything": { event: isUnanswered, text: isStaleLeader },
  "It first checks with a quorum": { event: isHealed, text: isStaleLeader },
  "This tab and another one": { event: isSelfCutOff },
  "Have the other side commit something": {
    // A new leader's no-op does not count.
    event: ({ now, then }) => highestCommit(now) > highestCommit(then) && now.leader === then.leader,
    text: isSelfCutOff,
  },
  "The other side has committed something": {
    event: isUnanswered,
    text: (facts) => isSelfCutOff(facts) && highestCommit(facts.now) > own(facts.now).commitIndex,
  },
  "A read must see every write": { event: isHealed, text: isSelfCutOff },
  "This tab will be a client": { event: ({ now }) => now.leader !== undefined && now.leader !== now.self },
  "Write something, and lose the leader": {
    event: (facts) =>
      isLeaderReplaced(facts) && (facts.isWaiting || newWrites(facts).some(({ text }) => text.startsWith("sent"))),
  },
  "Without an answer": { event: isHealed },
  "A new tab first brings back": {
    event: ({ now }) => now.voters.every((id) => hasTab(now, id)),
    text: ({ now }) => now.ids.some((id) => !hasTab(now, id)),
  },
  "Open one more tab": {
    event: ({ now, then }) => now.ids.some((id) => now.runs(id) && !then.voters.includes(id)),
    text: ({ now }) => now.voters.every((id) => hasTab(now, id)),
  },
  "A new server first copies the log": {
    event: ({ now, then }) => then.ids.every((id) => !then.runs(id) || now.voters.includes(id)),
  },
};

export function claimsOf(text: string): StepClaims {
  const start = Object.keys(claims).find((known) => text.startsWith(known));
  if (start === undefined) throw new Error(`lesson-claims.ts cannot check the step "${text}"`);
  return claims[start]!;
}
