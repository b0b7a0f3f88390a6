// The sentences of a replay that explain: why a server campaigned first, and why an attempt failed. They state only
// what the record shows.

import { formatList } from "../../ui/labels";
import type { ElectionSummary } from "../election";
import type { ElectionEvent } from "../election-json";
import { isRequest, oldLeaderOf, requesterOf, type Part } from "./parts";

/** In milliseconds: how much later than another server this one may notice that a connection has closed. */
const noticeDelay = 200;
/** In milliseconds: a leader that was silent for less than this has missed no heartbeat. */
const minSilence = 250;

/** Says why servers campaign as soon as the old leader's connection has closed: see campaignDelay in package raft. */
export const campaignInTurn =
  "In Raft, a follower normally waits for a random timeout. " +
  "As a shortcut, these tabs campaign at once, in the order of their IDs.";

export class Reasons {
  readonly #events: readonly ElectionEvent[];

  constructor(readonly summary: ElectionSummary) {
    this.#events = summary.record.events;
  }

  name(id: string): string {
    return this.summary.record.servers.find((server) => server.id === id)?.name ?? id.slice(0, 8);
  }

  /** Returns the servers to which this one had no connection at an event. */
  absentAt(event: ElectionEvent): string[] {
    const changes = this.#events.slice(this.#events.indexOf(event) + 1).filter(({ type }) => type === "");
    const isAbsent = ({ id, connected }: { id: string; connected: boolean }) => {
      const next = changes.find(({ peer }) => peer === id);
      return next ? next.kind === "opened" : !connected;
    };
    return this.summary.record.servers.filter(isAbsent).map(({ id }) => id);
  }

  /** Reports whether the closing of the old leader's connection has started the first campaign. */
  hasStartedCampaign(loss: ElectionEvent): boolean {
    const first = this.#events.find(isRequest);
    return first !== undefined && loss.atMs <= first.atMs + noticeDelay && !this.summary.election.handover;
  }

