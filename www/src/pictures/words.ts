// Describes a timeline's events in sentences, for captions and screen readers.

import { formatList } from "../ui/labels";
import type { Entry, MessageSent, ServerChange, ServerNow, Timeline, TimelineEvent } from "./timeline";

const roles = {
  follower: "follower",
  precandidate: "pre-candidate",
  candidate: "candidate",
  leader: "leader",
  learner: "learner",
  nonmember: "non-member",
};

/** Returns the label for a server's status, followed by shorter alternatives for narrow spaces. */
export function standing(server: ServerNow, index: number, name: (index: number) => string): string[] {
  if (!server.up) return server.cut ? ["stopped, cut off", "stopped"] : ["stopped"];
  if (server.role === "nonmember" && server.term === 0 && !server.cut) return ["new server", "new"];
  const voted =
    server.role === "follower" && server.leader === null && server.votedFor !== null && server.votedFor !== index;
  const does =
    server.role === "candidate"
      ? [`candidate, ${votes(server.votes.length)}`, votes(server.votes.length)]
      : voted
        ? [`voted for ${name(server.votedFor!)}`, `for ${name(server.votedFor!)}`]
        : [roles[server.role]];
  return server.cut ? [...does.map((words) => `${words}, cut off`), "cut off"] : does;
}

function votes(n: number): string {
  return n === 1 ? "1 vote" : `${n} votes`;
}

/** Reports whether a message is an AppendEntries without entries, or a successful reply to one. */
export function isHeartbeat(message: MessageSent): boolean {
  return message.type === "AppendEntries" && !message.entries?.length && (!message.reply || message.yes !== false);
}

/** Returns a sentence, without a period, for each event in a range that the predicate `include` selects. */
export function sentences(
  timeline: Timeline,
  from: number,
  to: number,
  include: (event: TimelineEvent) => boolean,
): string[] {
  const flights = new Map(
    timeline.events
      .slice(Math.max(0, from - 400), to)
      .flatMap((event) => (event.kind === "sent" ? [[event.message, event] as const] : [])),
  );
  return timeline.events
    .slice(from, to)
    .filter((event) => event.at > 0 && include(event))
    .map((event) => sentence(timeline, event, flights))
    .filter((line) => line !== "")
    .map((line) => line.replace(/^[a-z](?!=)/, (first) => first.toUpperCase()));
}

/**
 * Returns the last sentence before an event index, or "". It skips heartbeats, and events that the predicate `include`
 * rejects.
 */
export function lastSentence(timeline: Timeline, place: number, include: (event: TimelineEvent) => boolean): string {
  for (; place > 0; place--) {
    const event = timeline.events[place - 1]!;
    const [said] = event.at > 0 && include(event) ? sentences(timeline, place - 1, place, include) : [];
    if (said) return said;
  }
  return "";
}

/** Returns the sentence about an event, without a period, or "" if it has none. */
function sentence(timeline: Timeline, event: TimelineEvent, flights: ReadonlyMap<number, MessageSent>): string {
  const name = (index: number) => timeline.servers[index]?.name ?? "?";
  switch (event.kind) {
    case "server":
      return change(event, name(event.server), name);
    case "log": {
      const [first, ...more] = event.entries;
      if (!first) return "";
      const stored = more.length > 0 ? count(event.entries.length) : `entry ${event.from}: ${entryText(first)}`;
      return `${name(event.server)} stores ${stored}`;
    }
    case "sent":
      return isHeartbeat(event) ? "" : sending(event, [name(event.from)], [name(event.to)]);
    case "received": {
      const message = flights.get(event.message);
      return message && !isHeartbeat(message)
        ? `${name(message.from)}'s ${nounFor(message)} reaches ${name(message.to)}`
        : "";
    }
    case "lost": {
      const message = flights.get(event.message);
      if (!message || isHeartbeat(message)) return "";
      const reason = event.why ? `: ${event.why}` : "";
      return `${name(message.from)}'s ${nounFor(message)} to ${name(message.to)} is lost${reason}`;
    }
    case "asked":
      return `client ${event.client} asks: ${event.text}`;
    case "answered": {
      const asked = timeline.events.find((other) => other.kind === "asked" && other.operation === event.operation);
      return asked?.kind === "asked" ? `client ${asked.client} gets the reply to ${asked.text}: ${event.text}` : "";
    }
    case "note":
      return event.text;
    case "broken":
      return event.text;
    case "ran":
      return "";
  }
}

