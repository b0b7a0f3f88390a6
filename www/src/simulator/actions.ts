// The menu actions for a server or a message, as simulator commands.

import type { Flight, Moment, ServerNow } from "../pictures/timeline";
import type { Action, View } from "./view";

/** Returns the actions for a server, the most useful one first. */
export function serverActions(index: number, moment: Moment, view: View): Action[] {
  const id = index + 1,
    server = moment.servers[index]!,
    more = view.playground?.serverMoves[index] ?? (server.up ? requests(id, moment) : []);
  // One of the playground's moves replaces a fault of the same name, in its place.
  return [...new Map([...faults(id, server), ...more].map((action) => [action.label, action])).values()];
}

function faults(id: number, server: ServerNow): Action[] {
  if (!server.up) return [{ label: "Restart", command: `restart ${id}`, title: "It recovers its state from disk" }];
  return [
    { label: "Stop", command: `crash ${id}`, title: "A crash: it loses its memory and keeps its disk" },
    server.cut
      ? { label: "Reconnect", command: `heal ${id}`, title: "Heal its network partition" }
      : { label: "Cut off", command: `cut ${id}`, title: "A network partition: it keeps running, but reaches nobody" },
    server.role === "leader"
      ? { label: "Send heartbeats", command: `tick ${id}` }
      : { label: "Time out now", command: `tick ${id}`, title: "Its election timeout expires immediately" },
  ];
}

function requests(id: number, moment: Moment): Action[] {
  const value = `x=${lastValue(moment) + 1}`;
  return [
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
