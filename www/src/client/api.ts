// The calls of window.tabraft. They are public and stable: the page, the tests and people's scripts
// use the same ones. The page draws what state() returns, and never computes Raft.
//
// `go generate ./wasm/cmd/tab` writes the interfaces that Go has, too, from wasm/cmd/tab/calls.go, wasm/cmd/tab/events.go and
// wasm/tab/view. Change them and their comments there.

/** Role of a server. A `joining` server has no cluster yet, and a `stopped` server does not run. */
export type Role =
  | "joining" | "learner" | "standby" | "follower" | "precandidate" | "candidate" | "leader" | "stopped";

/** State of this tab's connection to another server. `self` is this tab. */
export type Link = "self" | "open" | "connecting" | "probing" | "waiting" | "down";

/** What carries messages between this tab and another server. "webrtc" works over the network and
 * inside one computer. "broadcast" is BroadcastChannel, which connects the tabs of one browser and
 * needs no network. "" means that there is no connection. */
export type Transport = "webrtc" | "broadcast" | "";

/** Standing is the role of a server, and the state of its log. Servers send it to one another. */
export interface Standing {
  role: Role;
  /** Its tab is in the background. */
  hidden: boolean;
  /** Id of the server in whose tab it runs, because its own tab is closed. Otherwise empty. */
  host: string;
  term: number;
  /** Id of the leader that it knows; empty if it knows no leader. */
  leader: string;
  /** Id of the server that it voted for in its term; empty if it has not voted. */
  votedFor: string;
  /** Indexes of its last entry that is committed, applied, in the log, and stored. */
  commitIndex: number;
  lastApplied: number;
  lastIndex: number;
  durableIndex: number;
  /** Index of the last entry in its snapshot; 0 without a snapshot. The log may still have the newest
   * of these entries, for servers that are a little behind. */
  snapshotIndex: number;
}

/** Member is a server of the cluster, as this server knows it. Before its first report ageMs is null, and
 * role is the only field of Standing that is known. */
export interface Member extends Standing {
  /** 16 hex digits. */
  id: string;
  name: string;
  /** False for a learner and for a standby. They do not count for a majority. */
  voter: boolean;
  self: boolean;
  reachable: boolean;
  /** What this leader knows about the member's log; null if this server does not lead. */
  matchIndex: number | null;
  nextIndex: number | null;
  progress: Progress | null;
  /** Milliseconds until this leader removes it because it is away. Otherwise null. */
  removalMs: number | null;
  /** Round-trip time of the last answered ping, in milliseconds; null before the first one. */
  rttMs: number | null;
  /** State of the connection that transport names or, without one, of the attempt to connect by
   * WebRTC. */
  link: Link;
  transport: Transport;
  /** In a room of more than 12 servers, two that do not vote are not connected to each other. Then this
   * is the id of the server that passes the reports on, and link and transport are those to it.
   * Otherwise empty. */
  via: string;
  /** True if link(), isolate() or partition() cuts the link, in one direction or in both. A partition
   * does not stop the reports of the servers. */
  blocked: boolean;
  /** Milliseconds since its last report; 0 for this tab, null before the first report. */
  ageMs: number | null;
  /** Its last report is older than 5 s, so much may have changed. */
  stale: boolean;
  /** Entries that it applies per second; 0 for this tab, and while the rate is not known. */
  appliedPerSecond: number;
}

/** Progress tells how a leader sends its log to a member. */
export interface Progress {
  /** "probe": the leader looks for the last entry that both logs have. "replicate": it sends entries
   * without waiting for answers. "snapshot": it sends a snapshot, since its log no longer has the
   * entries that the member lacks. */
  state: "probe" | "replicate" | "snapshot";
  /** Number of messages with entries that are not answered yet. */
  inflight: number;
  /** The snapshot that is being sent: its last index, the bytes that have arrived, and its size in
   * bytes. All three are 0 without a snapshot. */
  snapshotIndex: number;
  snapshotReceived: number;
  snapshotSize: number;
}

