// The API of window.tabraft and join(). It is public and stable: the page, the tests and users' scripts all use it.
//
// `go generate ./wasm/cmd/tab` generates the interfaces that also exist in Go, from wasm/cmd/tab and wasm/tab/view.
// Change those and their comments there.

/** Role of a server. A `joining` server has no cluster yet, and a `stopped` server is not running. */
export type Role = "joining" | "learner" | "standby" | "follower" | "precandidate" | "candidate" | "leader" | "stopped";

/** State of this tab's connection to another server. `self` is this tab. */
export type Link = "self" | "open" | "connecting" | "probing" | "waiting" | "down";

/**
 * The transport between this tab and another server. "webrtc" works across the network and within one computer.
 * "broadcast" is BroadcastChannel, which connects the tabs of one browser without a network. "" means no connection.
 */
export type Transport = "webrtc" | "broadcast" | "";

/** Standing is a server's role and the state of its log. Servers report it to one another. */
export interface Standing {
  /** A voter is "leader", "follower", "candidate" or "precandidate". A member without a vote is "learner", or
   * "standby" if the room has five voters. A "joining" server is no member, and a "stopped" one is not running. */
  role: Role;
  /** True if the server's tab is in the background. */
  hidden: boolean;
  /** If the server's own tab is closed, the id of the server whose tab hosts it. Otherwise empty. */
  host: string;
  /** The server's current term. */
  term: number;
  /** Id of the leader that it knows; empty if it knows no leader. */
  leader: string;
  /** Id of the server that it voted for in its term; empty if it has not voted. */
  votedFor: string;
  /** Index of the last entry that it knows to be committed. */
  commitIndex: number;
  /** Index of the last entry that it has applied. */
  lastApplied: number;
  /** Index of the last entry in its log. */
  lastIndex: number;
  /** Index of the last entry that it has flushed to storage. */
  durableIndex: number;
  /** Index of the last entry in its snapshot; 0 without a snapshot. The log may still have the newest
   * of these entries, for servers that are a little behind. */
  snapshotIndex: number;
}

/** Conflict is another history of the room. */
export interface Conflict {
  /** The argument for read() and choose(). */
  id: string;
  /** True if a device that has it is connected. Only then can this page read or choose it. */
  online: boolean;
}

/** Member is a server of the cluster, as this server knows it. It also has the fields of state() from `role` to
 * `snapshotIndex`, as it has last reported them. Before its first report, only `role` is known of these. */
export interface Member extends Standing {
  /** Id of the server: 16 hex digits. Each tab is a server, so count people by device. */
  id: string;
  /** Its generated name. */
  name: string;
  /** Its state().device. Empty before its first report. */
  device: string;
  /** False for a learner and for a standby. They do not count for a majority. */
  voter: boolean;
  /** True for this server. */
  self: boolean;
  /** True if this server can reach it now. A member stays in the list for a while after it has gone. */
  reachable: boolean;
  /** Index of the last entry that this leader knows it to have; null if this server does not lead. */
  matchIndex: number | null;
  /** Index of the next entry that this leader sends to it; null if this server does not lead. */
  nextIndex: number | null;
  /** How this leader replicates to it; null if this server does not lead. */
  progress: Progress | null;
  /** Milliseconds until this leader removes the member for being unreachable. Otherwise null. */
  removalMs: number | null;
  /** Round-trip time of the last answered ping, in milliseconds; null before the first one. */
  rttMs: number | null;
  /** State of the connection over `transport` or, if there is none, of the WebRTC connection attempt: "waiting"
   * before an attempt, "connecting", "open", "probing" while a keepalive is overdue, or "down" if the member is not
   * in the room or either side lacks WebRTC. It is "self" for this server. */
  link: Link;
  /** "webrtc", "broadcast" between the tabs of one browser, or empty without a connection. */
  transport: Transport;
  /** Id of the server that forwards the member's reports, as between the learners of a large room. `link` and
   * `transport` then describe the connection to that server. Otherwise empty. */
  via: string;
  /** True if link(), isolate() or partition() cuts the link, in one direction or in both. A partition
   * does not stop the reports of the servers. */
  blocked: boolean;
  /** Milliseconds since its last report; 0 for this tab and in a quiet room, null before the first report. */
  ageMs: number | null;
  /** True if the member's last report is more than 5 s old. */
  stale: boolean;
  /** Entries that it applies per second; 0 for this tab, and while the rate is not known. */
  appliedPerSecond: number;
}

