// Passes a compiled program from the editor to a room's tabs, which forward it to other browsers. Each person's
// database "tabraft-program" holds three programs: the latest from their editor, the latest received from
// another browser, and the demo.

import { at } from "../../ui/site";
import { personal } from "../../membership/person";
import { Database } from "../../platform/indexed-db";
import { deflate } from "../../ui/bytes";

export interface Packed {
  /** If a room has two programs, the one with the higher number runs. The number is the time at
   * which the program was sent, in milliseconds. */
  number: number;
  bytes: Uint8Array<ArrayBuffer>;
  /** The room's address after the #, or "" for a room that is still being created. */
  room: string;
  /** True if the program comes from the editor of this browser. */
  own: boolean;
  /** True for the reference sharded service. Older versions did not store it. */
  demo?: boolean;
  /** The number of servers that the program is meant for. Older versions did not store it. */
  seats?: number;
  /** The number of the first gap that is unsolved in the program's Raft, if it has one. */
  unsolvedGap?: number | undefined;
}

/** A broadcast from the editor. If sent is true, a new program has been stored for the room. Otherwise the editor is
 * asking whether the room has an open tab, which replies "here". */
interface EditorMessage {
  room: string;
  sent: boolean;
}

/**
 * How long the editor waits for the reply "here", in milliseconds. This is needed only on plain HTTP, which has no Web
 * Locks.
 */
const replyTimeout = 400;

const database = new Database(personal("tabraft-program"), "program");
const openChannel = () => new BroadcastChannel(personal("tabraft-lab"));

/** Stores a program. A room that has taken one of the editor's never replaces a later one. */
export function storeProgram(program: Packed): Promise<void> {
  const key = program.own ? "last" : program.demo ? "demo" : "guest";
  return database.run("readwrite", (store) => {
    const request = store.get(key);
    request.onsuccess = () => {
      const stored = request.result as Packed | undefined;
      if (!program.own || !stored || stored.number <= program.number) store.put(program, key);
    };
  });
}

/** What a room's tab is to run, by its address. */
export interface Wanted {
  /** The room's address after the #. */
  room: string;
  /** Set if the editor has opened the tab: the number of the last program that it had sent until then. */
  after?: number | undefined;
  /** Set for any other new room: the number of the program in the room from which it was opened, or 0. */
  like?: number | undefined;
}

/** Returns the program that a tab offers its room. `stored` has the newest first. */
export function programFor({ room, after, like }: Wanted, stored: readonly Packed[]): Packed | undefined {
  const ofRoom = stored.find((program) => program.room === room),
    own = stored.find((program) => program.own);
  if (ofRoom) return ofRoom;
  // An earlier program was meant for a tab that was blocked or closed.
  if (after !== undefined) return own && own.number > after ? own : undefined;
  if (like === undefined) return undefined;
  // A guest gets more rooms with the host's program. A student gets the editor's, also from the demo's menu.
  return stored.find(({ number, demo }) => number === like && !demo) ?? own ?? stored[0];
}

/** Returns the stored programs, the newest first. */
export async function storedPrograms(): Promise<Packed[]> {
  let found: Packed[] = [];
  await database.run("readonly", (store) => {
    const request = store.getAll();
    request.onsuccess = () => {
      found = request.result as typeof found;
    };
  });
  return found.sort((a, b) => b.number - a.number);
}

/** A tab that the browser was asked to open. Safari refuses once the click is over, and gives no sign of that. */
export interface NewTab {
  url: string;
  /** Resolves when a tab with that URL waits for the program. */
  opened: Promise<void>;
}

/**
 * Opens a tab with a new room of `seats` servers, unless the editor's last room was made for that number and is still
 * open.
 */
export async function openRoom(seats: number): Promise<{ room: string; tab?: NewTab }> {
  const last = (await storedPrograms()).find(({ own }) => own);
  if (last?.room && (last.seats ?? seats) === seats && (await isOpen(last.room))) return { room: last.room };
  const url = at(`lab/room/#new&wait&all&n=${seats}&after=${last?.number ?? 0}`),
    channel = openChannel();
  const opened = new Promise<void>((resolve) => {
    channel.onmessage = ({ data }) => {
      if (data === "waiting") resolve();
    };
  }).then(() => channel.close());
  window.open(url, "_blank", "noopener"); // noopener gives the tab its own process
  return { room: "", tab: { url, opened } };
}

const lockOf = (room: string) => `tabraft-room/${room}`;

/** Reports whether this browser has a tab in a room. It prefers Web Locks, because a tab on a busy computer can take
 * seconds to reply. */
async function isOpen(room: string): Promise<boolean> {
  if (navigator.locks) return (await navigator.locks.query()).held!.some(({ name }) => name === lockOf(room));
  const channel = openChannel();
  const answer = new Promise<boolean>((resolve) => {
    channel.onmessage = ({ data }) => {
      if (data === "here") resolve(true);
    };
    setTimeout(() => resolve(false), replyTimeout);
  });
  channel.postMessage({ room, sent: false } satisfies EditorMessage);
  try {
    return await answer;
  } finally {
    channel.close();
  }
}

/** Sends the editor's program to a room. */
export async function sendProgram(
  program: ArrayBuffer,
  about: Pick<Packed, "room" | "seats" | "unsolvedGap">,
): Promise<void> {
  const [last] = await storedPrograms();
  await storeProgram({
    number: Math.max(Date.now(), (last?.number ?? 0) + 1),
    bytes: await deflate(program),
    own: true,
    ...about,
  });
  const channel = openChannel();
  channel.postMessage({ room: about.room, sent: true } satisfies EditorMessage);
  channel.close();
}

/**
 * Calls fn when the editor has stored a program for one of `rooms`. It also takes the Web Lock that tells the editor
 * that the first of those rooms has an open tab. The room "" stands for the new one that the editor has asked for.
 */
export function awaitProgram(rooms: () => string[], fn: () => void): void {
  const untilTabCloses = () => new Promise(() => {});
  void navigator.locks?.request(lockOf(rooms()[0]!), { mode: "shared" }, untilTabCloses);
  const channel = openChannel();
  channel.onmessage = ({ data }: MessageEvent<EditorMessage>) => {
    if (!rooms().includes(data.room)) return;
    if (data.sent) fn();
    else channel.postMessage("here");
  };
  if (rooms().includes("")) channel.postMessage("waiting");
}
