// Turns this server's record of an election into the steps of a replay. Every message in a step is one that this
// server sent or received, and another server's state is drawn only as far as its messages reveal it.

import type { MessageSent, ServerChange, Timeline, TimelineEvent } from "../../pictures/timeline";
import { sending } from "../../pictures/words";
import { count, formatList } from "../../ui/labels";
import type { ElectionSummary } from "../election";

/** view.ElectionRecord in wasm/tab/view/election.go. */
export interface ElectionRecord {
  term: number;
  events: ElectionEvent[];
  omitted: number;
}

export interface ElectionEvent {
  atMs: number;
  kind: "sent" | "received" | "closed";
  type: string;
  peer: string;
  term: number;
  rejected: boolean;
  entries: number;
  lost: boolean;
}

export interface ReplayStep {
  /** Milliseconds since the first step. */
  at: number;
  phase: string;
  sentence: string;
  /** The number of the timeline's events after which the step is drawn. Its messages are then in flight. */
  place: number;
  /** The numbers of its messages that did not arrive. */
  lost: number[];
}

export interface Replay {
  timeline: Timeline;
  steps: ReplayStep[];
  /** Says whose messages these are, and which are missing. */
  source: string;
}

/** Returns the replay of an election, as the server with the ID `self` has recorded it. */
export function replayOf(record: ElectionRecord, summary: ElectionSummary, self: string): Replay {
  const builder = new ReplayBuilder(record, summary, self);
  for (const group of groupsOf(record.events)) builder.add(group);
  return { timeline: builder.timeline, steps: builder.steps, source: sourceOf(record, summary, builder.name(self)) };
}

/** Groups consecutive events that are the same request to several servers, or the same reply from several. */
function groupsOf(events: readonly ElectionEvent[]): ElectionEvent[][] {
  const groups: ElectionEvent[][] = [];
  for (const event of events) {
    const group = groups.at(-1);
    if (group && belongsTo(group, event)) group.push(event);
    else groups.push([event]);
  }
  return groups;
}

function belongsTo(group: readonly ElectionEvent[], event: ElectionEvent): boolean {
  const first = group[0]!,
    isAlike = (["kind", "type", "term", "rejected"] as const).every((field) => first[field] === event[field]),
    isOwnRequestOrItsReply = (event.kind === "sent") !== isReply(event);
  return isAlike && isOwnRequestOrItsReply && group.every(({ peer }) => peer !== event.peer);
}

function isReply({ type }: ElectionEvent): boolean {
  return type.endsWith("Reply");
}

function sourceOf({ events, omitted }: ElectionRecord, { election }: ElectionSummary, name: string): string {
  const tookPart = events.some(({ type, term, lost }) => type === "RequestVote" && term === election.term && !lost);
  return [
    `These are the real messages that this tab, ${name}, sent and received, timed by its own clock.`,
    tookPart
      ? "Messages between other servers are missing."
      : "It took no part in the vote, so those messages are missing. The winner reports who voted.",
    omitted > 0 ? `${count(omitted, "message")} of earlier attempts are left out.` : "",
  ].join(" ");
}

class ReplayBuilder {
  readonly timeline: Timeline;
  readonly steps: ReplayStep[] = [];
  #start: number;
  #now = 0;
  #messages = 0;
  #inFlight: number[] = [];
  /** True once a step has said how the loss of the leader was noticed. */
  #isNoticed = false;
  /** The servers that are known to be gone, so that messages to them cannot arrive. */
  #gone = new Set<string>();
  /** The votes for this server in its latest campaign. */
  #votes: number[] = [];
  /** The latest term with a vote, and the servers that are known to have been candidates in it. */
  #campaign = { term: 0, candidates: new Set<string>(), isOver: true };

  constructor(
    record: ElectionRecord,
    readonly summary: ElectionSummary,
    readonly self: string,
  ) {
    const strangers = new Set(record.events.map(({ peer }) => peer));
    for (const { id } of summary.servers) strangers.delete(id);
    const servers = [...summary.servers, ...[...strangers].map((id) => ({ id, name: id.slice(0, 8) }))];
    this.timeline = { servers, events: [], end: 0 };
    this.#start = record.events[0]?.atMs ?? 0;
  }

