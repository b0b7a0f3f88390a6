// Divides the record of an election into the parts that a replay shows as steps. The winning campaign keeps one part
// for each kind of message. Everything else is folded: all pre-votes that led nowhere are one part, and so is a term
// that has no winner.

import type { ElectionSummary } from "../election";
import type { ElectionEvent } from "../election-json";

export interface Part {
  /** "loss" is the first closing of the old leader's connection. A "rival" campaigns in the winner's term. */
  kind: "heartbeat" | "loss" | "connections" | "handover" | "retries" | "failed" | "rival" | "winner";
  events: ElectionEvent[];
}

/** If more terms than this have failed, they share one part. */
const maxFailedTerms = 2;

export function isRequest({ type }: ElectionEvent): boolean {
  return type === "RequestPreVote" || type === "RequestVote";
}

export function isReply({ type }: ElectionEvent): boolean {
  return type.endsWith("Reply");
}

/** Returns the server that has made a request, given that request or the reply to it. */
export function requesterOf(event: ElectionEvent, self: string): string {
  return (event.kind === "sent") !== isReply(event) ? self : event.peer;
}

/** Returns the parts in the order of their first events. */
export function partsOf({ record, election, self }: ElectionSummary): Part[] {
  const isOfMember = ({ peer }: ElectionEvent) => record.servers.some(({ id }) => id === peer),
    oldTerm = oldLeaderOf(record.events, self) ? record.events[0]!.term : 0;
  // A TimeoutNow can arrive after the election that it was meant to start.
  const isOutdated = ({ type, term }: ElectionEvent) => type === "TimeoutNow" && term < oldTerm,
    events = record.events.filter((event) => isOfMember(event) && !isOutdated(event)),
    loss = lossOf(events, self);
  const campaignTerms = campaignTermsOf(events, self),
    failedTerms = new Set([...campaignTerms.values()].filter((term) => term !== election.term));
  const parts: Part[] = [],
    byKey = new Map<string, Part>();

  /** Returns an event's kind of part, and what tells apart the parts of that kind. */
  function classify(event: ElectionEvent): [Part["kind"], unknown?] {
    const { type, term, rejected } = event,
      campaignTerm = campaignTerms.get(event);
    if (event === loss) return ["loss"];
    // Changes of connections share a part until a part of another kind begins.
    if (type === "") return ["connections", parts.filter(({ kind }) => kind !== "connections").length];
    if (type === "TimeoutNow") return ["handover"];
    if (!type.includes("Vote")) return term < election.term ? ["heartbeat"] : ["winner", isReply(event)];
    if (campaignTerm === undefined) return ["retries"];
    if (campaignTerm !== election.term) return ["failed", failedTerms.size <= maxFailedTerms && campaignTerm];
    return requesterOf(event, self) === election.leader ? ["winner", `${type} ${rejected}`] : ["rival"];
  }

  for (const event of events) {
    const [kind, detail] = classify(event),
      key = `${kind} ${detail}`,
      part = byKey.get(key) ?? { kind, events: [] };
    if (!byKey.has(key)) parts.push(part);
    byKey.set(key, part);
    part.events.push(event);
  }
  // A reply can outlive its request, if a heartbeat has restarted the record in between.
  return parts.filter(({ kind, events }) => kind !== "retries" || events.some(isRequest));
}

/** Returns the leader whose last message begins a record. */
export function oldLeaderOf([first]: readonly ElectionEvent[], self: string): string | undefined {
  return first?.type === "AppendEntries" || first?.type === "InstallSnapshot" ? requesterOf(first, self) : undefined;
}

/** Returns the first event in which the connection to the old leader closes. */
function lossOf(events: readonly ElectionEvent[], self: string): ElectionEvent | undefined {
  const oldLeader = oldLeaderOf(events, self);
  return events.find(({ kind, peer }) => kind === "closed" && peer === oldLeader);
}

/**
 * Returns the term of the campaign to which each message belongs. A campaign is a server's request for votes, the
 * pre-vote just before it, and the replies to both. Pre-votes that no such request follows belong to no campaign.
 */
function campaignTermsOf(events: readonly ElectionEvent[], self: string): Map<ElectionEvent, number> {
  const terms = new Map<ElectionEvent, number>();
  for (const candidate of new Set(events.map((event) => requesterOf(event, self)))) {
    const own = events.filter((event) => event.type.includes("Vote") && requesterOf(event, self) === candidate);
    let term: number | undefined;
    for (const [i, event] of own.entries()) {
      if (event.type === "RequestVote") {
        term = event.term;
        for (const earlier of lastPreVote(own.slice(0, i), term)) terms.set(earlier, term);
      } else if (event.type === "RequestPreVote") term = undefined;
      if (term !== undefined) terms.set(event, term);
    }
  }
  return terms;
}

/** Returns the last round of pre-votes for a term, with its replies, if one server's messages end with such a round. */
function lastPreVote(own: readonly ElectionEvent[], term: number): ElectionEvent[] {
  const asked = new Set<string>();
  let start = own.length;
  for (let i = own.length - 1; i >= 0; i--) {
    const { type, peer } = own[i]!;
    if (isReply(own[i]!) && asked.size === 0) continue;
    const isOfRound = type === "RequestPreVote" && own[i]!.term === term && !asked.has(peer);
    if (!isOfRound) break;
    asked.add(peer);
    start = i;
  }
  const round = own.slice(start).filter(({ type }) => type.startsWith("RequestPreVote"));
  // A round that reached nobody has led to no campaign. Pre-vote was turned off after it.
  return round.every(({ lost }) => lost) ? [] : round;
}