/** Kept is a server of this room that was put aside in this browser. found(id) founds the room's cluster anew
 * from it. */
export interface Kept {
  id: string;
  name: string;
  /** "removed": the cluster removed it. "replaced": others founded the room's cluster anew.
   * "founded": this browser did so. "copied": it ran in another browser, too. "restored": its
   * storage had gone back in time, as after the return to a backup. "snapshot": this is only a copy
   * of a server's log, made before an unknown server could replace the log by a snapshot. */
  why: string;
  /** When it was put aside, in milliseconds since 1970. */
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
  /** Ids of the new leader and of the leader before it. They are equal if a leader was re-elected. */
  leader: string;
  previous: string;
  /** True if the previous leader asked the new one to take over, so that no election timeout had to expire. */
  handover: boolean;
  /** Ids of the servers whose votes elected the leader, beginning with its own. */
  votes: string[];
  /** Milliseconds from the previous leader's last message to the new leader's first. */
  durationMs: number;
}

/** Votes are the answers to a candidate or pre-candidate, as ids. */
export interface Votes {
  granted: string[];
  refused: string[];
}

/** Settings are what a user can choose for one server while it runs. */
export interface Settings {
  /** A leader removes a server that has been away for this many milliseconds, if a majority needs
   * fewer servers afterwards. 0 means never, and 1 to 999 count as 1000. */
  removeAfterMs: number;
  /** A leader asks another server to lead when its tab is closed. */
  handOver: boolean;
}

/** Teaching are the settings that a lesson changes for all servers of the room. They are the same in every
 * tab, also across a partition, and end with the room's last tab. */
export interface Teaching {
  /** How many times slower than usual timers and links are, from 1 to 100. */
  slow: number;
  /** The parts of a partition, as ids; empty without a partition. A server receives messages from its
   * own part only. A server that is in no part, such as a new one, belongs to the largest part. */
  groups: string[][];
  /** Refinement of Raft: a server asks whether it could win before it raises its term. */
  preVote: boolean;
  /** Refinement of Raft: a leader steps down if no majority answers it. */
  checkQuorum: boolean;
  /** Refinement of Raft: a server that hears a leader ignores requests for votes. */
  stickiness: boolean;
}

/** State is the state of a server at one moment. The object never changes. */
export interface State extends Standing {
  id: string;
  name: string;
  /** link is the invitation: everybody who opens it joins the room. guest is true if the room was
   * made in another browser, or for a class. The plain address of the page does not lead to such a room. */
  room: { name: string; link: string; guest: boolean };
  /** Id of the cluster; empty before this server is in a cluster. */
  cluster: string;
  /** Id of the server to which this leader is handing leadership. Otherwise empty. */
  transfer: string;
  /** null unless this server is a candidate or pre-candidate. */
  votes: Votes | null;
  /** The last change of leader since this server started; null if there was none. */
  election: Election | null;
  /** Index of the oldest entry that log() returns. Earlier entries are in the snapshot only. */
  firstIndex: number;
  /** The configuration in force. index is that of its log entry. The lists have ids, and outgoing is
   * empty unless the configuration is joint. text says in words which majorities it needs. */
  configuration: { index: number; committed: boolean; voters: string[]; outgoing: string[]; learners: string[]; text: string };
  members: Member[];
  /** Ids of the members that found() would leave behind. Empty, unless there has been no majority for
   * a while and these members are probably gone for good. */
  gone: string[];
  /** The servers that were put aside in this browser, the latest first. */
  kept: Kept[];
  /** When a tab of this browser last became this server, before the present one did, in milliseconds
   * since 1970. 0 for a new server. */
  lastOpened: number;
  /** The last message that this server refused because it was forged, damaged or impossible: its
   * sender, and the reason. Empty if there was no such message. */
  refused: string;
  /** The timer that runs in this server. */
  timer: { kind: "election" | "heartbeat" | "none"; remainingMs: number; totalMs: number };
  /** "none": the site has no signaling server, and connects only the tabs of one browser. */
  signaling: "connected" | "connecting" | "offline" | "none";
  quorum: { alive: number; needed: number; voters: number };
  settings: Settings;
  teaching: Teaching;
  /** error is the reason why the storage failed, and this server with it; null without a failure.
   * cause is the kind of failure: full, cleared, taken (by another tab), closed, denied, newer
   * (written by a newer page), busy (does not answer; the server tries again), damaged or other. It
   * is empty without a failure. */
  storage: { kind: string; error: string | null; cause: string };
  /** What is wrong and what people can do, in plain words. Empty if nothing is wrong. */
  reason: string;
  /** A short code for the same problem, for scripts. Empty if nothing is wrong. */
  problem: string;
}

