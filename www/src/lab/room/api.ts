// The messages between a room's page and its program, and the calls for scripts and tests.
//
// The program (wasm/cmd/labroom) runs in a Worker, as any server does (../server.ts). It has the tab's
// seat, its connections, and the state that its server saves. The student's program runs in a
// sandbox of the page. Both programs exchange messages through a port.

/** A message of the page. */
export type ToProgram =
  | ["retry"] // the network is back
  | ["offer", number: number, packed: Uint8Array] // puts a program into the room
  | ["begin", number: number, port: MessagePort] // the student's program runs, behind this port
  | ["end", why: string] // the student's program has ended
  | ["start" | "snapshot", number: number, command: string] // calls the student's method
  | ["ask", number: number, operation: string] // lets the student's Clerk carry out an Asked, as JSON
  | ["cut", a: number, b: number, on: boolean]; // cuts the link between two servers, or mends it

/** A message of the program. */
export type FromProgram =
  | ["state", state: string] // a RoomState as JSON, again and again
  | ["run", number: number, packed: Uint8Array<ArrayBuffer>] // the page has to run this program from now on
  | ["refused", why: string] // the reason why an offer was refused
  | ["broken", why: string] // the server in this tab cannot go on
  | ["answer", number: number, text: string, failed: boolean] // the answer to start, snapshot or ask
  | ["seen", from: number, to: number, method: string, reply: boolean, term: number, entries: number, lost: boolean] // a frame
  | ["remember", key: string, value: string] // for the time after a reload
  | ["again"]; // this tab needs another seat

export interface Count {
  sent: number;
  answered: number;
  handled: number;
}

/** What a client of a database can do. With shards it can also change the configuration: key is the number of the group
 * that joins or leaves, or that of the shard that moves to the group value. */
export interface Asked {
  kind: "get" | "put" | "append" | "join" | "leave" | "move";
  key: string;
  value: string;
}

/** An operation of the client in a tab. value is the answer to a get, and the end of a long text. */
export interface Operation extends Asked {
  number: number;
  done: boolean;
  /** The reason if it has no certain answer. */
  failed?: string;
  /** The server that answered last, or -1. */
  by: number;
  /** The shard of the key, or -1. */
  shard: number;
  /** Milliseconds since it began, and until its answer or until now. */
  ageMs: number;
  waitedMs: number;
}

/** The visible state of a key/value service, and of the client in its tab. */
export interface Service {
  /** The number of keys, and those that have changed last, the newest first. */
  keys: number;
  latest: { key: string; value: string }[] | null;
  variables?: Record<string, string> | null;
  operations: Operation[] | null;
  /** Undefined for a service without shards. */
  shards?: Shards | null;
}

/** What a server knows of the shards: room.Shards of raft/lab/harness/room. */
export interface Shards {
  /** The seats of each group. The first is group 1. */
  groups: number[][];
  /** For each shard: a key to which no other tab writes on and on, and the key that has changed last. */
  keys: string[];
  latest: ({ key: string; value: string } | null)[];
  /** The present configuration, and the next one while shards move. Only S0 knows them. */
  now?: Configuration | null;
  next?: Configuration | null;
}

/** Which group has which shard. */
export interface Configuration {
  number: number;
  shards: number[];
  joined: number[] | null;
}

/** The visible state of a server: room.Digest of raft/lab/harness/room. A student's program has written
 * it. */
export interface Raft {
  term: number;
  leader: boolean;
  /** GetState has not returned for a while. */
  blocked: boolean;
  /** The last applied index, and a hash of everything that was applied. */
  index: number;
  hash: string;
  recent: { index: number; text: string }[] | null;
  saves: number;
  /** Bytes of Raft's state and of the snapshot. */
  state: number;
  snapshot: number;
  rpcs: Record<string, Count> | null;
  bytes: number;
  /** The student's own variables. */
  variables?: Record<string, string> | null;
  snapshots: boolean;
  /** Undefined for a Raft alone. */
  database?: Service | null;
  problem: string;
  complaints: string[] | null;
}

/** What a tab reports about itself. */
export interface Digest {
  program: { number: number; size: number };
  /** null if no server runs. trouble has the reason then. */
  raft: Raft | null;
  trouble: string;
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
  /** A tab of another browser is in the room, but one of the two browsers has no WebRTC. */
  beyond: boolean;
  /** The reason why this tab has left the room; empty if it has not. */
  ended: string;
}

/** window.room, for teachers' scripts and tests. */
export interface RoomApi {
  state(): RoomState | undefined;
  /** Calls Start of the Raft in this tab with a command. Resolves to "index 3, term 1", or to "" if
   * this server does not lead. */
  start(command: string): Promise<string>;
  snapshot(): Promise<string>;
  /** Ends the server in this tab as a crash would. The state that its Raft has saved stays. */
  stop(): void;
  restart(): void;
  cut(a: number, b: number, on: boolean): void;
  /** In a room with a database: lets the student's Clerk in this tab carry out "put x 1", "append x 2" or
   * "get x", and with shards also "join 2", "leave 1" or "move 7 2". Resolves to the value of a get, and otherwise
   * to "". */
  ask(line: string): Promise<string>;
}

declare global {
  interface Window {
    room?: RoomApi;
  }
}