/** Progress is the state of the leader's replication to a member. */
export interface Progress {
  /** "probe": the leader looks for the last entry that both logs have. "replicate": it sends entries
   * without waiting for answers. "snapshot": it sends a snapshot, since its log no longer has the
   * entries that the member lacks. */
  state: "probe" | "replicate" | "snapshot";
  /** Number of unacknowledged AppendEntries messages. */
  inflight: number;
  /** Last index of the snapshot that is being sent; 0 without one. */
  snapshotIndex: number;
  /** Bytes of that snapshot that have arrived. */
  snapshotReceived: number;
  /** Size of that snapshot in bytes. */
  snapshotSize: number;
}

/** Kept is a server of this room whose data is archived in this browser. */
export interface Kept {
  /** Id of the server, and the argument for read() and found(). */
  id: string;
  /** Its generated name. */
  name: string;
  /** "removed": the cluster removed it. "replaced": another history had all of its writes. "discarded": somebody chose
   * another history. "founded": this browser forced a new cluster. "copied": it also ran in another browser.
   * "restored": its storage was rolled back. "snapshot": this is a copy of a log, made before a snapshot from an
   * unknown server replaced it. */
  why: string;
  /** When it was archived, in milliseconds since 1970. */
  at: number;
  /** When it will be deleted, a week later. */
  until: number;
  /** Index of the last entry in its log. */
  lastIndex: number;
}

/** Election describes a change of leader. */
export interface Election {
  /** The term that the new leader won. */
  term: number;
  /** Id of the new leader. */
  leader: string;
  /** Id of the leader before it. The two are equal if a leader was re-elected. */
  previous: string;
  /** True if the previous leader asked the new one to take over, so that no election timeout had to expire. */
  handover: boolean;
  /** Ids of the servers whose votes elected the leader, beginning with its own. */
  votes: string[];
  /** Milliseconds from the previous leader's last message to the new leader's first. */
  durationMs: number;
}

/** Votes are the answers to a candidate or pre-candidate. */
export interface Votes {
  /** Ids of the servers that have granted their vote. */
  granted: string[];
  /** Ids of those that have refused it. */
  refused: string[];
}

/** Settings are the options that can be changed while a server runs. */
export interface Settings {
  /** A leader removes a server that is unreachable for this many milliseconds; a voter only to lower the quorum.
   * 0 means never, and 1 to 999 count as 1000. Unless the quorum is fixed, it keeps the ones that left last. */
  removeAfterMs: number;
  /** If true, a leader hands over leadership when its tab is closed. */
  handOver: boolean;
}

/** Teaching holds the settings that a lesson changes for the whole room. They reach every tab, even across a partition,
 * and last until the room's last tab closes. */
export interface Teaching {
  /** The slowdown factor of timers and links, from 1 to 100. */
  slow: number;
  /** The sides of a network partition, as lists of ids; empty if there is none. A server receives messages only from
   * its own side. An unlisted server, such as a new one, is on the largest side. */
  groups: string[][];
  /** Pre-vote: a server checks whether it could win before it increments its term. */
  preVote: boolean;
  /** Check-quorum: a leader steps down if it does not hear from a quorum. */
  checkQuorum: boolean;
  /** Leader stickiness: a server that has recently heard from a leader ignores vote requests. */
  stickiness: boolean;
}

/** Voting is the room's rule for choosing voters, as far as this server has applied the log. */
export interface Voting {
  /** "fixed", "dynamic" or "host", as the option of join() has set it. */
  quorum: "fixed" | "dynamic" | "host";
  /** The device that is preferred as a voter; empty if the quorum is fixed. */
  host: string;
}

/** Waiting says why commands cannot commit at the moment. state().reason explains it in words. */
export interface Waiting {
  /** Ids of the voters that this server cannot reach. */
  missing: string[];
  /** True if the wait may still end by itself, as during an election. */
  helps: boolean;
}