  name(id: string): string {
    return this.timeline.servers[this.#index(id)]?.name ?? id.slice(0, 8);
  }

  add(group: readonly ElectionEvent[]): void {
    const first = group[0]!,
      { election } = this.summary;
    this.timeline.end = this.#now = Math.max(this.#now, first.atMs - this.#start);
    if (first.kind === "closed") return this.#addClosed(first.peer);
    const isReplication = /^(AppendEntries|InstallSnapshot)/.test(first.type);
    if (isReplication && first.term < election.term) return this.#addLastHeartbeat(group);
    if (!this.#isNoticed) this.#addNotice(first);
    if (isReplication) this.#addFirstEntry(group);
    else this.#addCampaign(group);
  }

  #addLastHeartbeat(group: readonly ElectionEvent[]): void {
    const { previous } = this.summary.election,
      { term, peer } = group[0]!,
      leader = this.#index(previous);
    for (const id of [this.self, peer])
      this.#change(id, { term, leader, role: id === previous ? "leader" : "follower" });
    this.#step("Last heartbeat", group, (sent) => `As the leader of term ${term}, ${sent}.`);
  }

  #addClosed(peer: string): void {
    const closes = `The connection to ${this.name(peer)} closes`;
    this.#gone.add(peer);
    this.#change(peer, { up: false });
    if (this.#isNoticed || this.summary.election.handover)
      return this.#step("Connection closed", [], () => `${closes}.`);
    this.#isNoticed = true;
    this.#change(this.self, { leader: null });
    this.#step("The loss is noticed", [], () => `${closes}, so ${this.name(this.self)} knows that its leader is gone.`);
  }

  /** Adds the step that explains an election which no closed connection has explained. */
  #addNotice({ kind, type, peer }: ElectionEvent): void {
    const { election, cause } = this.summary,
      [previous, me] = [this.name(election.previous), this.name(this.self)];
    this.#isNoticed = true;
    if (cause === "was cut off") this.#change(election.previous, { cut: true });
    if (election.handover) {
      const sentence = `${previous} asks ${this.name(election.leader)} to take over, so nobody waits for a timeout.`;
      if (type !== "TimeoutNow") this.#step("Handover", [], () => sentence);
      return;
    }
    if (!/^Request(Pre)?Vote$/.test(type)) return; // this server has seen nothing of how it began
    const sentence =
      kind === "received"
        ? `${this.name(peer)} has given up on ${previous} first, as its request shows.`
        : election.previous === this.self
          ? `${me} no longer leads, and its election timeout expires.`
          : `${me} has not heard from ${previous} again, and its election timeout expires.`;
    this.#step("The loss is noticed", [], () => sentence);
  }

  #addCampaign(group: readonly ElectionEvent[]): void {
    const { kind, type, term, peer, rejected } = group[0]!,
      sender = kind === "sent" ? this.self : peer;
    if (type === "TimeoutNow")
      return this.#step("Handover", group, (sent) => `${sent}, which asks it to start an election at once.`);
    if (!isReply(group[0]!) && term > this.#campaign.term) this.#endCampaign();
    if (type === "RequestPreVote") this.#change(sender, { role: "precandidate", leader: null });
    if (type === "RequestVote") {
      if (term > this.#campaign.term) this.#campaign = { term, candidates: new Set(), isOver: false };
      if (term === this.#campaign.term) this.#campaign.candidates.add(sender);
      this.#votes = [this.#index(sender)];
      this.#change(sender, { role: "candidate", term, leader: null, votedFor: this.#votes[0]!, votes: this.#votes });
    }
    if (type === "RequestVoteReply" && !rejected) {
      const candidate = kind === "sent" ? peer : this.self,
        voters = kind === "sent" ? [this.self] : group.map(({ peer }) => peer);
      for (const id of voters)
        this.#change(id, { role: "follower", term, leader: null, votedFor: this.#index(candidate) });
      this.#votes = [...new Set([this.#index(candidate), ...this.#votes, ...voters.map((id) => this.#index(id))])];
      this.#change(candidate, { votes: this.#votes });
    }
    const remark = this.#remarkOn(group, sender);
    this.#step(type.includes("PreVote") ? "Pre-vote" : "Vote", group, (sent) => `${sent}${remark}.`);
  }

  /** Returns what follows the sentence about a message of a campaign, without the final period. */
  #remarkOn(group: readonly ElectionEvent[], sender: string): string {
    const { type, term, rejected } = group[0]!;
    if (type === "RequestVote") return ", and votes for itself";
    if (type === "RequestPreVote" && !this.steps.some(({ phase }) => phase === "Pre-vote"))
      return ". This only tests its chances, and binds nobody";
    if (type === "RequestPreVoteReply" && rejected)
      return ". That usually means that it still trusts a leader, or has a newer log or term";
    const isRival = term === this.#campaign.term && this.#campaign.candidates.has(sender) && group.length === 1;
    return type === "RequestVoteReply" && rejected && isRival ? ", because it has voted for itself in this term" : "";
  }

  /** Adds the step that explains why another term begins, if a term has had candidates. */
  #endCampaign(): void {
    const { term, candidates, isOver } = this.#campaign;
    if (isOver) return;
    this.#campaign.isOver = true;
    const names = formatList([...candidates].map((id) => this.name(id))),
      next = "After a random timeout, a server tries again in a higher term.";
    if (candidates.size > 1) this.#step("Split vote", [], () => `${names} were rivals in term ${term}. ${next}`);
    else this.#step("No winner", [], () => `${names} has not appeared as the leader of term ${term}. ${next}`);
  }

