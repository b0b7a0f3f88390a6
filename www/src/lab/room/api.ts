// The messages between a room's page and the room's program, and the API for scripts and tests.
//
// The room's program (wasm/cmd/labroom) runs in a Worker. It owns one seat, which is a server's position in the room,
// along with that server's connections and persistent state. The student's program runs in the sandbox. The two
// exchange messages through a MessagePort.

/** A message from the page to the room's program. */
export type ToProgram =
  | ["retry"] // the browser is online again
  | ["offer", number: number, packed: Uint8Array] // proposes a program for the room
  | ["begin", number: number, port: MessagePort] // the student's program has started on this port
  | ["end", why: string] // the student's program has ended
  | ["start" | "snapshot", number: number, command: string] // calls the student's method
  | ["forward", number: number, command: string, seat: number] // calls Start on another seat
  | ["ask", number: number, operation: string] // a ClientRequest as JSON, for the student's Clerk
  | ["stage", program: number, stage: number] // tells the other tabs how far the tour has come
  | ["cut", a: number, b: number, on: boolean]; // cuts the link between two servers, or restores it

/** A message from the room's program to the page. */
export type FromProgram =
  | ["state", state: string] // a RoomState as JSON, sent periodically
  | ["run", number: number, packed: Uint8Array<ArrayBuffer>] // the room has switched to this program
  | ["refused", why: string] // the reason why an offer was refused
  | ["broken", why: string] // the server in this tab cannot continue
  | ["answer", number: number, text: string, failed: boolean] // the answer to start, forward, snapshot or ask
  | ["seen", from: number, to: number, method: string, reply: boolean, term: number, entries: number, lost: boolean]
  | ["remember", key: string, value: string] // a value to keep across a reload
  | ["again"]; // this server has lost its seat to another tab

export interface Count {
  sent: number;
  answered: number;
  handled: number;
}

/**
 * A client's request. For join and leave, key is a group number. For move, key is the shard and value is the
 * destination group.
 */
export interface ClientRequest {
  kind: "get" | "put" | "append" | "join" | "leave" | "move";
  key: string;
  value: string;
}

/** A client's request and its progress. For a get, `value` is the result. Only the end of a long value is kept. */
export interface Operation extends ClientRequest {
  number: number;
  done: boolean;
  /** The error, if the operation failed or its outcome is unknown. */
  failed?: string;
  /** The server that answered last, or -1. */
  by: number;
  /**
   * While it is pending: the servers that the Clerk has called for it, and the one whose reply it waits for, or -1.
   */
  asked?: number[];
  unanswered?: number;
  /** The shard of the key, or -1. */
  shard: number;
  /** The time since the operation began, and how long it waited for its reply, in milliseconds. */
  ageMs: number;
  waitedMs: number;
}

/** The visible state of a key/value service, and of the client in its tab. */
export interface Service {
  /** `keys` is the number of keys, and `latest` lists the most recently changed keys, newest first. */
  keys: number;
  latest: { key: string; value: string }[] | null;
  variables?: Record<string, string> | null;
  operations: Operation[] | null;
  /** Absent for a service without shards. */
  shards?: Shards | null;
}

/** A server's view of the shards: room.Shards in raft/lab/harness/room. */
export interface Shards {
  /** The seats of each group. Index 0 is group 1. */
  groups: number[][];
  /** For each shard: a key reserved for this server's continuous writer, and the most recently changed key. */
  keys: string[];
  latest: ({ key: string; value: string } | null)[];
  /** The current configuration, and the next one while shards are moving. Only S0 reports them. */
  now?: Configuration | null;
  next?: Configuration | null;
}

/** The assignment of shards to groups. */
export interface Configuration {
  number: number;
  shards: number[];
  joined: number[] | null;
}

/** The visible state of a server: room.Digest in raft/lab/harness/room. It comes from untrusted code. */
export interface Raft {
  term: number;
  leader: boolean;
  candidate?: boolean;
  /** True if a call of GetState has not returned for a while, apart from the time spent in Save. */
  blocked: boolean;
  /** Present while saves hold the server up: the duration of a recent one, in milliseconds. */
  slowSaveMs?: number;
  /** The last applied index, and a hash of everything that was applied. */
  index: number;
  hash: string;
  recent: { index: number; text: string }[] | null;
  saves: number;
  /** True if it has restarted without any saved state, and still saves nothing. */
  forgot?: boolean;
  /** The sizes of the persisted Raft state and of the snapshot, in bytes. */
  state: number;
  snapshot: number;
  rpcs: Record<string, Count> | null;
  bytes: number;
  /** The student's own variables. */
  variables?: Record<string, string> | null;
  snapshots: boolean;
  /** Absent for a bare Raft. */
  database?: Service | null;
  problem: string;
  complaints: string[] | null;
}

/** The report that each server periodically sends to the others. */
export interface Digest {
  program: { number: number; size: number };
  /** null if the server is not running, in which case trouble gives the reason. */
  raft: Raft | null;
  trouble: string;
  /** True if the server has no tab of its own, but runs in another server's. */
  extra?: boolean;
  /** The stage of the tour (tour.ts) that the server's tab has reached with this program. */
  stage?: number;
}

export interface Seat {
  up: boolean;
  ageMs: number;
  digest: Digest | null;
}

export interface RoomState {
  /** This tab's seat, -1 if it has none. */
  me: number;
  seats: Seat[] | null;
  /** How much of a new program has arrived in this tab, from 0 to 1. */
  arrived: number;
  /** The links that are cut. */
  cuts: [number, number][] | null;
  problem: string;
  room: string;
  link: string;
  signaling: boolean;
  /** True if a tab of another browser is in the room, but one of the two browsers has no WebRTC. */
  beyond: boolean;
  /** The reason why this tab has left the room; empty if it has not. */
  ended: string;
}

/** window.room, for teachers' scripts and tests. */
export interface RoomApi {
  state(): RoomState | undefined;
  /** Calls Start on this tab's own server. Resolves to "index 3, term 1", or to "" if it is not the leader. */
  start(command: string): Promise<string>;
  snapshot(): Promise<string>;
  /** Crashes this tab's own server. Its persistent state survives. */
  stop(): void;
  restart(): void;
  cut(a: number, b: number, on: boolean): void;
  /** Runs "put x 1", "append x 2" or "get x" through the Clerk of this tab's own server. With shards it also accepts
   * "join 2", "leave 1" and "move 7 2". Resolves to the value for a get, and to "" otherwise. */
  ask(line: string): Promise<string>;
}

declare global {
  interface Window {
    room?: RoomApi;
  }
}