/** State is the state of a server at one moment. The object never changes. */
export interface State extends Standing {
  /** Id of this server. */
  id: string;
  /** The generated name of this server. */
  name: string;
  /** Id of this device: 16 hex digits that all tabs of this browser share. Unlike id, it is the same after every
   * reload and in every room of one storage, until the site's data is deleted. */
  device: string;
  /** The room, and its invitation. */
  room: { name: string; link: string; guest: boolean; needsNewLink: boolean };
  /** Id of the cluster; empty before this server is in a cluster. */
  cluster: string;
  /** Id of the server to which this leader is handing leadership. Otherwise empty. */
  transfer: string;
  /** The votes of this server's election; null unless it is a candidate or pre-candidate. */
  votes: Votes | null;
  /** The last change of leader since this server started; null if there was none. */
  election: Election | null;
  /** Index of the oldest entry that log() returns. Earlier entries are in the snapshot only. */
  firstIndex: number;
  /** Which servers vote, and which only learn. */
  configuration: { index: number; committed: boolean; voters: string[]; outgoing: string[]; learners: string[]; text: string };
  /** The servers of the cluster, as this one sees them. */
  members: Member[];
  /** null while this server is a member and knows a leader, so that commands can commit. Unlike problem, it is set
   * without delay, also during an election. While it is set, the page shows its stored data, which may be stale. */
  waiting: Waiting | null;
  /** Ids of the members that found() would drop. Empty unless there has been no quorum for a while and they are
   * probably gone for good. */
  gone: string[];
  /** The other histories of this room that have writes which this one lacks. They stay until choose(). */
  conflicts: Conflict[];
  /** True from a guest's found() until the browser that created the room shares this history. */
  withoutHost?: boolean;
  /** True if this server's log has its removal, which may not be committed yet. Its role is "joining" meanwhile. */
  leaving?: boolean;
  /** The servers archived in this browser, newest first. */
  kept: Kept[];
  /** When this server was last started before the current start, in milliseconds since 1970; 0 for a new server. */
  lastOpened: number;
  /** The last message that this server refused because it was forged, damaged or impossible, or came from a release
   * that cannot work with this one: its sender, and the reason. Empty if there was no such message. */
  refused: string;
  /** The server's running timer. */
  timer: { kind: "election" | "heartbeat" | "none"; remainingMs: number; totalMs: number };
  /** The connection to the signaling server: "connected", "connecting" or "offline". With "none", the site has no
   * signaling server, and connects only the tabs of one browser. */
  signaling: "connected" | "connecting" | "offline" | "none";
  /** How many voters are alive, how many are needed, and how many there are. */
  quorum: { alive: number; needed: number; voters: number };
  /** The room's kind of quorum, and its host. */
  voting: Voting;
  /** The current values of settings(). */
  settings: Settings;
  /** The room's slow motion, partition and optional rules, as teach() and partition() set them. */
  teaching: Teaching;
  /** Where the log is stored, and the failure that stopped this server, if any. */
  storage: { kind: string; error: string | null; cause: string };
  /** An explanation of the current problem and what to do about it. Empty if there is none. */
  reason: string;
  /** A short code for the same problem, for scripts. It is empty if nothing is wrong, and for the seconds in which a
   * problem usually goes away by itself. */
  problem: string;
  /** What keeps this server from the rest of its room, once that is known. Choose what you tell your users by it.
   * The status of a machine or a React hook has such a sentence in its `reason`. */
  cause?: "network" | "disconnected" | "other-tab" | "alone" | "paused";
}

/** LogEntry is one entry of a server's log. */
export interface LogEntry {
  index: number;
  term: number;
  kind: "command" | "noop" | "configuration";
  text: string;
  /** Set if the entry is a write that a user asked for. It is absent for Raft's and the room's own entries, and for a
   * retry that is known to have had no effect. */
  write?: LogWrite;
}

/** LogWrite is the write in a log entry. */
export interface LogWrite {
  /** The same for all retries of a write, and different for all other writes of the cluster. */
  id: string;
  op: "put" | "cas" | "delete" | "update" | "append";
  /** The arguments of a put, cas or delete, and otherwise empty. old is null if a cas expects no value. Of both values,
   * only the first 40 characters are given. An update of a single key gives that key. */
  key: string;
  value: string;
  old: string | null;
  /** Set if value has only the beginning of a longer value. */
  valueTruncated?: boolean;
  /** The same for old. */
  oldTruncated?: boolean;
}

/** Result of a command. index and term identify its log entry or, for get, the last entry applied before the read. */
export interface Result {
  /**
   * The new value for put and cas, the current value for get, the previous value for delete. null means that the key
   * did not exist.
   */
  value: string | null;
  index: number;
  term: number;
}

/**
 * The Error with which a failed call rejects. After "uncertain" the command may still have been executed, so retry it
 * only if it is idempotent.
 */
export interface Failure {
  /** Only join() fails with "link" and "storage". An error that a reducer throws keeps its own code, if it has one. */
  code: ErrorCode | "link" | "storage";
  message: string;
}

