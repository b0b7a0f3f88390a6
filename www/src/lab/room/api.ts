// The messages between a room's page and the room's program, and the API for scripts and tests.
//
// The room's program (wasm/cmd/labroom) runs in a Worker. It owns one seat, which is a server's position in the room,
// along with that server's connections and persistent state. The student's program runs in the sandbox. The two
// exchange messages through a MessagePort.

import type { Operation, RoomState } from "./state-json";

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

/**
 * A client's request. For join and leave, key is a group number. For move, key is the shard and value is the
 * destination group.
 */
export type ClientRequest = Pick<Operation, "kind" | "key" | "value">;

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
