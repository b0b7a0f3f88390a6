// Describes a change of leader in two sentences: what happened to the old leader, and how the new one was elected.

import type { Election, State } from "../client/api";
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
}

/**
 * Derives a summary of the last election from a server's state updates. It must receive every update, because the
 * previous leader may later come back or be removed, which would hide why it was replaced.
 */
export class ElectionNarrator {
  #term = 0;
  #since = 0;
  #cause: "left" | "was cut off" | undefined;
  #voters = 0;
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
      this.#voters = state.quorum.voters;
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
      headline:
        leader === previous
          ? `${name(leader)} was re-elected in term ${term}.`
          : `${name(previous)} ${fate}. ${name(leader)} was elected in term ${term}.`,
      details:
        `Votes: ${formatList(votes.map(name))} (${votes.length} of ${this.#voters}). ` +
        (handover
          ? `The handover took ${duration(durationMs)}.`
          : `Failover took ${duration(durationMs)}, counted from the old leader's last message.`),
    };
  }
}

function causeOf({ previous }: Election, { members }: State): "left" | "was cut off" | undefined {
  const member = members.find(({ id }) => id === previous);
  if (member?.reachable) return undefined;
  return member?.blocked ? "was cut off" : "left";
}
