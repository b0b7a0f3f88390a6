// A timeline is the list of events in a cluster. Lessons, lab tests and real tabs all produce timelines, and every
// picture in this folder draws one. Events record changes, and momentOf replays them; nothing here implements Raft.
// In JSON a timeline is the field `story`, because saved files and scripts depend on that name.
//
// Read this file first. trace.ts is the sequence diagram of the lessons and the debugger, ring.ts the circle of
// servers, and logs.ts and state-table.ts show the servers' state.

import type { Ran } from "./recording";
import type { Recording } from "./recording-json";

/** Role of a server. A stopped server keeps the role that it had. A nonmember is not in its own configuration. */
export type Role = "follower" | "precandidate" | "candidate" | "leader" | "learner" | "nonmember";

export interface TimelineServer {
  id: string;
  name: string;
  /** True for a column that stands for a group of servers or for the configuration store. It has no state. */
  notRaft?: boolean;
}

/** An entry of a log. Without a kind it is a command. */
export interface Entry {
  term: number;
  text: string;
  kind?: "command" | "noop" | "configuration";
  /** True for a joint configuration, C_old,new in the paper. */
  joint?: boolean;
}

/** A server's running timer. `from` and `to` are in milliseconds since the timeline began. */
export interface Timer {
  kind: "election" | "heartbeat";
  from: number;
  to: number;
  /** True if the timer is drawn full, as if it had just been reset. */
  full?: boolean;
}

/** What a leader knows of a follower's log. */
export interface Progress {
  server: number;
  nextIndex: number;
  matchIndex: number;
}

/** A change of a server's state. Absent fields have not changed. */
export interface ServerChange {
  /** False from a crash to the restart. */
  up?: boolean;
  /** True if its links are cut so that it reaches no majority. */
  cut?: boolean;
  role?: Role;
  term?: number;
  /** Indexes of servers; null for no server. */
  votedFor?: number | null;
  leader?: number | null;
  /** The servers that have voted for this candidate, including itself. */
  votes?: number[];
  commitIndex?: number;
  lastApplied?: number;
  /** Empty unless the server leads. */
  progress?: Progress[];
  /** The applied commands that differ from the log's entry at the same index. Only a faulty Raft has any. */
  appliedCommands?: Record<number, string>;
  /** Index of the oldest entry in the log. Earlier entries are in the snapshot. */
  firstIndex?: number;
  /** The state in the snapshot and the term of its last entry, in words. */
  snapshot?: string;
  timer?: Timer | null;
}

export interface MessageSent {
  /** The message's number. Later events refer to it. */
  message: number;
  from: number;
  to: number;
  /** The RPC's name in the paper, such as RequestVote. The reply has the same name. */
  type: string;
  term: number;
  reply?: boolean;
  /** Whether the reply grants a vote or accepts entries. It is absent if the reply has no answer that can be read. */
  yes?: boolean;
  /** The terms of the entries in the message. An AppendEntries without entries is a heartbeat. */
  entries?: number[];
  /** The log position that a request refers to: lastLogIndex, prevLogIndex or lastIncludedIndex. Index 0 means none. */
  index?: number;
  indexTerm?: number;
  /** The leaderCommit of an AppendEntries request. */
  commit?: number;
  /** A description that is shown when the message is clicked. */
  text: string;
  /** When it will arrive, if that is known. */
  due?: number;
}

/**
 * An event in a cluster. Servers are identified by their index in Timeline.servers, and times are in milliseconds since
 * the timeline began.
 */
export type TimelineEvent = { at: number } & (
  | ({ kind: "server"; server: number } & ServerChange)
  /** These entries replace the server's log from this index on. */
  | { kind: "log"; server: number; from: number; entries: Entry[] }
  | ({ kind: "sent" } & MessageSent)
  | { kind: "received"; message: number }
  | { kind: "lost"; message: number; why?: string }
  /** A client invokes an operation, such as "get x", and waits for the result. */
  | { kind: "asked"; operation: number; client: number; text: string }
  | { kind: "answered"; operation: number; text: string }
  /** An action of the user, or a remark of a server or a test. `service` marks the note as evidence of a service's bug,
   * or as the fault itself. */
  | {
      kind: "note";
      server: number | null;
      text: string;
      by: "person" | "raft" | "test";
      service?: "evidence" | "fault";
    }
  | ({ kind: "broken" } & Violation)
  | ({ kind: "ran" } & Ran)
);

/** A broken rule. */
export interface Violation {
  server: number | null;
  rule: string;
  text: string;
  /** The indexes of the events that prove the violation. */
  proof?: number[];
  /** The offending server and the servers that appear in the proof. */
  involved?: number[];
  /** The number of the message whose delivery led to the violation. */
  decisive?: number;
}

/** The groups that serve a shard from a time on. The list is empty while the shard is being moved. */
export interface ShardChange {
  at: number;
  shard: number;
  groups: number[];
}