/** The codes of failed calls. The manual's reference explains them. */
export type ErrorCode =
  | "invalid"
  | "mismatch"
  | "no-leader"
  | "uncertain"
  | "overloaded"
  | "refused"
  | "taken"
  | "lost"
  | "outdated"
  | "stopped"
  | "rejected"
  | "diverged"
  | "failed";

/** The return type of an update function: the new value, or undefined to leave it unchanged. */
export type Change<T> = T | undefined | Promise<T | undefined>;

/** Result of updateAll(): the resulting values of all keys, and the log entry as of which they hold. */
export interface Updated {
  values: Record<string, string | null>;
  index: number;
  term: number;
}

/** A lock that this page holds. */
export interface Held {
  /**
   * The fencing token, which increases with each holder. An external resource that the lock protects should reject
   * tokens lower than the highest that it has seen.
   */
  fence: number;
  /** Aborted when the lock is lost, or may be. A suspended page finds out when it resumes. */
  signal: AbortSignal;
  /**
   * Like the cluster's update(), but fenced: it writes only while this page holds the lock, and otherwise fails with
   * the code "lost".
   */
  update(key: string, fn: (value: string | null) => Change<string | null>): Promise<Result>;
  /** Like the cluster's updateAll(), but fenced. */
  updateAll(
    keys: string[],
    fn: (values: Record<string, string | null>) => Change<Record<string, string | null>>,
  ): Promise<Updated>;
}

/** The definition of a state machine. States and actions must be JSON values. */
export interface Definition<S, A> {
  /** The state before the first action. The room stores the initial state of the first page that runs the machine. */
  initial: S;
  /**
   * Returns the next state, or throws to reject the action. It runs in every page, so it must be pure and
   * deterministic. The state is frozen.
   */
  reduce: (state: S, action: A, context: ActionContext) => S;
  /** Increase it whenever `reduce` changes. Pages with a lower version then stop with "outdated". The default is 1. */
  version?: number;
  /** Converts the state of an older version. By default the state is kept unchanged. */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- older states have types that are gone
  migrate?: (state: any, fromVersion: number) => S;
  /**
   * Returns the next state when `context.device` has opened the machine, before that device's first action. It
   * follows the same rules as `reduce`.
   */
  onArrive?: (state: S, context: ActionContext) => S;
  /** Returns the next state when the last page of `context.device` has closed the machine, or is unreachable. */
  onDepart?: (state: S, context: ActionContext) => S;
}

/** Metadata of an action, identical in every page. */
export interface ActionContext {
  /** The state().id of the page that dispatched it. */
  by: string;
  /** The state().device of the page that dispatched it, which survives a reload. */
  device: string;
  /** Its sequence number among the accepted actions, arrivals and departures, from 1. */
  seq: number;
  /** Like Math.random, but deterministic: it returns the same numbers in every page. */
  random: () => number;
  /** Returns a shuffled copy, the same in every page. sort(() => random() - 0.5) differs between browsers. */
  shuffle: <T>(items: Iterable<T>) => T[];
  /** The version of the page that dispatched it. */
  version: number;
}

/** What a page knows about a machine besides its state. The object never changes. */
export interface MachineStatus {
  /** True once this page has a state to show: the room's, or the one that it stored at its last visit. */
  ready: boolean;
  /** True while the page cannot learn of new actions, so that its state may be out of date. */
  stale: boolean;
  /** null while actions can be committed. Otherwise see state().waiting. */
  waiting: State["waiting"];
  /** See state().conflicts. */
  conflicts: State["conflicts"];
  /** null until another history replaces the one that this page showed. Then it is the previous one's archive. */
  replaced: Kept | null;
  /** A sentence for the application's users if something is wrong. It is empty in passing states, such as elections. */
  reason: string;
  /** This page's state().device. */
  device: string;
  /** The devices that have the machine open, sorted. While `stale`, it can include devices that have left. */
  present: readonly string[];
}

export interface DispatchOptions {
  /**
   * Makes the action wait through an outage, until it is decided or the signal aborts. It then rejects with the
   * signal's reason, or with "uncertain" if the action has been sent and may still be applied.
   */
  signal?: AbortSignal | undefined;
}

