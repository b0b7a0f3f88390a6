// What the lesson on linearizability adds to the ring: each server's value, and a bar for each operation of a client.
// Bars that overlap are concurrent operations.

import { h } from "../ui/dom";
import { lessonIds } from "../ui/progress";
import type { RingServer } from "../pictures/ring";
import type { ServerNow, Timeline, TimelineEvent, TimelineServer } from "../pictures/timeline";
import { standing } from "../pictures/words";

/** The lesson with two clients. It has no retries, so a server's value is simply the last command that it applied. */
export const clientsLesson = lessonIds["Linearizability"];

/** The number of operations that fit side by side on a phone. */
const maxOperations = 4;

/** An operation of a client. `from` and `to` are positions in the order of all requests and replies, from 1. */
export interface Operation {
  client: number;
  text: string;
  from: number;
  to: number;
  pending: boolean;
}

/** Returns the latest operations among the first `place` events. A pending one extends beyond all others. */
export function operationsOf({ events }: Pick<Timeline, "events">, place: number): Operation[] {
  const past = events.slice(0, place);
  const requests = past.filter((event) => event.kind === "asked").slice(-maxOperations);
  const replies = past
    .filter((event) => event.kind === "answered")
    .filter(({ operation }) => requests.some((request) => request.operation === operation));
  const shown = new Set<TimelineEvent>([...requests, ...replies]);
  const order = past.filter((event) => shown.has(event));
  return requests.map((request) => {
    const reply = replies.find(({ operation }) => operation === request.operation);
    const result = request.text === "read" ? `read ${reply?.text}` : `${request.text} ✓`;
    return {
      client: request.client,
      text: reply ? result : `${request.text}…`,
      from: order.indexOf(request) + 1,
      to: (reply ? order.indexOf(reply) : order.length) + 1,
      pending: !reply,
    };
  });
}

/** Returns the last command that a server has applied, such as "x=1", or "". */
export function valueOf({ log, firstIndex, lastApplied }: ServerNow): string {
  const applied = log.slice(0, Math.max(0, lastApplied - firstIndex + 1));
  return applied.filter(({ kind = "command" }) => kind === "command").at(-1)?.text ?? "";
}

/** Returns a server for the ring, with its value after its name. */
export function withValue(servers: readonly TimelineServer[], index: number, now: ServerNow): RingServer {
  const server = servers[index]!;
  const value = valueOf(now);
  const role = standing(now, index, (other) => servers[other]?.name ?? "?");
  return { ...server, name: value ? `${server.name} has ${value}` : server.name, standing: role };
}

/** Returns the cells of a grid with a row for each of the two clients, in which time runs from left to right. */
export function clientRows(operations: readonly Operation[]): HTMLElement[] {
  const place = (element: HTMLElement, row: number, columns: string) => {
    element.style.gridRow = String(row);
    element.style.gridColumn = columns;
    return element;
  };
  return [1, 2].flatMap((client) => [
    place(h("b", {}, `Client ${client}`), client, "1"),
    ...operations
      .filter((operation) => operation.client === client)
      .map(({ text, from, to, pending }) =>
        place(h("span", { "data-pending": pending }, text), client, `${from + 1} / ${to + 2}`),
      ),
  ]);
}