/** LogEntry is one entry of a server's log. */
export interface LogEntry {
  index: number;
  term: number;
  kind: "command" | "noop" | "configuration";
  text: string;
}

/** Answer to a command. index and term are those of the command's log entry. For get they are those
 * of the last entry that was applied before the read. */
export interface Result {
  /** The new value for put and cas, the present value for get, the removed value for delete. null
   * means that the key had no value. */
  value: string | null;
  index: number;
  term: number;
}

/** The Error with which the promise of a failed call rejects. */
export interface Failure {
  code: string;
  message: string;
}

/** What a function returns that changes something: the new value, or undefined to leave it as it is. */
export type Change<T> = T | undefined | Promise<T | undefined>;

/** Answer to updateAll(): the values of all keys afterwards, and the log entry that they rest on. */
export interface Updated {
  values: Record<string, string | null>;
  index: number;
  term: number;
}

/** A lock that this page has got. */
export interface Held {
  /** The fencing number: each holder has a higher one than all before. Something outside the cluster that the
   * lock protects should refuse a number lower than one that it has seen. */
  fence: number;
  /** Is aborted when the lock is lost, or may be. A page that was suspended learns this when it goes on. */
  signal: AbortSignal;
  /** Does what update() of the cluster does, but writes only while this page has the lock. Otherwise it
   * fails with the code "lost", and changes nothing. */
  update(key: string, fn: (value: string | null) => Change<string | null>): Promise<Result>;
  /** Does the same for several keys. */
  updateAll(keys: string[], fn: (values: Record<string, string | null>) => Change<Record<string, string | null>>): Promise<Updated>;
}

/** The rules of a state machine. States and actions are JSON. */
export interface Definition<S, A> {
  /** The state before the first action. The room stores that of the first page. */
  initial: S;
  /** Returns the state after an action, or throws to reject the action. It runs in every page, so its result must
   * depend on its arguments only. The state is frozen. */
  reduce: (state: S, action: A, context: ActionContext) => S;
  /** Raise it when the rules change. Pages with a lower version then stop with "outdated". The default is 1. */
  version?: number;
  /** Converts the state of an older version. Without it the state stays as it is. */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- older states have types that are gone
  migrate?: (state: any, fromVersion: number) => S;
}

/** What every page knows of an action. */
export interface ActionContext {
  /** The state().id of the page that has dispatched it. */
  by: string;
  /** Its number among the accepted actions, from 1. */
  seq: number;
  /** Works like Math.random, but returns the same numbers in every page. */
  random: () => number;
  /** The version of the page that has dispatched it. */
  version: number;
}