  /** Says why a server campaigned first, if no connection has closed. It may have done so unseen for a long time. */
  firstToTimeOut(request: ElectionEvent): string {
    const { self } = this.summary,
      oldLeader = oldLeaderOf(this.#events, self) ?? self,
      first = requesterOf(request, self);
    const timeout =
      "A server campaigns when its election timeout expires, normally after a random time without a heartbeat. " +
      `The first request that this tab sees is ${this.name(first)}'s.`;
    if (first === oldLeader) return `${this.name(oldLeader)} no longer leads. ${timeout}`;
    // A leader can get the first request before it has stepped down, and cannot know what the candidate has heard.
    if (oldLeader === self) return timeout;
    // The candidate was told to time out, or has come back from a partition.
    if (request.atMs - this.#events[0]!.atMs < minSilence) return timeout;
    return `${this.name(self)} has heard no more from ${this.name(oldLeader)}. ${timeout}`;
  }

  /** Says what has changed by the time of the part's last event. */
  connections({ events }: Part): string {
    const sentences = [...new Set(events.map(({ peer }) => peer))].map((peer) => {
      const changes = events.filter((event) => event.peer === peer),
        name = this.name(peer);
      if (changes.at(-1)!.kind === "closed") return `The connection to ${name} has closed.`;
      return changes.length > 1 ? `${name} has left and connected again.` : `${name} has connected.`;
    });
    return sentences.join(" ");
  }

  retries({ events }: Part): string {
    const { self } = this.summary;
    const sentences = this.#candidates(events).map((id) => {
      const requests = events.filter((event) => isRequest(event) && requesterOf(event, self) === id),
        often = this.#often(requests),
        when = this.absentAt(events[0]!).includes(id) ? "Later, after it has connected, " : "";
      return id === self
        ? `${this.name(id)} asks ${often} whether it could win, and gets no majority in time.`
        : `${when}${this.name(id)} asks this tab ${often} whether it could win.`;
    });
    return [...sentences, ...this.#obstacle(events)].join(" ");
  }

  failed({ events }: Part): string {
    const requests = events.filter(({ type }) => type === "RequestVote"),
      candidates = this.#candidates(requests);
    const terms = requests.map(({ term }) => term),
      [first, last] = [Math.min(...terms), Math.max(...terms)];
    const names = this.#names(candidates),
      inOneTerm = `${names} ${candidates.length > 1 ? "campaign" : "campaigns"} in term ${first}`,
      campaigns = first === last ? inOneTerm : `From term ${first} to ${last}, there are campaigns by ${names}`;
    const isSplit = first === last && candidates.length > 1,
      votes = events.filter(({ type }) => type.startsWith("RequestVote")),
      why = isSplit ? ["The vote is split, because each votes for itself."] : this.#obstacle(votes);
    const next = "After a random timeout, a server tries again in a higher term.";
    return [`${campaigns}, and this tab hears of no winner.`, ...why, next].join(" ");
  }

  rival({ events }: Part): string {
    const rivals = this.#candidates(events);
    const [campaigns, gets] = rivals.length > 1 ? ["campaign", "get"] : ["campaigns", "gets"],
      { term } = this.summary.election;
    return `${this.#names(rivals)} ${campaigns} in term ${term} as well, but ${gets} no majority.`;
  }

  /** Returns a sentence that says what stood in the way of some attempts, if their messages show it. */
  #obstacle(events: readonly ElectionEvent[]): string[] {
    const { self } = this.summary,
      voters = this.#voters,
      needed = Math.floor(voters.length / 2) + 1;
    const own = events.filter((event) => isRequest(event) && event.kind === "sent"),
      reached = voters.filter((id) => id === self || own.find(({ peer }) => peer === id)?.lost === false).length;
    if (own.length > 0 && reached < needed) {
      const counting = this.#connectionsChangeDuring(own) ? "At first, counting itself" : "Counting itself",
        reach = `${this.name(self)} reaches ${reached} of ${voters.length} voters, and needs ${needed}`;
      return [`${counting}, ${reach}.`, ...this.#cutLinks(own)];
    }
    const refusal = events.find(({ rejected }) => rejected);
    if (!refusal) return [];
    const refuser = refusal.kind === "sent" ? self : refusal.peer;
    return [`${this.name(refuser)} refuses ${this.name(requesterOf(refusal, self))}.`];
  }

  /** Reports whether a connection opens or closes between the first and the last of some events. */
  #connectionsChangeDuring(events: readonly ElectionEvent[]): boolean {
    const [first, last] = [this.#events.indexOf(events[0]!), this.#events.indexOf(events.at(-1)!)];
    return this.#events.slice(first, last).some(({ type }) => type === "");
  }

  /** Returns a sentence about the first requests to each server that were lost although it was connected, if any. */
  #cutLinks(requests: readonly ElectionEvent[]): string[] {
    const cut = this.#voters.filter((id) => {
      const first = requests.find(({ peer }) => peer === id);
      return first?.lost && !this.absentAt(first).includes(id);
    });
    if (cut.length === 0) return [];
    return [`Its first requests to ${this.#names(cut)} are dropped on the way, as in a partition.`];
  }

  /** Says how often one server has made a request. */
  #often(requests: readonly ElectionEvent[]): string {
    const timesTo = (peer: string) =>
      requests.filter((request) => request.peer === peer).reduce((sum, { repeats }) => sum + 1 + repeats, 0);
    const times = Math.max(...requests.map(({ peer }) => timesTo(peer))),
      words = ["once", "twice"][times - 1] ?? `${times} times`;
    return this.summary.record.omitted > 0 ? `at least ${words}` : words;
  }

  #candidates(events: readonly ElectionEvent[]): string[] {
    return [...new Set(events.filter(isRequest).map((event) => requesterOf(event, this.summary.self)))];
  }

  #names(ids: readonly string[]): string {
    return formatList(ids.map((id) => this.name(id)));
  }

  /** In the order of their IDs. */
  get #voters(): string[] {
    return this.summary.record.servers.filter(({ voter }) => voter).map(({ id }) => id);
  }
}
