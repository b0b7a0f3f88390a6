// Turns this server's record of an election into the steps of a replay. Every message in a step is one that this
// server sent or received, and another server's state is drawn only as far as its messages reveal it.

import type { MessageSent, Moment, ServerChange, ServerNow, Timeline, TimelineEvent } from "../../pictures/timeline";
import { sending, standing } from "../../pictures/words";
import { count } from "../../ui/labels";
import type { ElectionSummary } from "../election";
import type { ElectionEvent } from "../election-json";
import { isReply, isRequest, oldLeaderOf, partsOf, requesterOf, type Part } from "./parts";
import { campaignInTurn, Reasons } from "./reasons";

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
  /** For each of the timeline's servers, whether it is a voter. */
  isVoter: boolean[];
  /** Says whose messages these are, and which are missing. */
  source: string;
}

export function replayOf(summary: ElectionSummary): Replay {
  const builder = new ReplayBuilder(summary);
  const isVoter = summary.record.servers.map(({ voter }) => voter);
  return { timeline: builder.timeline, steps: builder.steps, isVoter, source: sourceOf(summary) };
}

/** Reports whether a server runs, but this tab does not know its role and term. */
export function isUnknown({ up, term, role }: ServerNow): boolean {
  return up && term === 0 && role === "follower";
}

/** Returns the label of each server at a moment, with its shorter alternatives. */
export function labelsAt({ timeline, isVoter }: Replay, { servers }: Moment): string[][] {
  return servers.map((server, i) => {
    if (!server.up) return ["away"];
    if (isUnknown(server)) return [server.cut ? "cut off" : "running"];
    if (server.role === "candidate" && server.votes.length === 0) return ["candidate"]; // its votes are unknown
    // Other parts of the page call such a server a learner or a standby.
    if (!isVoter[i] && server.role === "follower" && server.votedFor === null) return ["does not vote", "no vote"];
    return standing(server, i, (index) => timeline.servers[index]!.name);
  });
}

function sourceOf(summary: ElectionSummary): string {
  const { servers, omitted } = summary.record,
    { name } = servers.find(({ id }) => id === summary.self)!;
  return [
    `These are the real messages that this tab, ${name}, sent and received, timed by its own clock.`,
    voteOf(summary)
      ? "Messages between other servers are missing, so their terms can be unknown."
      : "It took no part in the vote, so those messages are missing. The winner reports who voted.",
    omitted > 0 ? `${count(omitted, "message")} of earlier attempts are left out.` : "",
  ].join(" ");
}

/** Returns the winner's request for votes, if this server has sent or received it. */
function voteOf({ record, election, self }: ElectionSummary): ElectionEvent | undefined {
  return record.events.find((event) => {
    const isOfWinner = event.term === election.term && requesterOf(event, self) === election.leader;
    return event.type === "RequestVote" && isOfWinner && !event.lost;
  });
}

/** In milliseconds: how long after a message the role that it has shown is still drawn. */
const roleLifetime = 100;
/** The largest room in which all servers connect to each other: smallRoom in wasm/tab/hubs.go. */
const largestFullMesh = 12;
const unknownRole: ServerChange = { role: "follower", term: 0, votedFor: null, leader: null, votes: [] };

class ReplayBuilder {
  readonly timeline: Timeline;
  readonly steps: ReplayStep[] = [];
  #reasons: Reasons;
  #parts: Part[];
  #self: string;
  /** The latest event that a step has shown, and its time. A step that folds a long time can overtake the next one. */
  #latest: ElectionEvent;
  #now = 0;
  #messages = 0;
  #inFlight: number[] = [];
  /** The time until which each server's role is drawn. */
  #knownUntil = new Map<string, number>();
  /** The servers that are known to have voted for the winner. */
  #votes: string[];

  constructor(readonly summary: ElectionSummary) {
    this.timeline = { servers: summary.record.servers.map(({ id, name }) => ({ id, name })), events: [], end: 0 };
    this.#reasons = new Reasons(summary);
    this.#parts = partsOf(summary);
    this.#self = summary.self;
    this.#votes = [summary.election.leader];
    this.#latest = summary.record.events[0]!;
    const firstCampaign = this.#parts.find(({ events }) => events.some(isRequest));
    for (const part of this.#parts) {
      // These steps show a result, which holds only after their last event.
      const isResult = part.kind === "connections" || part.events[0]!.type === "AppendEntriesReply";
      this.#moveTo(part.events.at(isResult ? -1 : 0)!);
      if (part === firstCampaign) this.#addCause(part.events.find(isRequest)!);
      this.#add(part);
    }
  }