/** A page's replica of a state machine. */
export interface Machine<S, A> {
  /** The latest state that this page knows: `initial` until `ready`. */
  readonly state: S;
  /** Resolves when this page has the room's state. */
  readonly ready: Promise<void>;
  /** Why this replica has stopped, if it has. Its code is "outdated", "diverged", "stopped" or "failed". */
  readonly error: Error | undefined;
  /** Applies an action once, in all pages. Resolves to the state after it, when a majority has stored the action.
   * Rejects with the error of `reduce` if that throws. */
  dispatch(action: A): Promise<S>;
  /** Calls `fn` with the room's state, and after each change; actions that arrive together cause one call. `onError`
   * is called if the replica stops. The function that it returns ends this. */
  subscribe(fn: (state: S) => void, onError?: (error: Error) => void): () => void;
  /** Ends this replica, after the actions that were dispatched. The room keeps the state. */
  close(): void;
}

/** LinkFault is a change of the fault on the link to one server. Absent fields stay as they are. */
export interface LinkFault {
  block?: boolean;
  /** Share of messages that are lost, from 0 to 1. */
  drop?: number;
  delayMs?: number;
  /** The direction of the fault: "out" is what this server sends. The default is "both". */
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
  /** The last log index that it refers to. */
  index: number;
  /** Number of entries in it. */
  entries: number;
  /** How long the message travels in slow motion, in milliseconds: after "sent", and from
   * "coming" to "received". Otherwise 0. */
  travelMs: number;
  /** True if the message is lost because its link was cut on purpose. */
  lost: boolean;
}

/** RoleEvent has what this server is now. leader is empty if no leader is known. */
export interface RoleEvent {
  role: Role;
  term: number;
  leader: string;
}

/** PeerEvent is a change between this server and a peer, or in the room.
 *
 * With a peer: the connection came up, moved to another transport or went down, or this leader
 * removes the peer because it was away.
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

/** ErrorEvent is something that was refused or failed. peer is absent if no other server caused it. */
export interface ErrorEvent {
  message: string;
  peer?: string;
}

/** SnapshotEvent is a snapshot that was taken. Or, if restored is true, a snapshot from storage or from
 * the leader replaced the map and the log. index is that of the last entry in the snapshot. */
export interface SnapshotEvent {
  index: number;
  bytes: number;
  restored: boolean;
}

/** The events of on(), by their kind. */
export interface Events {
  /** There is a newer state(). */
  state: State;
  /** This server's role, its term or the leader that it knows has changed. */
  role: RoleEvent;
  /** This server's term has changed. */
  term: RoleEvent;
  /** This server knows another leader, or none. */
  leader: RoleEvent;
  /** commitIndex rose to `index`. */
  commit: { index: number };
  /** The entries `from`..`index` were applied. `term` is that of the last one. */
  apply: { from: number; index: number; term: number };
  /** A message was sent to another server, or came from it. */
  message: MessageEvent;
  /** The connection to another server has changed, or something in the room. */
  peer: PeerEvent;
  /** A snapshot was taken. Or, if `restored` is true, a snapshot from storage or from the leader
   * replaced the map and the log. */
  snapshot: SnapshotEvent;
  /** The storage failed, and this server with it. */
  storage: ErrorEvent;
  /** The server has ended for good, after leave() or because its program failed. It answers no more
   * calls. `details` has the program's last output. */
  end: { message: string; details: string };
  /** Something was refused or failed. */
  error: ErrorEvent;
}

