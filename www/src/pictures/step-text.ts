// Describes a step of a trace in one sentence, in the terms of the Raft paper.

import { ownValue } from "../ui/own";
import { functionName } from "./recording";
import type { LaneState, Message, Step } from "./steps";
import {
  appliedInstead,
  type Entry,
  hasTerm,
  type MessageSent,
  type ServerNow,
  type Timeline,
  type TimelineEvent,
} from "./timeline";
import { entryText, isHeartbeat } from "./words";

/** A sentence names at most this many variables. */
const maxNames = 3;

/**
 * Returns the sentence about a step, without its subject. `before` and `after` are the acting server's states before
 * and after the step.
 */
export function describeStep(
  timeline: Timeline,
  step: Step,
  events: readonly TimelineEvent[],
  before: LaneState | undefined,
  after: ServerNow | undefined,
): string {
  const [first] = events;
  if (first?.kind === "asked") return `calls ${first.text}`;
  if (first?.kind === "answered") {
    const call = timeline.events[step.call?.start ?? -1];
    if (call?.kind !== "asked") return "";
    return first.text === "written" ? `gets the confirmation of ${call.text}` : `gets ${first.text} from ${call.text}`;
  }
  const clauses =
    before && after
      ? [
          step.received ? receiving(timeline, step, step.received, before) : "",
          ...stateChanges(step, before, after),
          ...events.map((event) => logChange(event, step, after)),
          step.major && after.role === "leader" && step.sent.every(isHeartbeat) ? "" : sending(timeline, step),
        ].filter((clause) => clause !== "")
      : [];
  // The test's notes repeat the other events in shorthand, so they are used only if a step has no other event.
  const notes = events.flatMap((event) =>
    event.kind === "note" && (event.by !== "test" || clauses.length === 0) ? [event.text] : [],
  );
  // Strip the server's name from the start of each note, because the trace already shows that name before the sentence.
  const subject = new RegExp(
    `^(${serverName(timeline, step.lane ?? -1).replace(/\W/g, "\\$&")}|(S|[Ss]erver )${step.lane}) `,
  );
  const predicate = (note: string) => note.replace(subject, "").replace(/^the test: /, "is targeted by the test: ");
  const all = [...clauses, ...notes.map(predicate)];
  if (all.length === 0) return running(timeline, step);
  return all.length > 1 ? `${all.slice(0, -1).join(", ")} and ${all.at(-1)}` : (all[0] ?? "");
}

/** Describes a step that has only recorded code and no other events, or returns "" if nothing notable happened. */
function running({ recording }: Timeline, { ran }: Step): string {
  const names = new Set(
    ran.flatMap(({ writes = [] }) => writes.map(({ variable }) => recording?.variables?.[variable]?.name)),
  );
  const site = recording?.sites?.[ran[0]?.site ?? -1];
  if (!site || (names.size === 0 && !ran.some(({ printed, remarks }) => printed ?? remarks))) return "";
  const changes = names.size > maxNames ? `${names.size} variables` : [...names].join(", ");
  return `runs ${functionName(site.func)}${changes && ` and changes ${changes}`}`;
}

function receiving(timeline: Timeline, { sent, end }: Step, message: Message, before: LaneState): string {
  const from = serverName(timeline, message.from);
  // A question pauses a run at a request, and asks for the reply. The word "stale" would give that away.
  const isPaused = !message.reply && sent.length === 0 && end === timeline.events.length;
  const term = hasTerm(message) && message.term < before.term && !isPaused ? ` (stale term ${message.term})` : "";
  if (message.reply && message.yes === undefined) return `receives ${from}'s reply${term}`;
  if (message.type === "RequestVote" && message.reply)
    return `receives ${from}'s ${message.yes ? "vote" : "refusal"}${term || ` for term ${message.term}`}`;
  if (message.type === "RequestPreVote") {
    if (message.reply) return `learns that ${from} would ${message.yes ? "" : "not "}vote for it`;
    return `would ${sent.some(({ yes }) => yes) ? "" : "not "}vote for ${from} (pre-vote)`;
  }
  if (message.reply) {
    const request = message.sentIn.received;
    const ahead = message.term > before.term ? ` is in term ${message.term} and` : "";
    if (!message.yes && message.type === "AppendEntries")
      return `learns that ${from}${ahead} rejected its request${term}`;
    if (request?.index === undefined || message.type !== "AppendEntries") return `receives ${from}'s reply${term}`;
    return `learns that ${from}'s log matches up to index ${request.index + (request.entries?.length ?? 0)}${term}`;
  }
  const yes = sent.find((other) => other.reply)?.yes;
  if (message.type === "RequestVote") {
    const verb = yes === undefined ? "receives a vote request from" : yes ? "votes for" : "refuses to vote for";
    return `${verb} ${from}${term || ` in term ${message.term}`}`;
  }
  const verb = yes === undefined || message.type !== "AppendEntries" ? "receives" : yes ? "accepts" : "rejects";
  return `${verb} ${payload(message)} from ${from}${term}`;
}