  /** Advances to the time of an event, draws who is absent then, and forgets the roles that may have changed. */
  #moveTo(event: ElectionEvent): void {
    const { events, servers } = this.summary.record;
    if (event.atMs >= this.#latest.atMs) this.#latest = event;
    this.timeline.end = this.#now = this.#latest.atMs - events[0]!.atMs;
    const absent = this.#reasons.absentAt(this.#latest);
    // In a large room, learners are not connected to each other, so one does not know whether another is away.
    const isVoter = servers.some(({ id, voter }) => id === this.#self && voter),
      knowsAll = isVoter || servers.length <= largestFullMesh;
    for (const { id, voter } of servers) {
      const isAway = absent.includes(id) && (voter || knowsAll),
        isOutdated = isAway || (this.#knownUntil.get(id) ?? 0) < this.#now;
      this.#change(id, { up: !isAway, ...(isOutdated && this.#withoutMessages(id)) });
    }
  }

  /** Returns what is known of a server that no message has revealed. This server has recorded its own state. */
  #withoutMessages(id: string): ServerChange {
    const { ownRole: role, ownTerm: term } = this.#latest;
    return id === this.#self ? { ...unknownRole, role, term } : unknownRole;
  }

  /** Stops drawing what earlier messages have shown of a server. */
  #forget(id: string): void {
    this.#reveal(id, this.#withoutMessages(id));
  }

