// The actions that people can take on a server or a message, as commands of the stage's language.

import type { Flight, Moment, ServerNow } from "../pictures/story";

export interface Action {
  label: string;
  command: string;
  title?: string;
}

/** Returns the actions for a server, the most useful one first. */
export function serverActions(server: ServerNow, index: number, moment: Moment): Action[] {
  const id = index + 1;
  if (!server.up) return [{ label: "Start", command: `restart ${id}`, title: "With what it had stored" }];
  const value = `x=${writes(moment) + 1}`;
  return [
    { label: "Stop", command: `crash ${id}`, title: "It loses its memory and keeps what it stored" },
    server.cut
      ? { label: "Mend its links", command: `heal ${id}` }
      : { label: "Cut off", command: `cut ${id}`, title: "It goes on, and reaches nobody" },
    server.role === "leader"
      ? { label: "Send heartbeats", command: `tick ${id}` }
      : { label: "End its patience", command: `tick ${id}`, title: "Its election timer runs out now" },
    { label: `Write ${value}`, command: `propose ${id} ${value}` },
    { label: "Read x", command: `read ${id}` },
  ];
}

/** Returns the actions for a message on its way. */
export function messageActions(flight: Flight): Action[] {
  const id = flight.message;
  return [
    { label: "Deliver now", command: `deliver ${id}` },
    { label: "Drop", command: `drop ${id}` },
    { label: "Delay by 50 ms", command: `delay ${id} 50ms` },
    { label: "Send it twice", command: `repeat ${id}` },
  ];
}

/** Returns the greatest n in the entries x=n. */
function writes(moment: Moment): number {
  return Math.max(
    0,
    ...moment.servers.flatMap((server) => server.log.map((entry) => Number(/^x=(\d+)$/.exec(entry.text)?.[1] ?? 0))),
  );
}
