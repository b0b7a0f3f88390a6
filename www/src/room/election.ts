// Describes a change of leader in two sentences: what happened to the old leader, and how the new one was elected.

import type { Election, State } from "../client/api";
import { duration, formatList, nameOf } from "../ui/labels";
import type { ElectionEvent, ElectionRecord } from "./election-json";

export interface ElectionSummary {
  headline: string;
  details: string;
  /** What the winner reports, and what the server `self` has recorded. */
  election: Election;
  record: ElectionRecord;
  self: string;
  /** The leader before the winner, unless the winner or this server may have missed another one in between. */
  previous: string | undefined;
  /** Why the previous leader was replaced, if the record shows it. */
  cause: "went away" | "was cut off" | undefined;
  /** The names of the servers that elected the winner, or "" if they are not all known. */
  electors: string;
}

type ReadRecord = () => Promise<unknown>;

/** Keeps the record of the last election. A summary exists only together with its record, so it can be replayed. */
export class LastElection {
  #record: ElectionRecord | undefined;
  /** The server that has made the record. When another one replaces it in this page, a term can occur again. */
  #server = "";

  /** Returns the summary of the election that the current leader has won, if this server has witnessed it. */
  async follow(state: State, read: ReadRecord): Promise<ElectionSummary | undefined> {
    const { election, members } = state;
    if (!election || state.leader !== election.leader) return undefined;
    // During a partition, a member on the other side can lead a later term.
    if (members.some(({ role, term }) => role === "leader" && term > election.term)) return undefined;
    if (this.#record?.term !== election.term || this.#server !== state.id) {
      this.#record = await recordOf(election, read);
      this.#server = state.id;
    }
    return this.#record?.term === election.term ? summarize(election, this.#record, state) : undefined;
  }
}

export const lastElection = new LastElection();

/** Returns a summary with the newest form of its record, to which the last replies may have been added since. */
export async function refreshed(summary: ElectionSummary, read: ReadRecord): Promise<ElectionSummary> {
  return { ...summary, record: (await recordOf(summary.election, read)) ?? summary.record };
}

/** Resolves to undefined if the server has just stopped, or has seen another election. */
async function recordOf({ term }: Election, read: ReadRecord): Promise<ElectionRecord | undefined> {
  const record = (await read().catch(() => null)) as ElectionRecord | null;
  return record?.term === term ? { ...record, events: withHandoverBeforeClosing(record.events) } : undefined;
}

/** Slow motion delays a message, but not the closing of its connection. So a TimeoutNow can be recorded after it. */
function withHandoverBeforeClosing(events: readonly ElectionEvent[]): ElectionEvent[] {
  const ordered = [...events];
  for (const [i, event] of events.entries()) {
    if (event.type !== "TimeoutNow" || event.kind !== "received") continue;
    const change = events
      .slice(0, i)
      .filter(({ type, peer }) => type === "" && peer === event.peer)
      .at(-1);
    if (change?.kind !== "closed") continue;
    ordered.splice(ordered.indexOf(event), 1);
    ordered.splice(ordered.indexOf(change), 0, event);
  }
  return ordered;
}

/** In milliseconds. A longer election may be the time for which one server was cut off, so its duration is omitted. */
const longestFailover = 2000;

function summarize(election: Election, record: ElectionRecord, state: State): ElectionSummary {
  const { term, leader, handover, votes, durationMs } = election,
    name = (id: string) => record.servers.find((server) => server.id === id)?.name ?? nameOf(state, id);
  // The numbers do not add up if this server had another configuration than the winner, or lacks a voter's report.
  const voters = record.servers.filter(({ voter }) => voter).map(({ id }) => id),
    addsUp = votes.every((id) => voters.includes(id)) && 2 * votes.length > voters.length;
  const electors = addsUp ? formatList(votes.map(name)) : "",
    tally = addsUp ? `Votes: ${electors} (${votes.length} of ${voters.length}).` : "A majority voted for it.";
  const elected = `${name(leader)} was elected in term ${term}.`,
    facts = { election, record, self: state.id, electors };
  if (!knowsPrevious(election, record, state.id))
    return { ...facts, previous: undefined, cause: undefined, headline: elected, details: tally };

  const { previous } = election,
    cause = causeOf(election, record, state.id);
  const fate = handover ? "handed over leadership" : (cause ?? "lost its leadership");
  const headline =
    leader === previous
      ? `${name(leader)} was re-elected in term ${term}.`
      : `The last leader, ${name(previous)}, ${fate}. ${elected}`;
  const took = `${handover ? "The handover" : "Failover"} took ${duration(durationMs)}.`,
    details = handover || durationMs <= longestFailover ? `${tally} ${took}` : tally;
  return { ...facts, previous, cause, headline, details };
}

/** In a larger room, a majority can elect a leader of which neither this server nor the next winner ever hears. */
export const maxServersForHistory = 3;

/**
 * Reports whether the server `self` can confirm whom the winner has replaced. The only partition that allows this is
 * the tour's, which cuts off that leader alone.
 */
function knowsPrevious({ previous }: Election, record: ElectionRecord, self: string): boolean {
  const { servers, events } = record;
  const hasOtherPartition = self !== previous && events.some(({ lost, peer }) => lost && peer !== previous);
  if (servers.length > maxServersForHistory || hasOtherPartition) return false;
  return hasSeenTermBefore(record) && lastLeaderIn(record, self) === previous;
}

/** Reports whether a record shows the leader or a campaign of the term before the winner's. */
function hasSeenTermBefore({ term, events }: ElectionRecord): boolean {
  const showsTerm = ({ type, lost }: ElectionEvent) => !lost && !type.includes("PreVote");
  return events.some((event) => event.term === term - 1 && showsTerm(event));
}

/** Returns the newest leader before the winner's term that the record of the server `self` shows. */
function lastLeaderIn({ term, events }: ElectionRecord, self: string): string | undefined {
  const earlier = events.filter((event) => event.type === "AppendEntries" && event.term < term);
  const [newest] = earlier.sort((a, b) => b.term - a.term);
  return newest?.kind === "sent" ? self : newest?.peer;
}

/** In milliseconds: by how much two servers' measurements of one election may differ. */
const clockSlack = 100;

function causeOf(election: Election, record: ElectionRecord, self: string): ElectionSummary["cause"] {
  const { previous, leader } = election,
    { events, servers } = record;
  if (previous === self) {
    const wasCut = events.some(({ peer, lost }) => peer === leader && lost),
      winnerWasAway = events.some(({ peer, kind }) => peer === leader && kind === "opened");
    return wasCut && !winnerWasAway ? "was cut off" : undefined;
  }
  if (hasGoneBefore(election, record)) return "went away";
  return servers.some(({ id, cut, connected }) => id === previous && cut && connected) ? "was cut off" : undefined;
}

/**
 * Reports whether the previous leader's connection is known to have closed before the election. A server that was cut
 * off from the winner cannot know: it may have followed the previous leader long after that was replaced.
 */
function hasGoneBefore({ previous, term, durationMs }: Election, record: ElectionRecord): boolean {
  const [first] = record.events;
  if (first?.peer !== previous) return false;
  const inTime = record.events.filter(({ atMs }) => atMs <= first.atMs + durationMs + clockSlack);
  if (!inTime.some(({ kind, peer }) => kind === "closed" && peer === previous)) return false;
  return record.events.some((event) => event.type === "RequestVote" && event.term === term && !event.lost);
}