  #add(part: Part): void {
    const reasons = this.#reasons;
    switch (part.kind) {
      case "heartbeat":
        return this.#addLastHeartbeat(part.events);
      case "loss":
        return this.#addLoss(part.events[0]!);
      case "connections":
        return this.#step("Connections", [], () => reasons.connections(part));
      case "handover":
        return this.#step("Handover", firstRound(part.events), (sent) => `${sent}, which asks it to campaign at once.`);
      case "retries":
        return this.#addFolded("Failed pre-vote", part.events.filter(isRequest), reasons.retries(part));
      case "failed":
        return this.#addFolded("No winner", part.events.filter(isVoteRequest), reasons.failed(part));
      case "rival":
        return this.#addFolded("Rival", part.events.filter(isVoteRequest), reasons.rival(part));
      case "winner":
        if (part.events[0]!.type.includes("Vote")) return this.#addCampaign(firstRound(part.events));
        return this.#addFirstEntry(part.events);
    }
  }

  #addLastHeartbeat(events: readonly ElectionEvent[]): void {
    const { term, kind } = events[0]!,
      oldLeader = requesterOf(events[0]!, this.#self),
      leader = this.#index(oldLeader);
    this.#reveal(oldLeader, { term, leader, role: "leader" });
    // A follower stays in its term until its next message of a campaign, unless that shows a term in between.
    const skipsTerm = (this.summary.record.events.find(isRequest)?.term ?? Infinity) > term + 1;
    if (kind === "received")
      this.#reveal(this.#self, { term, leader, role: "follower" }, skipsTerm ? roleLifetime : Infinity);
    this.#step("Last heartbeat", events, (sent) => `As the leader of term ${term}, ${sent}.`);
  }

  #addLoss(loss: ElectionEvent): void {
    const reasons = this.#reasons,
      closes = `The connection to ${reasons.name(loss.peer)} closes`,
      hasCampaigns = this.#parts.some(({ events }) => events.some(isRequest));
    const isCause = reasons.hasStartedCampaign(loss);
    if (!isCause && hasCampaigns) return this.#step("Connections", [], () => `${closes}.`);
    const noticed = `${closes}, so ${reasons.name(this.#self)} knows that its leader is gone.`;
    this.#change(this.#self, { leader: null });
    this.#step("The loss is noticed", [], () => (isCause ? `${noticed} ${campaignInTurn}` : noticed));
  }

  /** Adds the step that explains the first campaign, unless a closed connection or a TimeoutNow does. */
  #addCause(request: ElectionEvent): void {
    const { election, cause, record } = this.summary,
      reasons = this.#reasons;
    const loss = this.#parts.find(({ kind }) => kind === "loss")?.events[0];
    if (this.#parts.some(({ kind }) => kind === "handover") || (loss && reasons.hasStartedCampaign(loss))) return;
    const isSameLeader = oldLeaderOf(record.events, this.#self) === this.summary.previous;
    // A server that was cut off has timed out by itself, and learns of the handover only later.
    if (election.handover && isSameLeader && request === voteOf(this.summary)) {
      const asks = `${reasons.name(election.previous)} has asked ${reasons.name(election.leader)} to take over`;
      return this.#step("Handover", [], () => `${asks}, so nobody waits for a timeout.`);
    }
    if (cause === "was cut off" && isSameLeader) this.#change(election.previous, { cut: true });
    this.#step("Timeout", [], () => reasons.firstToTimeOut(request));
  }

  /** Adds a step for many messages. It draws the first requests, and the sentence tells of all. */
  #addFolded(phase: string, requests: readonly ElectionEvent[], sentence: string): void {
    const drawn = firstRound(requests);
    this.#moveTo(drawn[0]!);
    this.#forget(this.#self);
    this.#revealCandidate(drawn[0]!, roleLifetime);
    this.#step(phase, drawn, () => sentence);
  }

  #revealCandidate(request: ElectionEvent, lifetime: number): void {
    const id = requesterOf(request, this.#self),
      index = this.#index(id);
    const role: ServerChange = isVoteRequest(request)
      ? { role: "candidate", term: request.term, votedFor: index, votes: [index] }
      : { role: "precandidate", term: request.term - 1 };
    this.#reveal(id, { ...unknownRole, ...role }, lifetime);
  }

  #addCampaign(events: readonly ElectionEvent[]): void {
    const { leader, term } = this.summary.election,
      first = events[0]!,
      phase = first.type.includes("PreVote") ? "Pre-vote" : "Vote";
    if (isRequest(first)) this.#revealCandidate(first, this.#untilElected());
    else if (phase === "Vote" && first.rejected && first.kind === "sent") this.#forget(this.#self);
    else if (phase === "Vote" && !first.rejected) {
      const voters = this.#sendersOf(events),
        vote: ServerChange = { role: "follower", term, leader: null, votedFor: this.#index(leader) };
      for (const id of voters) this.#reveal(id, vote, this.#untilElected());
      this.#votes.push(...voters);
      this.#change(leader, { votes: this.#votes.map((id) => this.#index(id)) });
    }
    this.#step(phase, events, (sent) => `${sent}${remarkOn(first)}.`);
  }

  /** Returns how long the roles in the winning campaign last: to its end, unless other campaigns of this tab follow. */
  #untilElected(): number {
    const { events } = this.summary.record,
      later = events.slice(events.indexOf(voteOf(this.summary)!));
    const isInterrupted = later.some(({ type, kind }) => type === "RequestPreVote" && kind === "sent");
    return isInterrupted ? roleLifetime : Infinity;
  }

  #addFirstEntry(events: readonly ElectionEvent[]): void {
    const { election, electors } = this.summary,
      now = { term: election.term, leader: this.#index(election.leader), cut: false };
    if (isReply(events[0]!)) {
      for (const id of this.#sendersOf(events)) this.#reveal(id, { ...now, role: "follower" }, Infinity);
      return this.#step("First entry", events, (sent) => `${sent}.`);
    }
    // A tab that has missed the vote can learn of it much later, when the voters may have other roles.
    const voters = voteOf(this.summary) && this.#untilElected() === Infinity ? election.votes : [];
    for (const { id } of this.timeline.servers) {
      const isFollower = voters.includes(id) && !this.#votes.includes(id);
      if (isFollower) this.#reveal(id, { ...unknownRole, term: election.term, votedFor: now.leader }, Infinity);
      else if (!voters.includes(id)) this.#forget(id);
    }
    this.#reveal(election.leader, { ...now, role: "leader" }, Infinity);
    const elected = electors ? `Elected by the votes of ${electors}` : "Elected by a majority";
    this.#step("New leader", events, (sent) => `${elected}, ${sent}.`);
  }

  #sendersOf(events: readonly ElectionEvent[]): string[] {
    return events.map(({ kind, peer }) => (kind === "sent" ? this.#self : peer));
  }

  /** Adds a step with the given messages. `describe` gets the lessons' sentence about them. */
  #step(phase: string, events: readonly ElectionEvent[], describe: (sent: string) => string): void {
    for (const message of this.#inFlight) this.#push({ at: this.#now, kind: "received", message });
    const messages = events.map((event) => this.#message(event)),
      lost = messages.filter((_, i) => events[i]!.lost);
    for (const message of messages) this.#push({ at: this.#now, kind: "sent", ...message });
    this.#inFlight = messages.map(({ message }) => message);
    // The sentence names the servers that were reached. The picture shows the lost messages too.
    const isInVain = messages.length > 0 && lost.length === messages.length,
      named = isInVain ? messages : messages.filter((message) => !lost.includes(message));
    const names = (end: "from" | "to") => [...new Set(named.map((m) => this.timeline.servers[m[end]]!.name))],
      sent = named[0] ? sending(named[0], names("from"), names("to")) : "";
    this.steps.push({
      at: this.#now,
      phase,
      sentence: describe(isInVain ? `${sent} in vain` : sent),
      place: this.timeline.events.length,
      lost: lost.map(({ message }) => message),
    });
  }

  #message(event: ElectionEvent): MessageSent {
    const [me, peer] = [this.#index(this.#self), this.#index(event.peer)];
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

  /** Draws the role that a message has shown, for a number of milliseconds. */
  #reveal(id: string, role: ServerChange, lifetime = roleLifetime): void {
    this.#knownUntil.set(id, this.#now + lifetime);
    this.#change(id, role);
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

function isVoteRequest({ type }: ElectionEvent): boolean {
  return type === "RequestVote";
}

/** Returns the first message, and those after it that are the same for another server. */
function firstRound(events: readonly ElectionEvent[]): ElectionEvent[] {
  const { kind, term, type } = events[0]!,
    isOwnRequestOrItsReply = (kind === "sent") !== isReply(events[0]!);
  if (!isOwnRequestOrItsReply) return [events[0]!];
  const alike = events.filter((event) => event.kind === kind && event.term === term && event.type === type);
  return alike.filter((event) => alike.find(({ peer }) => peer === event.peer) === event);
}

/** Returns what follows the sentence about a message of the winning campaign, without the final period. */
function remarkOn({ type }: ElectionEvent): string {
  if (type === "RequestVote") return ", and votes for itself";
  if (type === "RequestPreVote") return ". This only tests its chances, and binds nobody";
  return "";
}