export interface Tabraft {
  /** Returns the latest state that the server has sent: its role, its log, and what it knows of the
   * others. `reason` says in plain words what is wrong, and `problem` as a short code.
   *
   * The server sends its state at most 80 ms after a change, or 1 s in a hidden tab. When the promise
   * of a call other than put, get, cas or delete resolves, the state has what the call changed. */
  state(): State;
  /** Returns the state as it is now. */
  fresh(): Promise<State>;
  /** Returns the log entries from..to, both included, at most 10,000. Entries before
   * state().firstIndex are missing. */
  log(from: number, to: number): Promise<LogEntry[]>;
  /** Returns the whole map as this server has applied it, with every command that was answered here.
   * What another tab wrote can come some milliseconds later: get() waits for it. */
  entries(): Promise<Record<string, string>>;
  /** Calls `fn` with all keys that begin with `prefix` and their values: as soon as this server has the
   * room's map, and after each change of them. It never shows a part of an updateAll(). The function
   * that it returns ends this. */
  watch(prefix: string, fn: (entries: Record<string, string>) => void): () => void;
  /** Does the same, but after the first call `fn` gets only the keys that have changed, with `null` for a
   * deleted one. The cost of a change does not depend on the number of keys. */
  watch(prefix: string, fn: (changes: Record<string, string | null>) => void, options: { changes: true }): () => void;
  /** Calls `fn` at each event of the kind. The function that it returns ends this. */
  on<K extends keyof Events>(kind: K, fn: (event: Events[K]) => void): () => void;
  /** Sets a key. */
  put(key: string, value: string): Promise<Result>;
  /** Reads a key without a log entry. The read sees every command that was answered before, in any
   * tab. It may miss a command that is not answered yet. */
  get(key: string): Promise<Result>;
  /** Sets a key if its value is `old`. `null` means that the key does not exist. */
  cas(key: string, old: string | null, value: string): Promise<Result>;
  /** With `whileOpen` the key ends with this page, as with putWhileOpen(). So
   * `cas("seat/1", null, me, { whileOpen: true })` takes a seat if it is free, until this page is closed. */
  cas(key: string, old: string | null, value: string, options: { whileOpen: boolean }): Promise<Result>;
  /** Removes a key, and returns the value removed. */
  delete(key: string): Promise<Result>;
  /** Calls `fn` with a key's value, and sets the key to what `fn` returns, or removes it for `null`. If
   * somebody else has changed the key meanwhile, it calls `fn` again with the new value.
   *
   * If `fn` returns undefined, the key stays as it is. */
  update(key: string, fn: (value: string | null) => Change<string | null>): Promise<Result>;
  /** Does the same for several keys. What `fn` returns is written all at once or, if one of `keys` has
   * changed, not at all. */
  updateAll(keys: string[], fn: (values: Record<string, string | null>) => Change<Record<string, string | null>>): Promise<Updated>;
  /** Sets a key that is removed when this page is closed, or has been unreachable for some seconds. If
   * the page was only suspended, it sets the key again, unless somebody else has. Without a majority it
   * goes on asking, as lead() does, until the page sets or deletes the key in another way. */
  putWhileOpen(key: string, value: string): Promise<Result>;
  /** Waits until this page has the lock `name`, calls `fn`, and gives the lock back when `fn` is done. Of
   * all pages, one at a time has it, in the order in which they asked. */
  lock<T>(name: string, fn: (held: Held) => T | Promise<T>): Promise<T>;
  /** Waits in the queue for at most `waitMs` milliseconds, or not at all with 0. If another page has the lock
   * then, it fails with `taken`. */
  lock<T>(name: string, fn: (held: Held) => T | Promise<T>, options: { waitMs: number }): Promise<T>;
  /** Calls `fn` in one of all pages that call it. If that page is closed or blocked for 10 s, or its `fn`
   * fails, the next one's `fn` is called. A page whose `fn` is done keeps its turn. The function that it
   * returns ends this. */
  lead(name: string, fn: (held: Held) => unknown): () => void;
  /** Runs a state machine of your own in every page that calls it: each applies the same actions in the
   * same order. */
  machine<S, A>(name: string, definition: Definition<S, A>): Machine<S, A>;
  /** Crashes this server. It loses its memory and keeps its storage, and the page stays open. */
  crash(): Promise<void>;
  /** Starts this server again from its storage. If the storage does not answer, the promise
   * rejects, and the server tries again by itself until crash(). */
  restart(): Promise<void>;
  /** Blocks the link to one server, loses a share of its messages, or delays them. `way` is "both", "out"
   * or "in". Absent fields stay as they are. */
  link(id: string, fault: LinkFault): Promise<void>;
  /** Cuts every link of this server, like a broken network, or mends them. */
  isolate(cut: boolean): Promise<void>;
  /** Cuts the room into parts, each a list of ids, as teach({groups}) does. The members that are in
   * no part form one more part. partition([]) mends the room. */
  partition(groups: string[][]): Promise<void>;
  /** Slows the whole room down, or switches refinements of Raft off, for lessons. Absent fields stay as
   * they are. Any tab may call it. */
  teach(change: Partial<Teaching>): Promise<void>;
  /** Makes the election timeouts of these servers pass now; without ids, that of this server. A
   * leader has no election timeout. */
  campaign(...ids: string[]): Promise<void>;
  /** Makes a voter the leader. The promise resolves when that server leads. Any tab may call it. */
  transfer(id: string): Promise<void>;
  /** Removes a server from the cluster. */
  remove(id: string): Promise<void>;
  /** Takes a snapshot. The promise resolves when the snapshot is stored. `index` is that of the last
   * entry in it. */
  snapshot(): Promise<{ index: number }>;
  /** Gives the room a new link with a new key. The old link does not work any more. Servers that
   * are away need the new link to come back. */
  newLink(): Promise<void>;
  /** Founds the room's cluster anew, for all its servers. With `from`, the id of a server in
   * state().kept, the new cluster gets the log of that server. Without it, the cluster gets the longest
   * log among the connected servers. This is possible if a majority is gone for good, or if the room has
   * two clusters.
   *
   * The tabs of the old servers join as new servers, and the old storage is kept for a week. The
   * promise resolves when this has begun. */
  found(from?: string): Promise<void>;
  /** Changes the settings, and returns the new ones. Absent fields stay as they are. On tabraft's own
   * page this is for all tabs of the browser, with join() for this page until it is reloaded. */
  settings(change?: Partial<Settings>): Promise<Settings>;
  /** Ends this page's server for good. A leader asks another server to lead, if `handOver` is set. If
   * join() was called several times, the last leave() ends it. */
  leave(): Promise<void>;
}