function stateChanges({ received, sent }: Step, before: LaneState, after: LaneState): string[] {
  if (before.up !== after.up) return [after.up ? "restarts" : "crashes"];
  const link = before.cut === after.cut ? "" : after.cut ? "is disconnected" : "is reconnected";
  const newTerm = after.term !== before.term;
  if (after.role === "leader" && (before.role !== "leader" || newTerm))
    return [link, `becomes leader of term ${after.term}`];
  // The sentence about the sent RequestVote already describes this change.
  if (sent.some(({ type, reply }) => type === "RequestVote" && !reply)) return [link];
  if (before.role === "leader" && after.role !== "leader")
    return [link, newTerm ? `steps down in term ${after.term}` : "steps down"];
  const termIsNamed = received?.type === "RequestVote" && received.term === after.term;
  return [link, newTerm && !termIsNamed ? `moves to term ${after.term}` : ""];
}

function logChange(event: TimelineEvent, { received }: Step, after: ServerNow): string {
  if (event.kind === "log" && (!received || received.reply))
    return `appends ${commands(event.entries) || "an entry"} at index ${event.from}`;
  if (event.kind !== "server") return "";
  if (event.firstIndex !== undefined && received?.type === "InstallSnapshot" && !received.reply) return "installs it";
  if (event.firstIndex !== undefined) return `takes a snapshot up to index ${event.firstIndex - 1}`;
  if (event.lastApplied !== after.lastApplied) return ""; // describe only the last of several applied entries
  const command =
    appliedInstead(after, after.lastApplied) ??
    commands(after.log.slice(after.lastApplied - after.firstIndex).slice(0, 1));
  return `applies index ${after.lastApplied}${command && after.lastApplied >= after.firstIndex ? ` (${command})` : ""}`;
}

function sending(timeline: Timeline, step: Step): string {
  const requests = step.sent.filter(({ reply }) => !reply);
  const [first] = requests;
  if (!first) return "";
  const lost = requests.every((message) => message.lost) ? " (never delivered)" : "";
  const receivers = [...new Set(requests.map(({ to }) => to))].sort((a, b) => a - b);
  const everyone = receivers.length > 1 && receivers.length === timeline.servers.length - 1;
  const to = everyone ? "all" : receivers.map((server) => serverName(timeline, server)).join(", ");
  if (first.type === "RequestPreVote") return `asks who would vote for it in term ${first.term}${lost}`;
  if (first.type === "RequestVote") {
    const log = first.index ? `, log up to index ${first.index} of term ${first.indexTerm}` : "";
    const votes = everyone ? "votes" : receivers.length > 1 ? `the votes of ${to}` : `${to}'s vote`;
    return `requests ${votes} for term ${first.term}${first.index === 0 ? ", with an empty log" : log}${lost}`;
  }
  const payloads = new Set(requests.map(payload));
  return `sends ${payloads.size > 1 ? "entries" : payload(first)} to ${to}${lost}`;
}

/** Names what a leader's request carries: "entries 3–5". */
function payload({ type, entries = [], index }: MessageSent): string {
  if (type === "InstallSnapshot") return index ? `a snapshot up to index ${index}` : "a snapshot";
  if (type !== "AppendEntries") return type;
  if (entries.length === 0) return "a heartbeat";
  if (index === undefined) return entries.length === 1 ? "an entry" : `${entries.length} entries`;
  return entries.length === 1 ? `entry ${index + 1}` : `entries ${index + 1}–${index + entries.length}`;
}

function commands(entries: readonly Entry[]): string {
  return entries.map(entryText).join(", ");
}

function serverName({ servers }: Timeline, server: number): string {
  return servers[server]?.name ?? "?";
}

/** Names a message as the subject of a sentence: "S1's vote for S0 in term 2". */
export function describeMessage(timeline: Timeline, message: MessageSent): string {
  const [from, to] = [serverName(timeline, message.from), serverName(timeline, message.to)];
  if (message.type === "RequestVote" && (!message.reply || message.yes !== undefined)) {
    const kind = !message.reply ? "vote request to" : message.yes ? "vote for" : "refusal to";
    return `${from}'s ${kind} ${to} in term ${message.term}`;
  }
  if (message.reply) return `${from}'s reply to ${to}'s ${message.type}`;
  return `${from}'s ${message.type} to ${to} (${payload(message)})`;
}

/** The names in the paper of a request's log index and log term, and of its reply's result. */
const fieldNames: Record<string, string[]> = {
  RequestVote: ["lastLogIndex", "lastLogTerm", "voteGranted"],
  RequestPreVote: ["lastLogIndex", "lastLogTerm", "voteGranted"],
  AppendEntries: ["prevLogIndex", "prevLogTerm", "success"],
  InstallSnapshot: ["lastIncludedIndex", "lastIncludedTerm"],
};

/** Lists the fields of a message by their names in Figure 2. */
export function messageFields({ type, term, reply, yes, index, indexTerm, entries, commit }: MessageSent): string {
  const [indexName = "", termName = "", result = ""] = ownValue(fieldNames, type) ?? [];
  const count = type === "AppendEntries" ? (entries?.length ?? 0) : undefined;
  const fields = reply
    ? { term, [result]: yes }
    : { term, [indexName]: index, [termName]: indexTerm, entries: count, leaderCommit: commit };
  return Object.entries(fields)
    .flatMap(([name, value]) => (name === "" || value === undefined ? [] : [`${name}=${value}`]))
    .join(" ");
}