/** A page's replica of a state machine. */
export interface Machine<S, A> {
  /** The latest state that this page knows: `initial` until `ready`. */
  readonly state: S;
  /** `state` with this page's pending actions applied. Other pages' actions can come first, so it is only a forecast. */
  readonly expected: S;
  /** Resolves when this page has loaded the room's state. */
  readonly ready: Promise<void>;
  /** Why this replica has stopped, if it has. Its code is "outdated", "diverged", "stopped" or "failed". */
  readonly error: (Error & Partial<Failure>) | undefined;
  readonly status: MachineStatus;
  /**
   * Applies an action in all pages, at most once. Resolves to the resulting state once the action is committed.
   * Rejects with the error that `reduce` throws, or with "overloaded" if too many actions are pending (backpressure).
   * In an outage it fails after 5 s, unless it has a signal.
   */
  dispatch(action: A, options?: DispatchOptions): Promise<S>;
  /**
   * Calls `fn` with the room's state once that is loaded, but never before it has returned. It calls `fn` again after
   * each change; actions that arrive together cause one call. `onError` is called if the replica stops. Returns a
   * function that unsubscribes.
   */
  subscribe(fn: (state: S) => void, onError?: (error: Error & Partial<Failure>) => void): () => void;
  /**
   * Calls `fn` with `expected` after each change, and so already within dispatch(). Returns a function that
   * unsubscribes.
   */
  onExpected(fn: (expected: S) => void): () => void;
  /** Calls `fn` with the status in a microtask, and again after each change. Returns a function that unsubscribes. */
  onStatus(fn: (status: MachineStatus) => void): () => void;
  /** Stops this replica once its pending actions have settled. The room keeps the state. */
  close(): void;
}

/** The content of a room, as one page has it. */
export interface Inspection {
  /** The keys, as entries() has them. */
  entries: Record<string, string>;
  /**
   * The machines by name. If this page does not run one, `state` is its last snapshot, and `unapplied` has the later
   * actions, including any that its rules reject.
   */
  machines: Record<string, { version: number; state: unknown; unapplied: unknown[] }>;
  /** The locks by name, including those of lead(). */
  locks: Record<string, { holder: Participant; waiting: Participant[] }>;
  voters: Participant[];
}

/** A server of the room. `name` and `device` are empty if they are not known. */
export type Participant = Pick<Member, "id" | "name" | "device" | "self">;

/** LinkFault changes the injected fault on the link to one server. Omitted fields are unchanged. */
export interface LinkFault {
  block?: boolean;
  /** Fraction of messages that are dropped, from 0 to 1. */
  drop?: number;
  delayMs?: number;
  /** Direction of the fault; "out" affects what this server sends. The default is "both". */
  way?: "both" | "out" | "in";
}

/** MessageEvent is a message between this server and a peer. */
export interface MessageEvent {
  /** In slow motion a message is "coming" before it is "received". */
  dir: "sent" | "coming" | "received";
  /** Name of the RPC. The names of replies end in "Reply". */
  type: string;
  /** Id of the other server. */
  peer: string;
  term: number;
  /** The last log index that the message refers to. */
  index: number;
  /** Number of log entries in the message. */
  entries: number;
  /** How long the message travels in slow motion, in milliseconds: after "sent", and from
   * "coming" to "received". Otherwise 0. */
  travelMs: number;
  /** True if the message is lost because its link was cut on purpose. */
  lost: boolean;
}

/** RoleEvent is the server's new role. leader is empty if no leader is known. */
export interface RoleEvent {
  role: Role;
  term: number;
  leader: string;
}

/** PeerEvent reports a change in the connection to a peer, or in the room.
 *
 * With a peer: the connection came up, changed its transport or went down, or this leader is removing the peer
 * because it has been unreachable.
 *
 * Without a peer, reason says what changed: "members", "signaling" (the connection to the signaling
 * server), "settings", "link" (the room's link), "teaching" (by teach() in any tab), or "clusters"
 * (servers of another cluster came or went). */
export interface PeerEvent {
  peer: string;
  up: boolean;
  transport: Transport;
  reason: string;
}

/** ErrorEvent reports a rejected message or a failure. peer is absent unless another server caused it. */
export interface ErrorEvent {
  message: string;
  peer?: string;
}

/** SnapshotEvent reports that a snapshot was taken or, if restored is true, that one from storage or from the leader
 * has replaced the store and the log. index is the snapshot's last entry. */
export interface SnapshotEvent {
  index: number;
  bytes: number;
  restored: boolean;
}

