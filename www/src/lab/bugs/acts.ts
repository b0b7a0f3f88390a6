// An act is what a server did at one moment. Only an act can be right or wrong.

import type { Story, StoryEvent } from "../../pictures/story";
import { sentences } from "../../pictures/words";

export interface Act {
  at: number;
  server: number;
  text: string;
}

/** Returns all acts of a story, in order. Heartbeats and their answers are not acts. */
export function actsOf(story: Story): Act[] {
  const acts: Act[] = [];
  const takes = new Map<number, number>(); // receivers of messages
  story.events.forEach((event, place) => {
    if (event.kind === "sent") takes.set(event.message, event.to);
    const server = actor(event, takes);
    const [sentence] = sentences(story, place, place + 1, () => true);
    if (server === null || !sentence) return;
    const text = event.kind === "note" ? `${story.servers[server]!.name}: ${event.text}` : sentence + claim(event);
    const same = acts.find((act) => act.at === event.at && act.server === server);
    if (!same) acts.push({ at: event.at, server, text });
    else if (!same.text.includes(text)) same.text += `. ${text}`;
  });
  return acts;
}

/** Returns what a request says about its sender's log. The receiver judges the request by it. */
function claim(event: StoryEvent): string {
  if (event.kind !== "sent" || event.index === undefined) return "";
  const entry = `${event.index} (term ${event.indexTerm})`;
  if (event.type === "RequestVote") return event.index === 0 ? ", with an empty log" : `, with a log up to ${entry}`;
  return event.type === "AppendEntries" && event.index > 0 ? `, to follow ${entry}` : "";
}

/** Returns the server that an event is about, or null. */
export function actor(event: StoryEvent, takes: ReadonlyMap<number, number>): number | null {
  switch (event.kind) {
    case "sent":
      return event.from;
    case "received":
      return takes.get(event.message) ?? null;
    case "lost":
    case "asked":
    case "answered":
      return null;
    default:
      return event.server;
  }
}

/** Returns the acts around a time, of one server or of all, and the nearest of them. */
export function around(
  acts: readonly Act[],
  at: number,
  server: number | null,
  aside: number,
): { acts: Act[]; nearest: Act | undefined } {
  const candidates = acts.filter((act) => server === null || act.server === server);
  const far = (act: Act) => Math.abs(act.at - at);
  const nearest = candidates.reduce<Act | undefined>(
    (best, act) => (best && far(best) <= far(act) ? best : act),
    undefined,
  );
  const i = nearest ? candidates.indexOf(nearest) : 0;
  return { acts: candidates.slice(Math.max(0, i - aside), i + aside + 1), nearest };
}
