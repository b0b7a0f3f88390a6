// Hands a Raft from the editor to the tabs of a room. The room's tabs send it to other browsers
// (wasm/cmd/labroom). The IndexedDB database "tabraft-program" has two programs: the last one of this
// browser's editor, and the last one that came from another browser.

import { at } from "../../ui/site";
import { Database } from "../workspace/indexed-db";
import { deflate } from "../../ui/bytes";

export interface Packed {
  /** If a room has two programs, the one with the higher number runs. The number is the time at
   * which the program was sent, in milliseconds. */
  number: number;
  bytes: Uint8Array<ArrayBuffer>;
  /** The part of the room's address after #; "" for a room that a tab is making. */
  room: string;
  /** True if the program comes from the editor of this browser. */
  own: boolean;
}

/** A message of the editor. If sent is false, it asks whether a tab is in the room, and the tab
 * answers "here". If sent is true, it has sent a program to the room. */
interface Word {
  room: string;
  sent: boolean;
}

/** How long a tab of the room has to answer, in milliseconds. This is used on plain http, which has
 * no Web Locks. */
const answerWithin = 400;

const database = new Database("tabraft-program", "program");
const openChannel = () => new BroadcastChannel("tabraft-lab");

export function keepProgram(program: Packed): Promise<void> {
  return database.run("readwrite", (store) => {
    store.put(program, program.own ? "last" : "guest");
  });
}

/** Returns the stored programs, the newest first. */
export async function keptPrograms(): Promise<Packed[]> {
  let found: Packed[] = [];
  await database.run("readonly", (store) => {
    const request = store.getAll();
    request.onsuccess = () => {
      found = request.result as typeof found;
    };
  });
  return found.sort((a, b) => b.number - a.number);
}

/** Opens a tab in the editor's room, unless this browser has a tab in it. A new room has so many seats. Resolves to the
 * room and, if a tab was opened, its address. */
export async function openRoom(seats: number): Promise<{ room: string; opened?: string }> {
  const room = (await keptPrograms()).find(({ own }) => own)?.room ?? "";
  if (room && (await isOpen(room))) return { room };
  const opened = at(`lab/room/#${room || `new&wait&n=${seats}`}`);
  window.open(opened, "_blank", "noopener"); // noopener gives the tab its own process, so that tabs do not slow one another down
  return { room, opened };
}

const lockOf = (room: string) => `tabraft-room/${room}`;

/** Reports whether this browser has a tab in a room. A tab on a busy computer can take seconds to
 * answer. So Web Locks are used if there are any. */
async function isOpen(room: string): Promise<boolean> {
  if (navigator.locks) return (await navigator.locks.query()).held!.some(({ name }) => name === lockOf(room));
  const channel = openChannel();
  const answer = new Promise<boolean>((resolve) => {
    channel.onmessage = ({ data }) => {
      if (data === "here") resolve(true);
    };
    setTimeout(() => resolve(false), answerWithin);
  });
  channel.postMessage({ room, sent: false } satisfies Word);
  try {
    return await answer;
  } finally {
    channel.close();
  }
}

/** Sends a program of the editor to a room. */
export async function sendProgram(program: ArrayBuffer, room: string): Promise<void> {
  const [last] = await keptPrograms();
  await keepProgram({
    number: Math.max(Date.now(), (last?.number ?? 0) + 1),
    bytes: await deflate(program),
    room,
    own: true,
  });
  const channel = openChannel();
  channel.postMessage({ room, sent: true } satisfies Word);
  channel.close();
}

/** Calls fn when the editor sends a program to one of these rooms. The first one is the tab's own
 * room. From now on the editor sees that this tab is in it. */
export function awaitProgram(rooms: () => string[], fn: (program: Packed) => void): void {
  void navigator.locks?.request(lockOf(rooms()[0]!), { mode: "shared" }, () => new Promise(() => {})); // held until the tab closes
  const channel = openChannel();
  channel.onmessage = async ({ data }: MessageEvent<Word>) => {
    if (!rooms().includes(data.room)) return;
    if (!data.sent) {
      channel.postMessage("here");
      return;
    }
    const program = (await keptPrograms()).find(({ own, room }) => own && room === data.room);
    if (program) fn(program);
  };
}