  #addFirstEntry(group: readonly ElectionEvent[]): void {
    const { leader, term, votes } = this.summary.election,
      first = group[0]!,
      now = { term, leader: this.#index(leader), cut: false };
    if (isReply(first)) {
      const followers = first.kind === "sent" ? [this.self] : group.map(({ peer }) => peer);
      for (const id of followers) this.#change(id, { ...now, role: "follower" });
      return this.#step("First entry", group, (sent) => `${sent}.`);
    }
    const isNews = !this.steps.some(({ phase }) => phase === "New leader"),
      voters = formatList(votes.map((id) => this.name(id)));
    this.#change(leader, { ...now, role: "leader" });
    if (isNews) this.#step("New leader", group, (sent) => `Elected by the votes of ${voters}, ${sent}.`);
    else this.#step("First entry", group, (sent) => `${sent}.`);
  }

  /** Adds a step with the given messages. `describe` gets the lessons' sentence about them. */
  #step(phase: string, group: readonly ElectionEvent[], describe: (sent: string) => string): void {
    for (const message of this.#inFlight) this.#push({ at: this.#now, kind: "received", message });
    const messages = group.map((event) => this.#message(event)),
      lost = messages.filter((_, i) => this.#isLost(group[i]!));
    for (const message of messages) this.#push({ at: this.#now, kind: "sent", ...message });
    this.#inFlight = messages.map(({ message }) => message);
    // The sentence names the servers that were reached. The picture shows the lost messages too.
    const named = lost.length < messages.length ? messages.filter((message) => !lost.includes(message)) : messages,
      names = (end: "from" | "to") => [...new Set(named.map((message) => this.timeline.servers[message[end]]!.name))];
    const sent = named[0] ? sending(named[0], names("from"), names("to")) : "",
      isInVain = messages.length > 0 && lost.length === messages.length;
    this.steps.push({
      at: this.#now,
      phase,
      sentence: isInVain ? `${sent}, but that does not arrive.` : describe(sent),
      place: this.timeline.events.length,
      lost: lost.map(({ message }) => message),
    });
  }

  #isLost({ kind, lost, peer }: ElectionEvent): boolean {
    if (kind === "received") this.#gone.delete(peer);
    return lost || this.#gone.has(peer);
  }

  #message(event: ElectionEvent): MessageSent {
    const [me, peer] = [this.#index(this.self), this.#index(event.peer)];
    return {
      message: ++this.#messages,
      from: event.kind === "sent" ? me : peer,
      to: event.kind === "sent" ? peer : me,
      type: event.type.replace(/Reply$/, ""),
      term: event.term,
      reply: isReply(event),
      yes: !event.rejected,
      entries: new Array<number>(event.entries).fill(event.term),
      text: "",
    };
  }

  #change(id: string, change: ServerChange): void {
    this.#push({ at: this.#now, kind: "server", server: this.#index(id), ...change });
  }

  #push(event: TimelineEvent): void {
    this.timeline.events.push(event);
  }

  #index(id: string): number {
    return this.timeline.servers.findIndex((server) => server.id === id);
  }
}
