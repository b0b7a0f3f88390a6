// Describes a change of leader in two sentences: what happened to the old leader, and how the new one was elected.

import type { Election, State } from "../client/api";
import type { TimelineServer } from "../pictures/timeline";
import { duration, formatList, nameOf } from "../ui/labels";

/**
 * If the previous leader disconnects more than this many milliseconds after an election, its disconnection is not
 * considered the cause.
 */
const causeWindow = 10_000;

export interface ElectionSummary {
  term: number;
  headline: string;
  details: string;
  election: Election;
  /** Why the previous leader was replaced, if this server knows. */
  cause: "left" | "was cut off" | undefined;
  /** The members at the time of the election, in the order of the ring. */
  servers: readonly TimelineServer[];
}

/**
 * Derives a summary of the last election from a server's state updates. It must receive every update, because the
 * previous leader may later come back or be removed, which would hide why it was replaced.
 */
export class ElectionNarrator {
  #term = 0;
  #since = 0;
  #cause: ElectionSummary["cause"];
  #voters: readonly string[] = [];
  #members: readonly string[] = [];
  #names = new Map<string, string>();

  /**
   * Returns the summary of the last election that this server observed, as long as its winner is still the leader.
   * Returns undefined if another member leads a later term, as can happen during a partition. `now` is in milliseconds.
   */
  follow(state: State, now: number): ElectionSummary | undefined {
    const { election, members } = state;
    if (!election || members.some(({ role, term }) => role === "leader" && term > election.term)) return undefined;
    if (election.term !== this.#term) {
      this.#term = election.term;
      this.#since = now;
      this.#cause = undefined;
      this.#voters = [...new Set([...state.configuration.voters, ...state.configuration.outgoing])];
      this.#members = [...new Set([election.previous, ...members.map(({ id }) => id)])].sort();
      this.#names.clear();
    }
    for (const { id, name } of members) this.#names.set(id, name);
    if (now - this.#since < causeWindow) this.#cause ??= causeOf(election, state);
    if (state.leader !== election.leader) return undefined;
    const name = (id: string) => this.#names.get(id) ?? nameOf(state, id);
    const { term, leader, previous, handover, votes, durationMs } = election;
    const fate = handover
      ? `handed over leadership${this.#cause === "left" ? " and left" : ""}`
      : (this.#cause ?? "lost its leadership");
    return {
      term,
      election,
      cause: this.#cause,
      servers: this.#members.map((id) => ({ id, name: name(id) })),
      headline:
        leader === previous
          ? `${name(leader)} was re-elected in term ${term}.`
          : `The leader, ${name(previous)}, ${fate}. ${name(leader)} was elected in term ${term}.`,
      details:
        `Votes: ${formatList(votes.map(name))} (${shareOf(votes, this.#voters)}). ` +
        (handover
          ? `The handover took ${duration(durationMs)}.`
          : `Failover took ${duration(durationMs)} from the old leader's last message, by the winner's clock.`),
    };
  }
}

/**
 * Says how many of the voters elected the leader. It gives no numbers if they do not add up, which happens when this
 * server had another configuration than the winner.
 */
function shareOf(votes: readonly string[], voters: readonly string[]): string {
  const addsUp = votes.every((id) => voters.includes(id)) && 2 * votes.length > voters.length;
  return addsUp ? `${votes.length} of ${voters.length}` : "a majority";
}

function causeOf({ previous }: Election, { members }: State): ElectionSummary["cause"] {
  const member = members.find(({ id }) => id === previous);
  if (member?.reachable) return undefined;
  return member?.blocked ? "was cut off" : "left";
}