/** The servers and the events of one run of a cluster. `shards` is set only for a sharded service. */
export interface Timeline {
  servers: TimelineServer[];
  events: TimelineEvent[];
  end: number;
  shards?: ShardChange[];
  /** A hash of a test's events, which tells whether a replay was the same run. */
  digest?: string;
  /** The time, in nanoseconds, at which a replay should stop recording. */
  until?: number;
  /** Set in a replay whose recording a loop that polls has made useless. */
  spins?: { file: string; line: number };
  /** The real values of the commands that the timeline calls a, b, c. */
  commands?: Record<string, string>;
  /** Set if the timeline is the replay of an instrumented program, which has events of kind "ran". */
  recording?: Recording;
}

/** Reports whether a message's term is known. The lab gives the type RPC to a message that it cannot read. */
export function hasTerm({ type }: Pick<MessageSent, "type">): boolean {
  return type !== "RPC";
}

/** Returns the index of a term's color. The six colors repeat. */
export function tintOf(term: number): number {
  return term % 6;
}

/** Formats a time in a timeline: "1.581 s". */
export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`;
}

/** A server at one moment. */
export interface ServerNow {
  up: boolean;
  cut: boolean;
  role: Role;
  term: number;
  votedFor: number | null;
  leader: number | null;
  votes: number[];
  commitIndex: number;
  lastApplied: number;
  progress?: Progress[];
  appliedCommands?: Record<number, string>;
  firstIndex: number;
  snapshot?: string;
  timer: Timer | null;
  /** The entries from firstIndex on. */
  log: Entry[];
}

/** Returns the command that a server has applied at an index, if that is not the command in its log. */
export function appliedInstead(server: ServerNow, index: number): string | undefined {
  const command = server.appliedCommands?.[index];
  return command === server.log[index - server.firstIndex]?.text ? undefined : command;
}

/** A message in flight. */
export interface Flight extends MessageSent {
  at: number;
}

/** The cluster's state after the first `place` events of a timeline, as the pictures of servers and logs show it. */
export interface Moment {
  place: number;
  servers: ServerNow[];
  flights: Map<number, Flight>;
  /** The latest lost messages, and the times when they were lost. */
  lost: { flight: Flight; at: number }[];
  /** The last rule that was broken. */
  broken: (TimelineEvent & { kind: "broken" }) | null;
  /** The individual links that are cut, if known. A link is given by the indexes of its two servers. */
  cuts?: readonly (readonly [number, number])[];
  /** True for real servers. Times then come from performance.now(), and every message has an arrival time. */
  live?: boolean;
}

/** How many lost messages a Moment keeps. */
const maxLost = 12;

/**
 * Returns the cluster's state after the first `place` events. If `earlier` is an earlier Moment of the same timeline,
 * it is advanced in place and returned, so that playing a timeline processes each event only once.
 */
export function momentOf(timeline: Timeline, place: number, earlier?: Moment): Moment {
  const moment =
    earlier && earlier.place <= place && earlier.servers.length === timeline.servers.length
      ? earlier
      : {
          place: 0,
          servers: timeline.servers.map(newServer),
          flights: new Map<number, Flight>(),
          lost: [],
          broken: null,
        };
  const last = Math.min(place, timeline.events.length);
  for (; moment.place < last; moment.place++) applyEvent(moment, timeline.events[moment.place]!);
  return moment;
}

/** Returns a follower in term 0 with an empty log. */
export function newServer(): ServerNow {
  return {
    up: true,
    cut: false,
    role: "follower",
    term: 0,
    votedFor: null,
    leader: null,
    votes: [],
    commitIndex: 0,
    lastApplied: 0,
    firstIndex: 1,
    timer: null,
    log: [],
  };
}

function applyEvent(moment: Moment, event: TimelineEvent): void {
  switch (event.kind) {
    case "server": {
      const { at: _at, kind: _kind, server, ...change } = event;
      const now = moment.servers[server];
      if (!now) return;
      if (change.firstIndex !== undefined) now.log.splice(0, change.firstIndex - now.firstIndex);
      Object.assign(now, change);
      return;
    }
    case "log": {
      const now = moment.servers[event.server];
      if (!now) return;
      const compacted = Math.max(0, now.firstIndex - event.from); // entries that the snapshot covers
      now.log.splice(event.from + compacted - now.firstIndex, Infinity, ...event.entries.slice(compacted));
      return;
    }
    case "sent":
      moment.flights.set(event.message, event);
      return;
    case "lost": {
      const flight = moment.flights.get(event.message);
      if (flight) moment.lost.push({ flight, at: event.at });
      if (moment.lost.length > maxLost) moment.lost.shift();
      moment.flights.delete(event.message);
      return;
    }
    case "received":
      moment.flights.delete(event.message);
      return;
    case "broken":
      moment.broken = event;
  }
}

/** Returns the number of events up to a time. */
export function placeAt(timeline: Timeline, at: number): number {
  let low = 0;
  let high = timeline.events.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeline.events[middle]!.at <= at) low = middle + 1;
    else high = middle;
  }
  return low;
}