/** Names a log entry in a sentence. */
export function entryText(entry: Entry): string {
  if (entry.kind === "noop") return "no-op";
  if (entry.kind === "configuration") return entry.joint ? "the joint configuration" : "a configuration";
  return entry.text;
}

/**
 * Returns a function that labels an entry of the servers' logs. Once the membership changes, the configuration entries
 * are "old", "joint" and "new", as in the paper.
 */
export function entryLabels(servers: readonly ServerNow[]): (entry: Entry, index: number) => string {
  const found = servers
    .flatMap(({ log, firstIndex }) => log.map((entry, i) => ({ ...entry, index: firstIndex + i })))
    .filter(({ kind }) => kind === "configuration")
    .sort((a, b) => a.index - b.index);
  const latest = found.at(-1);
  const changed = found.some(({ text }) => text !== latest?.text);
  return (entry, index) => {
    if (entry.kind !== "configuration") return entryText(entry);
    if (entry.joint) return "joint";
    if (!changed) return "config";
    return index === latest?.index && entry.text === latest.text ? "new" : "old";
  };
}

function change(is: ServerChange, who: string, name: (index: number) => string): string {
  const said: string[] = [],
    asks = is.role === "candidate"; // a candidate implicitly votes for itself
  if (is.up !== undefined) return is.up ? `${who} is back` : `${who} stops`;
  if (is.cut !== undefined) said.push(is.cut ? "is cut off" : "is connected again");
  if (is.role === "leader") said.push("leads");
  else if (asks) said.push(is.term === undefined ? "asks for votes" : `asks for votes in term ${is.term}`);
  else if (is.role === "precandidate") said.push("starts a pre-vote");
  else if (is.role) said.push(`is a ${roles[is.role]}`);
  if (is.term !== undefined && !asks) said.push(`is in term ${is.term}`);
  if (typeof is.votedFor === "number" && !asks) said.push(`votes for ${name(is.votedFor)}`);
  if (typeof is.leader === "number" && is.role !== "leader") said.push(`follows ${name(is.leader)}`);
  if (is.commitIndex !== undefined) said.push(`knows that the log is committed up to ${is.commitIndex}`);
  return said.length > 0 ? `${who} ${said.join(", ")}` : "";
}

/**
 * Returns a sentence, without a period, about a request from one server to several, or about the same reply from
 * several servers to one.
 */
export function sending(message: MessageSent, senders: readonly string[], receivers: readonly string[]): string {
  const [from, to] = [formatList(senders), formatList(receivers)];
  const { type, term, yes } = message;
  if (!message.reply) {
    const [it, itsVote] = receivers.length > 1 ? ["they", "their votes"] : ["it", "its vote"];
    if (type === "RequestPreVote") return `${from} asks ${to} whether ${it} would vote for ${from} in term ${term}`;
    if (type === "RequestVote") return `${from} asks ${to} for ${itsVote} in term ${term}`;
    if (type !== "AppendEntries") return `${from} sends ${kindOf(message)} to ${to}`;
    return `${from} sends ${message.entries?.length ? count(message.entries.length) : "a heartbeat"} to ${to}`;
  }
  const [s, itsVote] = senders.length > 1 ? ["", "their votes"] : ["s", "its vote"];
  if (yes === undefined) return `${from} send${s} ${kindOf(message)} to ${to}`;
  if (type === "RequestPreVote") return `${from} would ${yes ? "" : "not "}vote for ${to}`;
  if (type === "RequestVote") return `${from} ${yes ? "grant" : "refuse"}${s} ${itsVote} to ${to}`;
  if (type !== "AppendEntries") return `${from} send${s} ${kindOf(message)} to ${to}`;
  return yes ? `${from} acknowledge${s} ${to}'s entries` : `${from} reject${s} ${to}'s request`;
}

function count(entries: number): string {
  return entries === 1 ? "an entry" : `${entries} entries`;
}

/** Returns a plain noun for a message. */
function nounFor({ reply, entries, type }: MessageSent): string {
  return reply ? "answer" : entries?.length ? "message" : type.includes("Vote") ? "request" : type;
}

/** Returns a message's name: "RequestVote", "the reply to RequestVote". */
export function kindOf(message: MessageSent): string {
  return message.reply ? `the reply to ${message.type}` : message.type;
}