/** The options of join(). */
export interface Options {
  /** Name and key of the room. Everybody who has both can join. An invitation ends in them:
   * #room=NAME&key=KEY. Without them the page enters the room that it made and used last in this
   * browser, or makes a room. */
  room?: string;
  key?: string;
  /** Address of a page of the signaling server, such as "http://localhost:8080/", or of an MQTT broker,
   * such as "mqtt+wss://USER:PASSWORD@HOST/mqtt". The default is the server of the module's site. "" means no
   * signaling server: then only the tabs of one browser are connected. */
  signal?: string;
  /** The name under which this browser stores the servers and rooms. The default is "tabraft". */
  storage?: string;
  /** Address of the file tab.wasm, the program of the page's server. Only needed if a bundler does
   * not copy the file. */
  program?: string | URL;
}

/** Makes this page a server of the room's cluster, and its client. Rejects if that is not
 * possible. A page has one server for a room: further calls return the same object. */
export declare function join(options?: Options): Promise<Tabraft>;

/** What a page tells its server at the start: see wasm/tab/open_js.go. */
export interface Page {
  /** Address of the signaling WebSocket. */
  signal: string;
  /** The page's address without its fragment, for invitations. */
  base: string;
  /** The fragment, which names the room. "" stands for the room used last, "#new" for a new one. */
  fragment: string;
  hidden: boolean;
  /** See Options.storage. */
  storage: string;
  settings: Partial<Settings>;
  /** The page runs servers of closed tabs only when it has just been opened and finds nobody. */
  extrasAtStart: boolean;
  /** Of a server of a closed tab: its id, and that of the page's own server. */
  extra?: string;
  host?: string;
  /** Values that earlier servers asked this tab to remember. */
  memory: Record<string, string>;
}

declare global {
  interface Window { tabraft?: Tabraft }
}