/** The events of on(), by their kind. */
export interface Events {
  /** state() has been updated. */
  state: State;
  /** This server's role, term or known leader has changed. */
  role: RoleEvent;
  /** This server's term has changed. */
  term: RoleEvent;
  /** The known leader has changed, or was lost. */
  leader: RoleEvent;
  /** commitIndex advanced to `index`. */
  commit: { index: number };
  /** The entries `from`..`index` were applied. `term` is that of the last one. */
  apply: { from: number; index: number; term: number };
  /** A Raft message was sent or received. */
  message: MessageEvent;
  /** A connection to another server, or something else in the room, has changed. */
  peer: PeerEvent;
  /** A snapshot was taken or, if `restored` is true, was restored from storage or installed by the leader. */
  snapshot: SnapshotEvent;
  /** The storage failed, which stopped this server. */
  storage: ErrorEvent;
  /** The server has stopped permanently, after leave() or because its program failed. `details` has the program's
   * last output. */
  end: { message: string; details: string };
  /** A message was refused, or an operation failed. */
  error: ErrorEvent;
}

export interface Tabraft {
  /** Returns this server's latest state: its role, its log, and its view of the other members. If something is
   * wrong, `reason` describes it and `problem` has its code.
   *
   * The state is at most 80 ms old, or 1 s in a hidden tab. When the promise of a call other than put, get, cas or
   * delete resolves, the state reflects that call. */
  state(): State;
  /** Fetches the current state. */
  fresh(): Promise<State>;
  /** Resolves to the log entries from..to inclusive, at most 10,000, and by default the latest ones. Entries before
   * state().firstIndex have been compacted. */
  log(from?: number, to?: number): Promise<LogEntry[]>;
  /** Resolves to this server's copy of the key-value store. Unlike get() it may be stale, but the first call waits
   * until the copy has caught up. If the room is paused or no leader answers, it gives the stored copy, after up to
   * 5 s. It rejects if the server is stopped, or is not admitted in that time.
   *
   * The copy includes this page's acknowledged writes, except one that took 5 s or more. */
  entries(): Promise<Record<string, string>>;
  /** Resolves to the room's keys, machines, locks and voters, for debugging. It reads this server's copy, so it needs
   * no quorum and changes nothing. */
  inspect(): Promise<Inspection>;
  /** Calls `fn` with all entries whose keys start with `prefix`: once this server has them, and when they have
   * changed. It shows states and may merge changes, so a key that exists briefly may never appear. An updateAll()
   * appears atomically. When another history replaces the page's, `replaced` is the previous one's archive. `stale` is
   * true if the copy may be old, as in a returning page; `fn` is then called again once it has caught up. Returns a
   * function that unsubscribes. */
  watch(prefix: string, fn: (entries: Record<string, string>, replaced: Kept | undefined, stale: boolean) => void): () => void;
  /** After the first call, passes only the changed keys, with `null` for deleted ones. The cost of a change is
   * independent of the number of keys. */
  watch(prefix: string, fn: (changes: Record<string, string | null>, replaced: Kept | undefined, stale: boolean) => void, options: { changes: true }): () => void;
  /** The same as the first form, without `replaced` and `stale`. */
  watch(prefix: string, fn: (entries: Record<string, string>) => void): () => void;
  /** The same as the second form, without `replaced` and `stale`. */
  watch(prefix: string, fn: (changes: Record<string, string | null>) => void, options: { changes: true }): () => void;
  /** Calls `fn` for each event of this kind. Returns a function that unsubscribes. */
  on<K extends keyof Events>(kind: K, fn: (event: Events[K]) => void): () => void;
  /** Sets a key.
   *
   * Resolves once a quorum has stored the write. Internal retries are deduplicated, so it is applied at most once. */
  put(key: string, value: string): Promise<Result>;
  /** Reads a key. The read is linearizable: it sees every write that was acknowledged before, in any tab. It adds no
   * log entry, unless this page has a write of the key in flight. */
  get(key: string): Promise<Result>;
  /** Compare-and-swap: sets a key if its value is `old`. `null` means that the key must not exist. */
  cas(key: string, old: string | null, value: string): Promise<Result>;
  /** With `whileOpen` the key is ephemeral, as with putWhileOpen(). So `cas("seat/1", null, me, { whileOpen: true
   * })` takes a free seat until this page is closed. */
  cas(key: string, old: string | null, value: string, options: { whileOpen: boolean }): Promise<Result>;
  /** Deletes a key. The result has its previous value. */
  delete(key: string): Promise<Result>;
  /** Atomic read-modify-write: sets a key to what `fn` returns for its value, or deletes it for `null`. On a
   * conflict it calls `fn` again, so `fn` should have no side effects.
   *
   * If `fn` returns undefined, the key is left unchanged.
   *
   * Overlapping calls conflict with each other, even in one page, and retry without a time limit. For a value that
   * changes many times per second, use machine(), whose actions never conflict. */
  update(key: string, fn: (value: string | null) => Change<string | null>): Promise<Result>;
  /** An optimistic transaction: like update(), for several keys. `fn` gets their values at one moment. Its result is
   * written atomically, and only if none of `keys` has changed. */
  updateAll(keys: string[], fn: (values: Record<string, string | null>) => Change<Record<string, string | null>>): Promise<Updated>;
  /** Sets an ephemeral key, which is deleted when this page closes or is unreachable for some seconds. A page that
   * was only suspended restores it, unless another page has set it.
   *
   * Without a quorum it keeps retrying, until the page sets or deletes the key in another way. */
  putWhileOpen(key: string, value: string): Promise<Result>;
  /** Acquires the distributed lock `name`, calls `fn`, and releases the lock when `fn` settles. Pages acquire it in
   * FIFO order, each with a higher fencing token. */
  lock<T>(name: string, fn: (held: Held) => T | Promise<T>): Promise<T>;
  /** Waits at most `waitMs` milliseconds for the lock, and then fails with `taken`. 0 does not wait. The time starts
   * once the room has stored the request, so without a leader the call takes longer, or fails with `no-leader`. */
  lock<T>(name: string, fn: (held: Held) => T | Promise<T>, options: { waitMs: number }): Promise<T>;
  /** Leader election: calls `fn` in one of the pages that call it. Fails over to the next if that page closes, is
   * blocked for 10 s, is hidden for 15 s while a visible one waits, or its `fn` throws, which is logged. Returns a
   * function that resigns, as leave() does.
   *
   * A page remains leader after its `fn` has returned. */
  lead(name: string, fn: (held: Held) => unknown): () => void;
  /** Runs your own replicated state machine: every page that calls it applies the same actions in the same order. */
  machine<S, A>(name: string, definition: Definition<S, A>): Machine<S, A>;
  /** Deletes a machine for the whole room. Its replicas stop, and the next machine() starts from `initial`. */
  deleteMachine(name: string): Promise<void>;
  /** Crashes this server. It loses its memory but keeps its storage, and the page stays open. */
  crash(): Promise<void>;
  /** Restarts this server from its storage. If the storage does not answer, the promise rejects, and the server
   * keeps retrying until crash(). */
  restart(): Promise<void>;
  /** Injects a fault into the link to one server: blocks it, drops a fraction of its messages, or delays them. `way`
   * is "both", "out" or "in". Omitted fields are unchanged. */
  link(id: string, fault: LinkFault): Promise<void>;
  /** Blocks all links of this server, or heals them. */
  isolate(cut: boolean): Promise<void>;
  /** Partitions the room into groups of IDs, like teach({groups}). Members in no group form one more group.
   * partition([]) heals the partition. */
  partition(groups: string[][]): Promise<void>;
  /** Puts the whole room into slow motion, or disables Raft extensions, for lessons. Omitted fields are unchanged.
   * Any tab may call it. */
  teach(change: Partial<Teaching>): Promise<void>;
  /** Makes the election timeouts of these servers expire now; by default this server's. It has no effect on a
   * leader. */
  campaign(...ids: string[]): Promise<void>;
  /** Transfers leadership to a voter, and resolves when that server leads. Any tab may call it. */
  transfer(id: string): Promise<void>;
  /** Takes a snapshot, and resolves when it is durable. `index` is its last included index. */
  snapshot(): Promise<{ index: number }>;
  /** Removes a server, unless it is the only voter. The remaining voters need a majority that has caught up. */
  remove(id: string): Promise<void>;
  /** Rotates the room key, which invalidates the old invite link. Servers that are not connected at that moment need
   * the new link to return. */
  newLink(): Promise<void>;
  /** Continues without the missing voters, by forcing a new cluster from the most up-to-date log among the connected
   * servers. It is accepted when `waiting.helps` is false and voters are missing. With `from`, it restores that
   * archive of state().kept in place of the current history.
   *
   * When the histories meet, the one that loses no write joins the other. Otherwise they report a conflict. The
   * promise resolves when the page can commit again. If that takes more than 30 s, it fails with `uncertain`. */
  found(from?: string): Promise<void>;
  /** Resolves a conflict for the whole room: keeps the history `id` of state().conflicts, or by default this page's.
   * The devices that had another one archive it for a week. The promise settles like that of found(). */
  choose(id?: string): Promise<void>;
  /** Resolves to the keys of another history, without ephemeral ones. `id` is from state().conflicts or state().kept,
   * or is state().cluster. */
  read(id: string): Promise<Record<string, string>>;
  /** Resolves to the state that a machine has in that history. */
  read<S, A>(id: string, name: string, definition: Definition<S, A>): Promise<S>;
  /** Changes the given settings, and resolves to all of them. On tabraft's own page they apply to all tabs of the
   * browser; with join(), to this page until it reloads. */
  settings(change?: Partial<Settings>): Promise<Settings>;
  /** Stops this page's server permanently. Unless the room's quorum is fixed, it first hands over its vote, and
   * lets another device catch up. After several calls of join(), only the last leave() stops it. It does not wait for
   * unfinished calls, which fail with `stopped`, so await your writes first.
   *
   * With `handOver`, a leader also transfers its leadership. */
  leave(): Promise<void>;
}

