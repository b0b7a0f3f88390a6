// Passes a compiled program from the editor to a room's tabs, which forward it to other browsers. The IndexedDB
// database "tabraft-program" holds two programs: the latest from this browser's editor, and the latest received from
// another browser.

import { at } from "../../ui/site";
import { Database } from "../workspace/indexed-db";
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

const database = new Database("tabraft-program", "program");
const openChannel = () => new BroadcastChannel("tabraft-lab");

export function storeProgram(program: Packed): Promise<void> {
  return database.run("readwrite", (store) => {
    store.put(program, program.own ? "last" : "guest");
  });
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
  const url = at(`lab/room/#new&wait&all&n=${seats}`),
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
 * Calls fn when the editor sends a program to one of `rooms`. It also takes the Web Lock that tells the editor that the
 * first of those rooms has an open tab. The room "" stands for the new one that the editor has asked for.
 */
export function awaitProgram(rooms: () => string[], fn: (program: Packed) => void): void {
  const untilTabCloses = () => new Promise(() => {});
  void navigator.locks?.request(lockOf(rooms()[0]!), { mode: "shared" }, untilTabCloses);
  const channel = openChannel();
  channel.onmessage = async ({ data }: MessageEvent<EditorMessage>) => {
    if (!rooms().includes(data.room)) return;
    if (!data.sent) {
      channel.postMessage("here");
      return;
    }
    const program = (await storedPrograms()).find(({ own, room }) => own && room === data.room);
    if (program) fn(program);
  };
  if (rooms().includes("")) channel.postMessage("waiting");
}
