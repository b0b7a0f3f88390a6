// The menu actions for a server or a message, as simulator commands.

import type { Flight, Moment, ServerNow } from "../pictures/timeline";

export interface Action {
  label: string;
  command: string;
  title?: string;
}

/** Returns the actions for a server, the most useful one first. */
export function serverActions(server: ServerNow, index: number, moment: Moment): Action[] {
  const id = index + 1;
  if (!server.up) return [{ label: "Restart", command: `restart ${id}`, title: "It recovers its state from disk" }];
  const value = `x=${lastValue(moment) + 1}`;
  return [
    { label: "Stop", command: `crash ${id}`, title: "A crash: it loses its memory and keeps its disk" },
    server.cut
      ? { label: "Reconnect", command: `heal ${id}`, title: "Heal its network partition" }
      : { label: "Cut off", command: `cut ${id}`, title: "A network partition: it keeps running, but reaches nobody" },
    server.role === "leader"
      ? { label: "Send heartbeats", command: `tick ${id}` }
      : { label: "Time out now", command: `tick ${id}`, title: "Its election timeout expires immediately" },
    { label: `Write ${value}`, command: `propose ${id} ${value}` },
    { label: "Read x", command: `read ${id}` },
  ];
}

/** Returns the actions for a message in flight. */
export function messageActions(flight: Flight): Action[] {
  const id = flight.message;
  return [
    { label: "Deliver now", command: `deliver ${id}` },
    { label: "Drop", command: `drop ${id}` },
    { label: "Delay by 50 ms", command: `delay ${id} 50ms` },
    { label: "Duplicate", command: `repeat ${id}` },
  ];
}

/** Returns the greatest number n among the log entries of the form x=n. */
function lastValue(moment: Moment): number {
  return Math.max(
    0,
    ...moment.servers.flatMap((server) => server.log.map((entry) => Number(/^x=(\d+)$/.exec(entry.text)?.[1] ?? 0))),
  );
}