/** The options of join(). */
export interface Options {
  /**
   * Name and key of the room, as at the end of an invite link: #room=NAME&key=KEY. Anyone who has both can join. By
   * default the page joins the last used room that the application created in this browser, or creates one. With the
   * room "new" and no key, every call creates another room, with a unique name. A name or a key cannot be chosen.
   *
   * Without the property `key`, join() takes the key from an invitation to the room in the page's address. Otherwise it
   * uses the key that it has remembered when this browser created the room, or opened it in that way.
   */
  room?: string | undefined;
  key?: string | undefined;
  /**
   * URL of a page on the signaling server, such as "http://localhost:8080/", or of an MQTT broker, such as
   * "mqtt+wss://USER:PASSWORD@HOST/mqtt". The default is the site that served this module. "" disables signaling, so
   * that only the tabs of one browser connect.
   */
  signal?: string | undefined;
  /**
   * Who votes. "fixed" gives every tab a vote, up to five, so a room stops when half of them have gone.
   * With "dynamic", an odd number of the devices that are present vote, and the room continues as guests leave one
   * after another. With "host", only the device that created the room votes: the room pauses while it is away, and
   * always resumes when it returns. A sole voter acknowledges a write once a second device has it, if one keeps up.
   *
   * The room keeps the value that its creator's browser passed last. Other browsers follow the room. A room that is
   * created without it is "fixed" until a second device connects, and "host" from then on.
   */
  quorum?: "fixed" | "dynamic" | "host" | undefined;
  /**
   * The application's name, under which this browser stores its rooms. Another name starts without them. An application
   * that has run without this option keeps its users' rooms with "tabraft".
   */
  storage: string;
  /** URL of tab.wasm, the server's program. Needed only if the bundler does not copy that file. */
  program?: string | URL | undefined;
}

/**
 * Makes this page a server of the room's cluster and returns its client, or rejects. It is idempotent: a page has one
 * server per room, and further calls return the same object. Such a call rejects with "invalid" if it passes a
 * `signal`, `quorum` or `program` that differs from the running server's.
 */
export declare function join(options: Options): Promise<Tabraft>;

/**
 * Deletes this browser's data and key of the room with this invite link; other devices keep theirs. It rejects with
 * "taken" while a page of this browser has the room open, so call leave() first. The options `storage` and `program`
 * default to those that this page has passed to join().
 */
export declare function deleteRoom(link: string, options?: Partial<Options>): Promise<void>;

/** The configuration that a page passes to its server: see wasm/tab/open_js.go. */
export interface Page {
  /** Address of the signaling WebSocket. */
  signal: string;
  /** The page's URL without its fragment, for invite links. */
  base: string;
  /** The fragment, which names the room. "" means the room used last, and "#new" a new one. */
  fragment: string;
  hidden: boolean;
  /** Set if the page starts this server by itself, so that the room does not become the one used last. */
  continues?: boolean;
  /** Set if this server replaces one whose storage has failed. It does not start if the room was deleted. */
  recovers?: boolean;
  /** See Options.storage. */
  storage: string;
  quorum?: Options["quorum"];
  settings: Partial<Settings>;
  /** Restricts extra servers to a freshly opened page that finds nobody. */
  extrasAtStart: boolean;
  /** Makes the server keep the messages of the last election, for a replay, and send its log to new members. */
  teaches?: boolean;
  /** For an extra server: its ID, and that of the page's own server. */
  extra?: string;
  host?: string;
  /** The tab's sessionStorage values, as set by earlier servers. */
  memory: Record<string, string>;
  /** The page's ephemeral keys, as reported by earlier servers. */
  ephemeral?: Record<string, object>;
}

declare global {
  interface Window {
    tabraft?: Tabraft;
  }
}
